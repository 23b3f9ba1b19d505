// The fixture in a project: how a test's own options and the project's combine.
import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { alterTopicConfigs } from '../../src/client/admin/configs.ts'
import { fixtureOf } from '../../src/testing/fixture/fixture.ts'
import { startKafka, type TestKafka } from '../../src/testing/index.ts'
import { topicsOf } from '../../src/testing/reset/topics-of.ts'
import { fullTest, sampledTest } from '../support/full-test.ts'
import { packageEntry, samsaProcess, scratchDirectory } from '../support/samsa-process.ts'

const SHOP = 'test/project/examples/shop'
const COMPACT = { 'cleanup.policy': 'compact' }

async function started(options = {}) {
  const kafka = await startKafka({ project: SHOP, ...options })
  onTestFinished(() => kafka.stop())
  return kafka
}

function folderWith(files: Record<string, string>): string {
  const root = scratchDirectory()
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(root, name)), { recursive: true })
    writeFileSync(path.join(root, name), text)
  }
  return root
}

const layouts = (kafka: TestKafka) => topicsOf(fixtureOf(kafka).cluster.running())

/** Resets the broker as a runner does before a test of one module. */
const nextTest = (kafka: TestKafka) => fixtureOf(kafka).reset({ runner: 'pytest', scopes: ['m'] })

test('a mistyped topic and a missing key fail, and the report names the file', async () => {
  const kafka = await started()
  await expect(kafka.produce('order', { value: 'a' })).rejects.toThrow('did you mean orders?')
  await expect(kafka.records('order')).rejects.toThrow('did you mean orders?')
  await expect(kafka.produce('orders', { value: { id: 1 } })).rejects.toThrow('compacted')
  await expect(kafka.waitFor('orders', () => true, { timeoutMs: 0 })).rejects.toThrow(
    `topics and schemas of ${path.join(SHOP, 'samsa.yaml')}.`,
  )
  await kafka.produce('orders', { key: 'a', value: { id: 7 } })
  expect((await kafka.waitFor('orders')).decoded()).toEqual({ id: 7 })
})

sampledTest(3).each([
  [['orders'], { partitions: 3, config: COMPACT }],
  [{ orders: 6 }, { partitions: 6, config: COMPACT }],
  [
    { orders: { config: { 'cleanup.policy': 'delete' } } },
    { partitions: 3, config: { 'cleanup.policy': 'delete' } },
  ],
])('the topics %j fill in the rest from the project', async (topics, layout) => {
  const early = await started({ topics })
  expect((await layouts(early)).orders).toEqual(layout)
  const late = await started()
  await nextTest(late)
  await late.declareTopics(topics)
  await nextTest(late)
  expect((await layouts(late)).orders).toEqual(layout)
  await late.declareTopics([])
  await nextTest(late)
  expect((await layouts(late)).orders).toEqual({ partitions: 3, config: COMPACT })
})

sampledTest(2).each([
  ['the project', {}, 0],
  ['a seed', { project: false, seed: `${SHOP}/seed` }, 2],
])('a topic of %s stays in every test, whichever tests declare it', async (_, options, count) => {
  for (const turns of [
    [['orders'], []],
    [[], ['orders'], []],
  ]) {
    const kafka = await started(options)
    for (const topics of turns) {
      await kafka.declareTopics(topics)
      await nextTest(kafka)
      expect((await layouts(kafka)).orders).toEqual({ partitions: 3, config: COMPACT })
      expect(await kafka.records('orders')).toHaveLength(count)
    }
  }
})

test("the test's configuration wins, and schemaRegistry: false leaves out the schemas", async () => {
  const config = { 'auto.create.topics.enable': 'true' }
  const kafka = await started({ config, schemaRegistry: false })
  await kafka.produce('other', 'a')
  await kafka.produce('orders', { key: 'a', value: { free: 'form' } })
  expect(kafka.hasSchemaRegistry).toBe(false)
})

