// The fixture either uses its input or rejects it.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Clusters } from '../../../src/testing/control-port/clusters.ts'
import { openControlPort } from '../../../src/testing/control-port/control-port.ts'
import { startKafka } from '../../../src/testing/index.ts'
import { remoteKafka } from '../../../src/testing/remote.ts'
import { temporaryFolder } from '../../cli/exercise/temporary-folder.ts'
import { sampledTest } from '../../support/full-test.ts'

async function start(options = {}) {
  const warnings = []
  const spy = vi
    .spyOn(process, 'emitWarning')
    .mockImplementation((text) => void warnings.push(text))
  const local = await startKafka(options)
  const port = await openControlPort(
    { clusters: new Clusters(local) },
    { host: '127.0.0.1', port: 0 },
    '1.0.0',
  )
  onTestFinished(async () => {
    spy.mockRestore()
    await port.stop()
    await local.stop()
  })
  const controlUrl = `http://127.0.0.1:${port.address.port}`
  const remote = remoteKafka({ controlUrl, bootstrapServers: local.bootstrapServers })
  const headers = { 'content-type': 'application/json' }
  const post = async (route, body) =>
    (await fetch(controlUrl + route, { method: 'POST', headers, body })).status
  return { local, remote, post, warnings }
}

test.each(['local', 'remote'])(
  'a %s fixture sends an ArrayBuffer, a Map and a Set',
  async (kind) => {
    const kafka = (await start())[kind]
    await kafka.produce('t', {
      key: new TextEncoder().encode('abc').buffer,
      value: new Map([['ids', new Set([1, 2])]]),
      headers: new Map([['h', '1']]),
    })
    expect(await kafka.records('t')).toMatchObject([
      { key: 'abc', value: '{"ids":[1,2]}', headers: { h: '1' } },
    ])
  },
)

test.each(['local', 'remote'])('a %s fixture rejects input that it would ignore', async (kind) => {
  const started = await start({ topics: { t: 1 } })
  const kafka = started[kind]
  const config = new Map([['retention.ms', '1']])
  await kafka.produce('t', 'kept')
  for (const [call, message] of [
    [() => kafka.reset({ keepRecords: true }), 'Unknown field keepRecords in the reset options'],
    [() => kafka.reset(true), 'Invalid reset options'],
    [() => kafka.saveState({ topics: ['t'] }), 'Too many arguments: expected saveState().'],
    [() => kafka.records('t', () => true), 'Too many arguments: expected records(topic).'],
    [() => kafka.createTopic('c', 3, {}), 'expected createTopic(name, { partitions, config }).'],
    [() => kafka.createTopic('c', { config }), 'got a Map'],
    [() => kafka.declareTopics(new Map([['c', 1]])), 'got a Map'],
    [() => kafka.waitFor('t', () => true, { timeout: 1 }), 'did you mean timeoutMs?'],
    [() => kafka.waitForNoLag({ timeout: 1 }), 'did you mean timeoutMs?'],
    [() => kafka.faults.add({ api: 'Produce', group: 'g', then: 'hang' }), 'cannot have a group'],
  ] as const)
    await expect((async () => call())()).rejects.toThrow(message)
  expect(await kafka.records('t')).toHaveLength(1)
  await expect(kafka.records('c')).rejects.toThrow('topic c')
  expect(started.warnings).toEqual([])
})

sampledTest(2).for(['local', 'remote'])(
  'a %s fixture ignores the arguments of a runner and of map',
  async (kind, context) => {
    const started = await start({ topics: { t: 1 } })
    const kafka = started[kind]
    class TestContext {
      name = 'test'
    }
    for (const passed of [context, context.task.file, new TestContext(), {}])
      await kafka.reset(passed)
    for (const passed of [context, context.task.file, new TestContext()])
      await kafka.saveState(passed)
    expect(await Promise.all(['t'].map(kafka.records.bind(kafka)))).toEqual([[]])
    expect(started.warnings).toEqual([])
  },
)

test.each(['topics', 'config', 'users'])('rejects a Map as the option %s', async (name) => {
  await expect(startKafka({ [name]: new Map([['a', '1']]) })).rejects.toThrow('got a Map')
})

sampledTest(2).each(['local', 'remote'])(
  'a %s fixture takes lists, and waits for a count',
  async (kind) => {
    const kafka = (await start({ topics: ['a'] }))[kind]
    await kafka.declareTopics(['b'])
    await kafka.reset()
    expect([await kafka.records('a'), await kafka.records('b')]).toEqual([[], []])
    const third = kafka.waitFor('a', { count: 3, timeoutMs: 60_000 })
    await kafka.produce('a', ['1', { key: 'k', value: '2' }], '3', [{ key: 'k', value: '4' }])
    expect((await third).value).toBe('3')
    const hasKey = ({ key }) => key === 'k'
    expect((await kafka.waitFor('a', hasKey, { count: 2 })).value).toBe('4')
    await expect(kafka.waitFor('a', hasKey, { count: 3, timeoutMs: 1000 })).rejects.toThrow(
      'Only 2 of 3 records in topic a matched within 1000 ms.',
    )
    await expect(kafka.waitFor('a', { count: 0 })).rejects.toThrow('Invalid count')
  },
)

test('warns once about the ACLs and replicas that a seed cannot have', async () => {
  const seed = temporaryFolder()
  writeFileSync(
    path.join(seed, 'seed.yaml'),
    "topics: { t: { replicas: 3 } }\nacls: [{ principal: 'User:a', topic: t, operations: write }]",
  )
  const { local, warnings } = await start({ seed })
  await local.reset()
  expect(warnings).toHaveLength(2)
  expect(warnings.join()).toContain('ACL')
  expect(warnings.join()).toContain('replication factor')
})

test('the control port stores and compares all digits of a number', async () => {
  const { local, post } = await start()
  await post(
    '/topics/t/records',
    String.raw`[{"key": 10.0, "value": {"id": 9007199254740993, "s": "\u00e9\ud83d\ude00\\u0041\/\n"}}]`,
  )
  expect(await local.records('t')).toMatchObject([
    { key: '10.0', value: '{"id":9007199254740993,"s":"é😀\\\\u0041/\\n"}' },
  ])
  expect(await post('/topics/t/wait', '{"json":{"id":9007199254740993}}')).toBe(200)
  expect(await post('/topics/t/wait', '{"json":{"id":9007199254740992},"timeoutMs":50}')).toBe(408)
})

test('the control port rejects unknown query parameters and body fields', async () => {
  const { local, post } = await start()
  await local.produce('t', 'a')
  expect(await post('/topics/t/wait?key=nope&decode=true', '{}')).toBe(400)
  expect(await post('/reset', '{"keepRecords":true}')).toBe(400)
  expect(await local.records('t')).toHaveLength(1)
})
