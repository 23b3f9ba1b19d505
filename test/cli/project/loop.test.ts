// The daily loop of a project, with real processes.
import { once } from 'node:events'
import fs from 'node:fs'
import { createServer } from 'node:net'
import path from 'node:path'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { fullTest } from '../../support/full-test.ts'
import { skipWithout } from '../../support/platform.ts'
import { FREE_PORTS, repository } from './harness.ts'

beforeEach((context) => skipWithout(context, 'signals'))

const ORDERS = 'topics: {orders: {records: [{value: seeded}]}}'
const schema = (type: string) =>
  JSON.stringify({ type: 'record', name: 'Pay', fields: [{ name: 'cents', type }] })
const PAYMENTS = {
  'seed/seed.yaml': 'topics: {pay: 1}\nschemas: {pay-value: pay.avsc}',
  'seed/pay.avsc': schema('int'),
}

fullTest('init, start, env, restart, reset and stop work from a subfolder', async () => {
  const { root, write, run, ok, status, values } = await repository({ 'src/app/main.js': '' })
  const inside = { folder: 'src/app' }
  await ok('init')
  write('samsa.yaml', FREE_PORTS)
  const example = fs.readFileSync(path.join(root, 'seed/seed.yaml'), 'utf8')
  await ok('start --detach --set message.max.bytes=5000', inside)
  const first = await status()
  write('seed/seed.yaml', example.slice(example.indexOf('# topics')).replaceAll(/^# /gm, ''))
  expect(await ok('start --detach --set message.max.bytes=5000')).toContain(
    'Wrote 1 record to topic orders',
  )
  expect((await run('start --detach')).error).toMatch(
    /other options: message.max.bytes.\n.*stop' first/,
  )

  const variables = JSON.parse(await ok('env --json', inside))
  expect(variables).toMatchObject({
    KAFKA_BOOTSTRAP_SERVERS: first.bootstrapServers,
    SCHEMA_REGISTRY_URL: first.schemaRegistryUrl,
  })
  expect(Object.keys(variables).filter((name) => name.includes('SAMSA'))).toEqual([])
  const print = [
    'env',
    '--',
    process.execPath,
    '-p',
    'process.exitCode = 3, process.env.KAFKA_BROKERS',
  ]
  expect(await run(print, inside)).toMatchObject({ code: 3, out: `${first.bootstrapServers}\n` })

  await ok('produce payments', { ...inside, input: 'own' })
  write('samsa.yaml', `${FREE_PORTS}set: {num.partitions: 4}`)
  // The variables of `samsa env` are no change, and the broker outlives the folder of its start.
  fs.rmSync(path.join(root, 'src'), { recursive: true })
  const changed = await run('start --detach --set message.max.bytes=5000', { env: variables })
  expect(changed.error).toMatch(/other options: num.partitions.\nRun '.*restart'/)
  await ok('restart')
  expect(await ok('config')).toMatch(/^message.max.bytes=5000 [^]*^num.partitions=4 /m)
  expect(await values('payments')).toEqual(['own'])

  write('samsa-data/notes.txt', 'mine')
  expect((await run('reset')).code).toBe(2)
  await ok('reset --yes')
  expect([await values('payments'), await values('orders')]).toEqual([
    [],
    ['{"item":"book","price":12.50}'],
  ])
  expect(fs.readFileSync(path.join(root, 'samsa-data/notes.txt'), 'utf8')).toBe('mine')
  expect(JSON.parse(await ok('env --json'))).toEqual(variables)
  expect((await status()).clusterId).not.toBe(first.clusterId)
  await ok('stop')
  expect((await run('topics')).error).toContain('start --detach')
})

fullTest('restart and reset leave the broker running if it could not start again', async () => {
  const { write, run, ok, status } = await repository({ 'samsa.yaml': FREE_PORTS, ...PAYMENTS })
  await ok('start --detach')
  const { pid } = await status()
  const other = createServer().listen(0, 'localhost')
  onTestFinished(() => void other.close())
  await once(other, 'listening')
  const { port } = other.address() as { port: number }
  for (const [name, text, message, original] of [
    ['samsa.yaml', `${FREE_PORTS}prot: 1`, 'samsa.yaml:5', FREE_PORTS],
    ['samsa.yaml', `${FREE_PORTS}rest-port: ${port}`, `Port ${port} is not available`, FREE_PORTS],
    ['samsa.yaml', `${FREE_PORTS}set: {listeners: 'SSL://localhost:0'}`, 'SSL', FREE_PORTS],
    ['seed/pay.avsc', '{', 'not a valid schema', schema('int')],
  ]) {
    write(name, text)
    for (const line of ['restart', 'reset --yes'])
      expect((await run(line)).error).toContain(message)
    expect((await status()).pid).toBe(pid)
    write(name, original)
  }
  write('seed/pay.avsc', schema('string'))
  for (const line of ['restart', 'start --detach', 'seed --dry-run'])
    expect(await run(line)).toMatchObject({
      code: 1,
      error: expect.stringMatching(/not BACKWARD compatible.*reset/),
    })
  expect((await status()).pid).toBe(pid)
  expect(await ok('reset --yes')).toContain('Registered version 1 of pay-value')
})

fullTest(
  'two files in one repository have their own brokers, also if started twice at once',
  async () => {
    const files = { 'samsa.yaml': FREE_PORTS, 'seed/seed.yaml': ORDERS }
    const { run, ok, values } = await repository({
      ...files,
      'app/samsa.yaml': `${FREE_PORTS}data-dir: var`,
      'app/seed/seed.yaml': ORDERS,
    })
    await Promise.all(['.', 'app', 'app'].map((folder) => ok('start --detach', { folder })))
    for (const folder of ['.', 'app']) await ok('produce orders', { folder, input: folder })
    expect(
      (await run('reset --yes', { folder: 'app', env: { KAFKA_LOG_DIRS: '../samsa-data' } })).code,
    ).toBe(1)
    await ok('reset --yes', { folder: 'app' })
    expect([await values('orders'), await values('orders', 'app')]).toEqual([
      ['.', 'seeded'],
      ['seeded'],
    ])
    const inRun = await ok([
      'run',
      '--',
      process.execPath,
      '-p',
      'Boolean(process.env.SCHEMA_REGISTRY_URL)',
    ])
    expect(inRun).toBe('true\n')
  },
)

fullTest('reset deletes nothing while the broker uses another data directory', async () => {
  const { root, run, ok, status } = await repository({ 'samsa.yaml': FREE_PORTS, ...PAYMENTS })
  await ok('start --detach', { env: { KAFKA_LOG_DIRS: path.join(root, 'other') } })
  const { pid } = await status()
  expect(await run('reset --yes')).toMatchObject({
    code: 1,
    error: expect.stringMatching(/other.*Nothing was changed/),
  })
  expect((await status()).pid).toBe(pid)
})

fullTest('--secure writes no secrets through a link that leaves the project', async () => {
  const { root, run } = await repository({ 'app/samsa.yaml': 'port: 0', 'outside/mine': '' })
  fs.symlinkSync('../outside', path.join(root, 'app/samsa-data-secure'))
  // The missing seed ends the start before it opens a port.
  const { error } = await run('start --secure --seed missing', { folder: 'app' })
  expect(fs.readdirSync(path.join(root, 'outside'))).toEqual(['mine'])
  expect(error).toContain('samsa-data-secure is a link')
})

fullTest('commands and restart wait for a broker that is still starting', async () => {
  const { root, write, ok, status } = await repository({ 'samsa.yaml': FREE_PORTS, ...PAYMENTS })
  await ok('start --detach')
  const { bootstrapServers } = await status()
  await ok('stop')
  write('samsa.yaml', FREE_PORTS.replace('0', bootstrapServers.split(':')[1]))
  write('seed/seed.yaml', 'topics: {many: {records: many.jsonl}}')
  write('seed/many.jsonl', '{"value":"a"}\n'.repeat(200_000))
  const starting = ok('start --detach').catch(() => undefined)
  const isListening = () => fs.existsSync(path.join(root, 'samsa-data/.samsa-control'))
  await vi.waitUntil(isListening, { timeout: 100_000 })
  expect(await ok('topics describe many')).toContain('count 200000')
  await starting
  await ok('stop')
  await ok('reset --yes')
  const again = ok('start --detach').catch(() => undefined)
  await vi.waitUntil(isListening, { timeout: 100_000 })
  await ok('restart')
  await again
  expect(await status()).toMatchObject({ state: 'running', bootstrapServers })
})

fullTest('a start logs all differences from the seed as one readable warning', async () => {
  const { write, ok } = await repository({
    'samsa.yaml': FREE_PORTS,
    'seed/seed.yaml': 'topics: {a: 2, b: 2}',
  })
  await ok('start --detach')
  write('seed/seed.yaml', 'topics: {a: 1, b: 1}')
  expect((await ok('restart')).match(/WARN .*/g)).toEqual([
    expect.stringMatching(/instead of 1\. Topic b .* instead of 1\. To delete .*samsa\S* reset$/),
  ])
})

test('a broker in the foreground responds like one in the background', async () => {
  const { root, ok, foreground, status } = await repository({
    'samsa.yaml': FREE_PORTS,
    ...PAYMENTS,
  })
  const { port, pid, exited } = await foreground()
  await ok('produce pay', { input: '{"cents":2}' })
  expect(await ok('consume pay --from-beginning --raw')).toMatch(/^\0\0\0\0/)
  expect(await ok('start --detach')).toContain('already running in the foreground')
  await ok('reset --yes')
  expect(await ok('consume pay --from-beginning')).toBe('')
  expect(await status()).toMatchObject({
    state: 'running',
    pid,
    bootstrapServers: `localhost:${port}`,
  })
  await ok('stop')
  expect(await exited).toBe(0)
  expect(fs.existsSync(path.join(root, 'samsa-data/.samsa-control'))).toBe(false)
})

fullTest(
  'without the file, brokers in memory share a folder, and leave nothing in it',
  async () => {
    const { root, ok, foreground, status } = await repository()
    const words = ['--memory', '--no-console', '--port=0']
    const only = await foreground(words)
    await only.end()
    expect(fs.readdirSync(root)).toEqual(['.git'])
    const first = await foreground(words)
    await foreground(words)
    expect((await status()).pid).toBe(first.pid)
    await ok(['start', '--detach', ...words])
    expect((await status()).isForeground).toBe(false)
    await ok('stop')
    await vi.waitFor(async () => expect((await status()).isForeground).toBe(true), {
      timeout: 100_000,
    })
  },
)

fullTest(
  'commands find a broker that cannot open its control socket, and check its identity',
  async () => {
    const { root, write, run, ok, foreground } = await repository({
      'samsa.yaml': `${FREE_PORTS}memory: true`,
      ...PAYMENTS,
    })
    // No socket can be created in place of a directory.
    write('samsa-data/.samsa-control/file', '')
    const { port, end } = await foreground()
    await ok('produce pay', { input: '{"cents":2}' })
    expect(await ok('consume pay --from-beginning --raw')).toMatch(/^\0\0\0\0/)
    expect((await run('reset --yes')).error).toContain('has no control socket')
    const record = path.join(root, 'samsa-data/.samsa-broker')
    const text = fs.readFileSync(record, 'utf8')
    fs.writeFileSync(record, text.replace(/(?<="clusterId":")[^"]+/, 'other'))
    expect((await run('topics')).error).toContain(`localhost:${port} is not the one`)
    await end()
    expect((await run('topics')).error).toContain('is not running')
  },
)