test("createTopic accepts the project's layout, and no other", async () => {
  const kafka = await started()
  await kafka.createTopic('orders')
  await kafka.createTopic('orders', 3)
  await kafka.createTopic('orders', { partitions: 3, config: COMPACT })
  await expect(kafka.createTopic('orders', 1)).rejects.toThrow('samsa.yaml declares it')
  await kafka.createTopic('own')
  await expect(kafka.createTopic('own')).rejects.toThrow('already exists')
  await kafka.reset()
  expect(Object.keys(await layouts(kafka)).toSorted()).toEqual(['orders', 'payments'])
})

sampledTest(3).each([
  ['{ records: [{ key: a, value: { id: 5 } }] }', { partitions: 3, config: COMPACT }, [{ id: 5 }]],
  ['6', { partitions: 6, config: COMPACT }, []],
  [
    '{ partitions: 1, config: { cleanup.policy: delete }, records: [{ value: { id: 5 } }] }',
    { partitions: 1, config: { 'cleanup.policy': 'delete' } },
    [{ id: 5 }],
  ],
])("the seed's topic %s loads on top of the project", async (topic, orders, values) => {
  const kafka = await started({ seed: folderWith({ 'seed.yaml': `topics: { orders: ${topic} }` }) })
  await kafka.reset()
  expect(await layouts(kafka)).toEqual({ orders, payments: { partitions: 2, config: {} } })
  expect((await kafka.records('orders')).map((record) => record.decoded())).toEqual(values)
})

test("a seed's subject replaces the project's", async () => {
  const seed = folderWith({ 'seed.yaml': 'schemas: { orders-value: a.avsc }', 'a.avsc': '"long"' })
  const { schemaRegistryUrl } = await started({ seed })
  const versions = `${schemaRegistryUrl}/subjects/orders-value/versions`
  expect(await (await fetch(versions)).json()).toEqual([1])
  expect(await (await fetch(`${versions}/1`)).json()).toMatchObject({ schema: '"long"' })
})

test('a seed cannot replace a subject that the project references', async () => {
  const project = folderWith({
    'samsa.yaml': 'seed: .',
    'seed.yaml':
      'schemas: { id: id.avsc, ids: { file: ids.avsc, references: { name: Id, subject: id } } }',
    'id.avsc': '{"type": "fixed", "name": "Id", "size": 1}',
    'ids.avsc': '{"type": "array", "items": "Id"}',
    'own/seed.yaml': 'schemas: { id: id.avsc }',
    'own/id.avsc': '"long"',
  })
  const seed = path.join(project, 'own')
  await expect(started({ project, seed })).rejects.toThrow('Declare ids in the seed too')
  writeFileSync(path.join(seed, 'seed.yaml'), 'schemas: { id: id.avsc, ids: id.avsc }')
  expect((await started({ project, seed })).hasSchemaRegistry).toBe(true)
})

test("a test's setting wins over the project's in another unit", async () => {
  const project = folderWith({ 'samsa.yaml': 'set: { log.retention.ms: 604800000 }' })
  const kafka = await started({ project, config: { 'log.retention.minutes': '1' } })
  await kafka.produce('t', 'a')
  await kafka.clock.advance('1h')
  await expect.poll(() => kafka.records('t'), { timeout: 60_000 }).toEqual([])
})

fullTest('a reset deletes topics, although the project forbids that to clients', async () => {
  const kafka = await started({
    project: folderWith({ 'samsa.yaml': 'set: { delete.topic.enable: false }' }),
  })
  await kafka.produce('t', 'a')
  const deleted = await samsaProcess(['topics', 'delete', 't', '-b', kafka.bootstrapServers])
  expect(deleted.exitCode).toBe(1)
  await kafka.reset()
  expect(await layouts(kafka)).toEqual({})
})

test("declareCurrentTopics keeps a project's topic as the set-up has changed it", async () => {
  const kafka = await started()
  const unset = { name: 'cleanup.policy', value: null }
  await alterTopicConfigs(fixtureOf(kafka).cluster.client(), 'orders', [unset])
  await kafka.declareCurrentTopics()
  await kafka.reset()
  expect((await layouts(kafka)).orders).toEqual({ partitions: 3, config: {} })
})

test.each([
  [{ seed: `${SHOP}/seed` }, 'orders', 3],
  [
    { project: 'test/project/examples/secured' },
    'events',
    { config: { 'min.insync.replicas': '1' } },
  ],
])("createTopic accepts the project's layout with %j", async (options, name, topic) => {
  await expect((await started(options)).createTopic(name, topic)).resolves.toBeUndefined()
})

