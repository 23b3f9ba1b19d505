// `restart`, `reset` and `start --detach` keep the variables with which a broker was launched.
import fs from 'node:fs'
import path from 'node:path'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { launchVariables, nextEnvironment } from '../../../src/cli/background/launch-variables.ts'
import { sendRequest, serveRequests } from '../../../src/cli/process/control-channel.ts'
import { brokerChannel } from '../../../src/cli/shared/background-control.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { fullTest } from '../../support/full-test.ts'
import { skipWithout } from '../../support/platform.ts'
import { repository } from './harness.ts'

beforeEach((context) => skipWithout(context, 'signals'))

const FILE = 'port: 0\nno-console: true\n'
const SECRET = 'a-secret-password'
const LAUNCH = { SAMSA_TOKEN: SECRET, KAFKA_LOG_RETENTION_MS: '-1', KAFKA_ORDERS_TOPIC: 'orders' }

test('a launch has the variables that configure a broker, and those of the caller win', () => {
  const others = { KAFKA_BROKERS: 'b', SAMSA_RUN_X: '1', KAFKA_HEAP_OPTS: '-Xmx1g', PATH: '/bin' }
  const more = { KAFKA_CREATE_TOPICS: 'a:1:1', KAFKA_CFG_NUM_PARTITIONS: '2' }
  const launched = launchVariables({ ...LAUNCH, ...others, ...more })
  expect(launched).toEqual({ SAMSA_TOKEN: SECRET, KAFKA_LOG_RETENTION_MS: '-1', ...more })
  const caller = { SAMSA_TOKEN: '', KAFKA_NUM_PARTITIONS: '3', PATH: '/usr/bin' }
  expect(nextEnvironment(launched, caller)).toEqual({
    ...caller,
    KAFKA_LOG_RETENTION_MS: '-1',
    KAFKA_CREATE_TOPICS: 'a:1:1',
  })
})

fullTest.for(['background', 'foreground'])(
  'a broker in the %s keeps them until stop',
  async (where) => {
    const { root, run, ok, foreground } = await repository({ 'samsa.yaml': FILE })
    const retention = async () => /^log.retention.ms=(\S*)/m.exec(await ok('config'))?.[1]
    if (where === 'foreground') await foreground([], { env: LAUNCH })
    else await ok('start --detach', { env: LAUNCH })
    for (const line of ['restart', 'reset --yes']) {
      const { code, out, error } = await run(line)
      expect([code, await retention()]).toEqual([0, '-1'])
      expect(error).toContain("Keeping the broker's KAFKA_LOG_RETENTION_MS, SAMSA_TOKEN until")
      expect(out + error).not.toContain(SECRET)
    }
    expect(await ok('start --detach')).toContain('already running')

    const env = { KAFKA_LOG_RETENTION_MS: '5000' }
    expect((await run('start --detach', { env })).error).toMatch(
      /other options: log.retention.ms.\nRun '.*restart' with the same KAFKA_LOG_RETENTION_MS to.*\nOr run '.*stop'/,
    )
    expect((await run('restart', { env })).error).toContain("broker's SAMSA_TOKEN until")
    await ok('start --detach', { env })
    expect(await retention()).toBe('5000')

    const files = fs.readdirSync(root, { recursive: true, withFileTypes: true })
    for (const file of files.filter((one) => one.isFile()))
      expect(fs.readFileSync(path.join(file.parentPath, file.name), 'latin1')).not.toContain(SECRET)
    await ok('stop')
    expect((await run('restart')).error).not.toContain('Keeping')
    expect(await retention()).not.toBe('5000')
  },
)

fullTest('a relative path in a kept variable is no change in a subfolder', async () => {
  const { ok } = await repository({ 'samsa.yaml': FILE, 'app/main.js': '' })
  await ok('start --detach', { env: { KAFKA_LOG_DIRS: 'var' } })
  expect(await ok('start --detach', { folder: 'app' })).toContain('already running')
})

