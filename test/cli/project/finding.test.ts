// Commands find the project's broker, in the foreground and in the background alike.
import fs from 'node:fs'
import path from 'node:path'
import { beforeEach, expect, test, vi } from 'vitest'
import { isAlive } from '../../../src/platform/signals.ts'
import { fullTest } from '../../support/full-test.ts'
import { skipWithout } from '../../support/platform.ts'
import { repository } from './harness.ts'

beforeEach((context) => skipWithout(context, 'signals'))

const FREE = ['--no-console', '--port=0']
const FILE = 'port: 0\nno-console: true\n'
const PATIENCE = { timeout: 100_000 }

test('a scratch broker in a subfolder hides the one above it only while it runs', async () => {
  const { ok, foreground, status } = await repository({ 'sub/main.js': '' })
  await ok(['start', '--detach', ...FREE])
  const outer = await status()
  const { pid, exited } = await foreground(['--memory', ...FREE], { folder: 'sub' })
  expect((await status('sub')).pid).toBe(pid)
  process.kill(pid!, 'SIGKILL')
  await exited
  expect((await status('sub')).pid).toBe(outer.pid)
  expect(await ok('ready', { folder: 'sub' })).toContain(outer.bootstrapServers)
})

fullTest('a second stop in a subfolder leaves the broker above it running', async () => {
  const { ok, status } = await repository({ 'sub/main.js': '' })
  await ok(['start', '--detach', ...FREE])
  await ok(['start', '--detach', '--memory', ...FREE], { folder: 'sub' })
  await ok('stop', { folder: 'sub' })
  expect(await ok('stop', { folder: 'sub' })).toContain('No broker is running')
  expect((await status()).state).toBe('running')
})

fullTest('commands insist on a stopped broker only if it ran in the background', async () => {
  const { root, ok, run, foreground, status } = await repository()
  await (await foreground(FREE)).end()
  const record = fs.readFileSync(path.join(root, 'samsa-data', '.samsa-broker'), 'utf8')
  expect(JSON.parse(record)).not.toHaveProperty('lastAddress')

  await ok(['start', '--detach', ...FREE])
  const { bootstrapServers } = await status()
  await ok('stop')
  await (await foreground(['--memory', ...FREE])).end()
  expect((await run('topics')).error).toContain(`is stopped. It listened at ${bootstrapServers}`)
})

fullTest('with data-dir, a background broker stops when samsa-data is deleted', async () => {
  const { root, ok, status } = await repository({ 'samsa.yaml': `${FILE}data-dir: var` })
  await ok('start --detach')
  await ok('topics create kept')
  const { pid } = await status()
  fs.rmSync(path.join(root, 'samsa-data'), { recursive: true })
  await vi.waitUntil(() => !fs.existsSync(path.join(root, 'var/.samsa-lock')), PATIENCE)
  await ok('start --detach')
  expect([await ok('topics'), (await status()).pid === pid]).toEqual(['kept\n', false])
})

fullTest.each(['data-dir: var', 'memory: true'])(
  'with %s, stop finds a foreground broker after samsa-data is deleted',
  async (line) => {
    const { root, ok, foreground, status } = await repository({ 'samsa.yaml': FILE + line })
    const { pid } = await foreground()
    fs.renameSync(path.join(root, 'samsa-data'), path.join(root, 'deleted'))
    await vi.waitFor(async () => expect((await status()).pid).toBe(pid), PATIENCE)
    await ok('stop')
    await vi.waitUntil(() => !isAlive(pid!), PATIENCE)
  },
)

fullTest('if no socket can be created, the advice keeps the project', async () => {
  const { root, write, run, ok, foreground } = await repository({ 'samsa.yaml': FILE })
  write(
    'no-sockets.cjs',
    `const { Server } = require('node:net'), { listen } = Server.prototype
    Server.prototype.listen = function (address, ...rest) {
      if (!String(address).endsWith('.samsa-control')) return listen.call(this, address, ...rest)
      process.nextTick(() => this.emit('error', Object.assign(new Error(), { code: 'ENOTSUP' })))
    }`,
  )
  const env = { NODE_OPTIONS: `--require "${path.join(root, 'no-sockets.cjs')}"` }
  const { error } = await run('start --detach', { env })
  expect(error).toMatch(/ENOTSUP.* start' in the foreground, or move the project/)
  expect(error).not.toContain('--data-dir')
  const { port } = await foreground([], { env })
  expect(await ok('env')).toContain(`localhost:${port}`)
})

fullTest('a command that deletes names the broker, unless -b or samsa.yaml chose it', async () => {
  const { write, run, foreground } = await repository()
  const { port } = await foreground(['--memory', ...FREE, '--topic=t', '--schema-registry-port=0'])
  const named = `Using the broker at localhost:${port}.\n`
  for (const line of ['topics empty t', 'groups delete g', 'schemas delete s'])
    expect((await run(line)).error).toContain(named)
  for (const line of ['topics list', `topics empty t -b localhost:${port}`])
    expect((await run(line)).error).not.toContain(named)
  write('samsa.yaml', FILE)
  expect(await run('topics delete t')).toMatchObject({ code: 0, error: '' })
})

fullTest('commands say how to log in to a registry that a second listener protects', async () => {
  const { run, ok, status } = await repository({
    'samsa.yaml': `${FILE}schema-registry-port: 0
seed: seed
set:
  listeners: PLAINTEXT://localhost:0,APP://127.0.0.1:0
  listener.security.protocol.map: PLAINTEXT:PLAINTEXT,APP:SASL_PLAINTEXT
  sasl.enabled.mechanisms: SCRAM-SHA-256
  listener.name.app.scram-sha-256.sasl.jaas.config: org.apache.kafka.common.security.scram.ScramLoginModule required;`,
    'seed/seed.yaml':
      'topics: {t: {records: [{value: 7}]}}\nschemas: {t-value: t.avsc}\nusers: {app: {password: pw}}',
    'seed/t.avsc': '"int"',
  })
  await ok('start --detach')
  const url = (await status()).schemaRegistryUrl.replace('//', '//USER:PASSWORD@')
  expect((await run('env')).error).toContain(url)
  for (const line of ['schemas list', 'consume t --from-beginning', 'export copy']) {
    const { code, error } = await run(line)
    expect([code, error]).toEqual([1, expect.stringMatching(`--schema-registry\\s+${url}`)])
    const advised = `${line} --schema-registry ${url.replace('USER:PASSWORD', 'app:pw')}`
    expect(await run(advised)).toMatchObject({
      code: 0,
      error: expect.not.stringContaining('log in'),
    })
  }
})

fullTest('logs follows no link out of the project', async () => {
  const files = { 'app/samsa.yaml': FILE, 'app/samsa-data/.keep': '', private: 'secret\n' }
  const { root, run } = await repository(files)
  fs.symlinkSync('../../private', path.join(root, 'app/samsa-data/samsa.log'))
  expect(await run('logs', { folder: 'app' })).toMatchObject({
    out: '',
    error: expect.stringContaining('is a link'),
  })
})

fullTest('a start in the foreground leaves no record in a directory that it rejects', async () => {
  const meta = 'version=1\nnode.id=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qk\n'
  const { root, run } = await repository({ 'samsa-data/meta.properties': meta })
  expect((await run(['start', ...FREE, '--set=node.id=2'])).error).toContain('belongs to node.id 1')
  expect(fs.readdirSync(path.join(root, 'samsa-data'))).toEqual(['meta.properties'])
})