test("a cluster's topics have their own replicas", async () => {
  const kafka = await started({ project: 'test/project/examples/secured', brokers: 3 })
  for (const id of [1, 2, 3]) await kafka.moveLeader('events', 0, id)
  await kafka.produce('events', 'a')
  expect(await kafka.records('events')).toHaveLength(1)
})

test("Apache Kafka's profile opens no port beyond loopback", async () => {
  const kafka = await started({ config: { 'samsa.profile': 'kafka' } })
  const { listeners } = fixtureOf(kafka).cluster.running().broker
  expect(listeners).toMatchObject([{ host: 'localhost' }])
})

fullTest("samsa run's REST proxy asks for the run's user, and writes to its brokers", async () => {
  const script = `(async () => {
    const send = (login) => fetch(process.env.REST_PROXY_URL + '/topics/events', {
      method: 'POST',
      headers: { 'content-type': 'application/vnd.kafka.json.v2+json', authorization: 'Basic ' + btoa(login) },
      body: '{"records":[{"value":7}]}',
    })
    console.log((await send('bob:wrong')).status, (await send('bob:right')).status)
    console.log(await (await fetch(process.env.SAMSA_CONTROL_URL + '/topics/events/records')).text())
  })()`
  const words = ['run', '--brokers=3', '--user=bob:right', '--', process.execPath, '-e', script]
  const { out } = await samsaProcess(words, { cwd: 'test/project/examples/secured' })
  expect(out).toMatch(/^401 200\n.*"value":"7"/)
})

test.each([
  [{}, 'expected a folder that contains samsa.yaml'],
  [{ 'samsa.yaml': 'sed: seed' }, 'samsa.yaml:1: sed: Unknown key'],
  [{ 'samsa.yaml': 'seed: seed' }, 'samsa.yaml:1: seed: The folder'],
  [{ 'samsa.yaml': 'seed: s', 's/seed.yaml': 'topics: { a: x }' }, 'seed.yaml:1'],
])('rejects the project %j', async (files, message) => {
  await expect(started({ project: folderWith(files) })).rejects.toThrow(message)
})

fullTest('the search starts at the test file, ends at .git, and follows --no-project', async () => {
  const { options } = packageEntry('samsa/testing', './src/testing/index.ts')
  const entry = path.resolve(options.length === 0 ? 'dist/testing.js' : 'src/testing/index.ts')
  const script = `import { startKafka } from '${pathToFileURL(entry).href}'
    const kafka = await startKafka()
    console.log(Object.keys(await kafka.declareCurrentTopics()).join())
    await kafka.stop()`
  const asVitest = `globalThis.__vitest_worker__ = { filepath: process.argv.pop() }\n${script}`
  const project = (folder: string, topic: string) => ({
    [`${folder}/samsa.yaml`]: 'seed: seed',
    [`${folder}/seed/seed.yaml`]: `topics: { ${topic}: 1 }`,
    [`${folder}/test/a.mjs`]: script,
  })
  const cwd = folderWith({
    ...project('.', 'root'),
    ...project('app', 'app'),
    'clone/.git': '',
    'clone/a.mjs': script,
    'clone/vitest.mjs': asVitest,
    'test/vitest.mjs': asVitest,
  })
  const topicsIn = async (folder: string, file: string) => {
    const how = { cwd: path.join(cwd, folder) }
    return (await promisify(execFile)(process.execPath, [...options, file], how)).stdout.trim()
  }
  expect(await topicsIn('.', 'app/test/a.mjs')).toBe('app')
  expect(await topicsIn('app', '../test/vitest.mjs')).toBe('root')
  expect(await topicsIn('app', '../clone/vitest.mjs')).toBe('app')
  expect(await topicsIn('test', 'a.mjs')).toBe('root')
  expect(await topicsIn('clone', 'a.mjs')).toBe('')
  const words = ['run', '--no-project', '--', process.execPath, ...options, 'test/a.mjs']
  expect((await samsaProcess(words, { cwd })).out).toBe('\n')
})