fullTest('a restart that fails after the stop names the variables that are gone', async () => {
  const { root, write, run, ok } = await repository({ 'samsa.yaml': FILE, 'var/.keep': '' })
  await ok('start --detach', { env: { SAMSA_TOKEN: SECRET } })
  // Only the start finds out that the new directory is in use.
  const lock = await nodeFileSystem().lock(path.join(root, 'var'))
  onTestFinished(() => lock!.release())
  write('samsa.yaml', `${FILE}data-dir: var`)
  expect(await run('restart')).toMatchObject({
    code: 1,
    error: expect.stringContaining('has stopped, so set SAMSA_TOKEN again'),
  })
})

fullTest('the advice to restart says that a broker in memory loses its data', async () => {
  const { write, run, ok } = await repository({ 'samsa.yaml': `${FILE}memory: true\n` })
  await ok('start --detach')
  write('samsa.yaml', FILE)
  for (const line of ['start --detach', 'start --detach --topic a'])
    expect((await run(line)).error).toMatch(/restart.*\nThat deletes all of its data/)
})

fullTest('a broker that does not report its variables is left running', async () => {
  const { root, run } = await repository({ 'samsa.yaml': FILE, 'samsa-data/.gitignore': '*' })
  const received: string[] = []
  const reply = async ({ name }) => {
    received.push(name)
    return { state: 'running', words: ['--detach'], workingDirectory: root, settings: {} }
  }
  const server = await serveRequests(brokerChannel(path.join(root, 'samsa-data')), reply, '')
  onTestFinished(() => server.close())
  for (const line of ['restart', 'reset --yes', 'start --detach'])
    expect((await run(line)).error).toMatch(/stop', and start it again. An earlier version/)
  expect(received).not.toContain('stop')
})

test('a request to start again without the variables leaves the broker running', async () => {
  const { root, foreground, status } = await repository({ 'samsa.yaml': FILE })
  await foreground()
  const channel = brokerChannel(path.join(root, 'samsa-data'))
  for (const next of ['reset', { command: 'reset' }, { command: 'other', variables: {} }])
    await expect(sendRequest(channel, { name: 'stop', next }, 0)).rejects.toThrow('another version')
  expect((await status()).state).toBe('running')
})

fullTest('a restart after a kill requires the variables, until stop forgets them', async () => {
  const { run, ok, foreground, status } = await repository({ 'samsa.yaml': FILE })
  const startAndKill = async () => {
    const { pid, exited } = await foreground([], { env: LAUNCH })
    process.kill(pid!, 'SIGKILL')
    await exited
  }
  await startAndKill()
  expect(await run('restart', { env: { SAMSA_TOKEN: SECRET } })).toMatchObject({
    code: 1,
    error: expect.stringMatching(/had KAFKA_LOG_RETENTION_MS, which[^]*stop'/),
  })
  expect((await status()).state).toBe('stopped')
  await ok('restart', { env: LAUNCH })
  await ok('stop')
  await startAndKill()
  await ok('stop')
  await ok('restart')
})

fullTest('a restart says what it keeps and loses only if it goes ahead', async () => {
  const { write, run, ok } = await repository({ 'samsa.yaml': `${FILE}memory: true\n` })
  await ok('start --detach', { env: LAUNCH })
  expect((await run('reset')).error).not.toContain('Keeping')
  expect((await run('restart')).error).toMatch(/only in memory[^]*Keeping/)
  write('samsa.yaml', 'unknown: 1')
  expect((await run('restart')).error).not.toMatch(/only in memory|Keeping/)
})

fullTest('a reset deletes nothing if the seed does not fit into its heap', async () => {
  const { run, ok, values } = await repository({
    'samsa.yaml': `${FILE}seed: seed`,
    'seed/seed.yaml': 'topics: {big: {records: r.jsonl}, own: 1}',
    'seed/r.jsonl': '{"value":"v"}\n'.repeat(150_000),
  })
  await ok('start --detach')
  await ok('produce own', { input: 'mine\n' })
  const env = { NODE_OPTIONS: '--max-old-space-size=64 --max-semi-space-size=1' }
  expect((await run('reset --yes', { env })).error).toContain('A larger heap')
  expect(await values('own')).toEqual(['mine'])
})
