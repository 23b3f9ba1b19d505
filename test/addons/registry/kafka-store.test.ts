import { readFileSync } from 'node:fs'
import { describe, expect, test, vi } from 'vitest'
import { passed, played } from '../../net/rest/played.ts'
import { requesterOf, avro, onKafka, withDefault } from './harness.ts'
import { fullTest } from '../../support/full-test.ts'
import { deleteTopics } from '../../../src/client/admin/topics.ts'

const ONE = avro('id')
const TWO = avro('id', withDefault('note'))

function recorded(name: string) {
  const text = readFileSync(new URL(`karapace-${name}.jsonl`, import.meta.url), 'utf8')
  return text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
}

/** Expected responses, by path, for which Confluent's documentation differs from Karapace. */
const OF_CONFLUENT = {
  'GET /config/none': 40408,
  'DELETE /config/orders-value': { compatibilityLevel: 'FULL_TRANSITIVE' },
  'GET /subjects?deleted=true': ['common.proto', 'item-value', 'orders-value', 'pay-value'],
}

test("matches Karapace's recorded responses, apart from schema formatting and subject order", async () => {
  const { whole } = await (await onKafka()).start()
  for (const { method, path, body, status, answer: response } of recorded('answers')) {
    const line = `${method} ${path}`
    const got = await whole(line, body)
    const parsed = (one) =>
      one.schema?.startsWith('{') ? { ...one, schema: JSON.parse(one.schema) } : one
    const given =
      line === 'GET /subjects' ? response.toSorted((a, b) => a.localeCompare(b)) : parsed(response)
    const code = response.error_code === 409 ? 40901 : response.error_code
    const outcome = got.body.error_code ?? parsed(got.body)
    expect({ line, status: got.status, outcome }).toMatchObject({
      line,
      status,
      outcome: OF_CONFLUENT[line] ?? code ?? given,
    })
  }
})

/** Starts a registry on the records that would remain after compaction. */
async function afterCompaction(before) {
  const last = new Map<string, string | null>()
  for (const [key, value] of await before.records()) {
    last.delete(key)
    last.set(key, value)
  }
  const after = await onKafka()
  await after.create()
  await after.write([...last].filter(([, value]) => value !== null))
  return after.start()
}

function schemaRecord(subject: string, id: number, content: object) {
  return [
    JSON.stringify({ keytype: 'SCHEMA', subject, version: 1, magic: 1 }),
    JSON.stringify({ subject, version: 1, id, ...content }),
  ]
}

describe('the _schemas topic', () => {
  test("has Confluent's record format, and a new registry reads it", async () => {
    const kafka = await onKafka()
    const first = await kafka.start()
    await first.register('a', { schema: '"string"' })
    await first.register(':.eu:b', { schema: '"int"', metadata: { properties: { k: 'v' } } })
    await first.sendRequest('PUT /config', { compatibility: 'FULL' })
    await first.sendRequest('PUT /mode/c', { mode: 'READONLY' })
    await first.sendRequest('DELETE /subjects/a')
    await first.sendRequest('DELETE /subjects/a?permanent=true')
    expect(await kafka.records()).toEqual([
      [
        '{"keytype":"SCHEMA","subject":"a","version":1,"magic":1}',
        '{"subject":"a","version":1,"id":1,"schema":"\\"string\\"","deleted":false}',
      ],
      [
        '{"keytype":"CONTEXT","tenant":"default","context":".eu","magic":0}',
        '{"tenant":"default","context":".eu"}',
      ],
      [
        '{"keytype":"SCHEMA","subject":":.eu:b","version":1,"magic":1}',
        '{"subject":":.eu:b","version":1,"id":1,"metadata":{"properties":{"k":"v"}},"schema":"\\"int\\"","deleted":false}',
      ],
      ['{"keytype":"CONFIG","magic":0}', '{"compatibilityLevel":"FULL"}'],
      ['{"keytype":"MODE","subject":"c","magic":0}', '{"subject":"c","mode":"READONLY"}'],
      ['{"keytype":"DELETE_SUBJECT","subject":"a","magic":0}', '{"subject":"a","version":1}'],
      ['{"keytype":"NOOP","magic":0}', '{"maxIds":{".":1,".eu":1}}'],
      ['{"keytype":"SCHEMA","subject":"a","version":1,"magic":1}', null],
    ])
    const queries = [
      'GET /schemas?subjectPrefix=:*:',
      'GET /config',
      'GET /mode/c',
      'GET /contexts',
    ]
    const second = await kafka.start(8082)
    for (const line of queries)
      expect(await second.sendRequest(line)).toEqual(await first.sendRequest(line))
  })

  test('keeps the highest id when compaction has removed its schema', async () => {
    const before = await onKafka()
    const { sendRequest, register } = await before.start()
    await register('a', ONE)
    for (const query of ['', '?permanent=true']) await sendRequest(`DELETE /subjects/a${query}`)
    expect(await (await afterCompaction(before)).register('b', TWO)).toBe(2)
  })

  fullTest(
    'is still written when the highest ids of all contexts do not fit into a record',
    async () => {
      const kafka = await onKafka()
      await kafka.create()
      const subjects = Array.from({ length: 180 }, (_, i) => `:.${'\u4e00'.repeat(2000)}${i}:a`)
      await kafka.write(subjects.map((subject) => schemaRecord(subject, 1, ONE)))
      const { sendRequest, register } = await kafka.start()
      expect(await register(':.new:a', ONE)).toBe(1)
      for (const query of ['', '?permanent=true'])
        await sendRequest(`DELETE /subjects/:.new:a${query}`)
      await sendRequest('PUT /mode/:.other:', { mode: 'IMPORT' })
      await register(':.other:a', { ...ONE, id: 7 })
      for (const query of ['', '?permanent=true'])
        await sendRequest(`DELETE /subjects/:.other:a${query}`)
      const [, last] = (await kafka.records()).findLast(([key]) => key.includes('NOOP'))
      expect(JSON.parse(last).maxIds).toMatchObject({ '.new': 1, '.other': 7 })
    },
  )

  test('keeps versions deleted when an older one was imported and deleted after them', async () => {
    const kafka = await onKafka()
    const { sendRequest, register } = await kafka.start()
    await sendRequest('PUT /mode', { mode: 'IMPORT' })
    await register('a', { ...TWO, id: 2, version: 2 })
    await sendRequest('DELETE /subjects/a')
    await register('a', { ...ONE, id: 1, version: 1 })
    expect(await sendRequest('DELETE /subjects/a')).toEqual([1])
    expect(await (await afterCompaction(kafka)).sendRequest('GET /subjects')).toEqual([])
  })

  test('does not lose an id to an import over a soft-deleted version', async () => {
    const kafka = await onKafka()
    const { sendRequest, register } = await kafka.start()
    await sendRequest('PUT /mode', { mode: 'IMPORT' })
    await register('a', { ...TWO, id: 2, version: 1 })
    await sendRequest('DELETE /subjects/a')
    expect(await register('a', { ...ONE, id: 1, version: 1 })).toBe(42205)
    expect(await sendRequest('GET /schemas/ids/2')).toMatchObject(TWO)
    expect(await register('a', { ...TWO, id: 2, version: 1 })).toBe(2)
  })

  test('never gets a version number that the registry could not read back', async () => {
    const { sendRequest, register } = await (await onKafka()).start()
    await sendRequest('PUT /mode', { mode: 'IMPORT' })
    await register('a', { ...ONE, id: 1, version: 2 ** 31 - 1 })
    expect(await register('a', { ...TWO, id: 2 })).toBe(42205)
  })

  test('can be taken over from Karapace, despite its different schema formatting', async () => {
    const kafka = await onKafka()
    await kafka.create()
    await kafka.write(recorded('schemas-topic').map(({ key, payload }) => [key, payload || null]))
    const { sendRequest, register } = await kafka.start()
    expect(await sendRequest('GET /subjects?deleted=true')).toEqual([
      'common.proto',
      'orders-value',
      'pay-value',
    ])
    expect(await sendRequest('GET /subjects/common.proto/versions/1/referencedby')).toEqual([5])
    const fields = [{ name: 'id', type: 'long' }, withDefault('note')]
    expect(await register('orders-value', avro(...fields))).toBe(2)
    expect(await register('orders-value', avro(...fields, withDefault('more')))).toBe(6)
  })

  test('may have records that are corrupt, unknown, or reuse the id of another schema', async () => {
    const kafka = await onKafka()
    await kafka.create()
    const schema = (subject, text) => schemaRecord(subject, 1, { schema: text })
    const unknown = ['{"keytype":"ASSOC","magic":0}', '{}']
    await kafka.write([['{', 'x'], unknown, schema('a', '"int"'), schema('b', '"long"')])
    expect(await (await kafka.start()).sendRequest('GET /subjects')).toEqual(['a'])
    expect(kafka.lines.filter((line) => line.includes('skipped an invalid'))).toHaveLength(2)
  })

  test.each([
    [{ numPartitions: 2 }, '2 partitions'],
    [{ configs: [] }, 'cleanup.policy=delete'],
  ])('is rejected if its configuration could lose schemas: %j', async (topic, words) => {
    const kafka = await onKafka()
    await kafka.create(topic)
    const { body } = await (await kafka.start()).whole('GET /subjects')
    expect(body).toEqual({ error_code: 50001, message: expect.stringContaining(words) })
  })

  test('rejects a schema above the message size limit, and accepts the next one', async () => {
    const kafka = await onKafka(['message.max.bytes=2000'])
    await kafka.create()
    const { register } = await kafka.start()
    expect(await register('a', avro({ name: 'id', type: 'int', doc: 'x'.repeat(3000) }))).toBe(
      42209,
    )
    expect(await register('a', ONE)).toBe(1)
  })

  test('is recreated after deletion, and ids continue', async () => {
    const kafka = await onKafka()
    const { sendRequest, register } = await kafka.start()
    await register('a', ONE)
    await played(kafka.clock, deleteTopics(kafka.client, ['_schemas']))
    expect(await register('b', TWO)).toBe(2)
    expect(await sendRequest('GET /subjects')).toEqual(['b'])
  })

  test('is needed only for changes, which fail during an outage and succeed after it', async () => {
    const kafka = await onKafka()
    const { sendRequest, register } = await kafka.start()
    await register('a', ONE)
    await kafka.broker.stop()
    expect([await register('a', ONE), await sendRequest('GET /schemas/ids/9')]).toEqual([1, 40403])
    expect(await register('a', TWO)).toBe(50001)
    await kafka.broker.start()
    expect(await register('a', TWO)).toBe(2)
  })
})

describe('a late write from a former leader or a timed-out request', () => {
  test.each([
    ['another schema', schemaRecord('a', 1, TWO)],
    ['other metadata', schemaRecord('b', 1, { ...ONE, metadata: { properties: { k: 'v' } } })],
  ])('fails the current request if it assigns the same id to %s', async (_, late) => {
    const kafka = await onKafka()
    const { sendRequest, send, hold } = await kafka.start()
    await sendRequest('PUT /config', {})
    const release = hold('"SCHEMA"')
    const response = send('POST /subjects/a/versions', ONE)
    await passed(kafka.clock, 500)
    await kafka.write([late])
    release()
    expect((await played(kafka.clock, response)).body).toMatchObject({ error_code: 50001 })
  })

  test('does not take over the id through compaction after its own request timed out', async () => {
    const kafka = await onKafka()
    const { sendRequest, register, hold } = await kafka.start()
    await sendRequest('PUT /config', {})
    hold('"SCHEMA"')
    expect(await register('a', TWO)).toBe(50001)
    expect(await register('a', ONE)).toBe(1)
    await kafka.write([schemaRecord('a', 1, TWO)])
    await passed(kafka.clock, 500)
    expect(await (await afterCompaction(kafka)).sendRequest('GET /schemas/ids/1')).toMatchObject(
      ONE,
    )
  })

  test('under another subject does not take over the id through soft delete and compaction', async () => {
    const kafka = await onKafka()
    const { sendRequest, register } = await kafka.start()
    await register('a', ONE)
    await kafka.write([schemaRecord('b', 1, TWO)])
    await sendRequest('DELETE /subjects/a/versions/1')
    expect(await (await afterCompaction(kafka)).sendRequest('GET /schemas/ids/1')).toMatchObject(
      ONE,
    )
  })

  test('does not replace a version that has another id', async () => {
    const kafka = await onKafka()
    const { sendRequest, register } = await kafka.start()
    expect([await register('a', ONE), await register('b', TWO)]).toEqual([1, 2])
    await kafka.write([schemaRecord('b', 1, ONE)])
    await passed(kafka.clock, 500)
    expect(await sendRequest('GET /schemas/ids/2')).toMatchObject(TWO)
    expect(await (await afterCompaction(kafka)).sendRequest('GET /schemas/ids/2')).toMatchObject(
      TWO,
    )
  })

  test('that hid a version while no registry was running is undone by the next change', async () => {
    const kafka = await onKafka()
    await kafka.create()
    const old = [schemaRecord('a', 1, ONE), schemaRecord('a', 1, TWO), schemaRecord('b', 1, TWO)]
    await kafka.write(old)
    await (await kafka.start()).sendRequest('PUT /config', {})
    const last = new Map((await kafka.records()).map(([key, value]) => [key, JSON.parse(value)]))
    expect([last.get(old[0][0]), last.get(old[2][0])]).toMatchObject([ONE, TWO])
  })
})

describe('multiple registries', () => {
  test('an HTTPS follower does not forward a password to a plain HTTP leader', async () => {
    const kafka = await onKafka()
    await kafka.start(8081)
    const follower = await kafka.start(8082, {}, { scheme: 'https' })
    const { whole } = requesterOf(kafka.broker, 8082, { authorization: 'Basic YTpi' })
    expect((await whole('PUT /config', {})).body).toMatchObject({ error_code: 50003 })
    expect(await follower.register('a', ONE)).toBe(1)
  })

  test("force=true needs the user's permission, although the leader sees only the forwarder's", async () => {
    const kafka = await onKafka()
    const leader = await kafka.start()
    await leader.register('a-value', { schema: '"int"' })
    const { registry } = await kafka.start(8082, {}, { isEligible: false })
    // A user who authenticated with a certificate has no password that could be forwarded.
    const force = async (writable: string) => {
      const response = registry.serve({
        method: 'POST',
        target: '/subjects/a-value/versions?f%6Frce=true&force=TRUE',
        path: ['subjects', 'a-value', 'versions'],
        query: new URLSearchParams('f%6Frce=true&force=TRUE'),
        headers: {},
        body: Buffer.from(JSON.stringify({ schema: '"string"' })),
        user: { mayWrite: (topic) => topic === writable },
      })
      return (await played(kafka.clock, response)).status
    }
    expect([await force('a'), await force('_schemas')]).toEqual([409, 200])
  })

  test('each schema gets a unique id, and every registry sees every completed change', async () => {
    const kafka = await onKafka()
    const all = [await kafka.start(8081), await kafka.start(8082), await kafka.start(8083)]
    const one = async (i: number) => {
      const schema = avro(`field${i}`)
      const { body } = await all[i % 3].send(`POST /subjects/s${i}/versions`, schema)
      expect((await all[(i + 1) % 3].send(`GET /schemas/ids/${body.id}`)).body).toMatchObject(
        schema,
      )
      return body.id
    }
    const ids = await played(kafka.clock, Promise.all(Array.from({ length: 12 }, (_, i) => one(i))))
    expect(new Set(ids).size).toBe(12)
    expect(await all[2].register('s0', avro('other'))).toBe(40901)
    await all[2].sendRequest('DELETE /subjects/s0')
    expect(await all[2].sendRequest('GET /subjects')).not.toContain('s0')
  })

  test('failover is immediate after a clean stop, and takes a session timeout after a crash', async () => {
    const kafka = await onKafka()
    const [a, b, c] = [await kafka.start(8081), await kafka.start(8082), await kafka.start(8083)]
    await c.register('x', ONE)
    await passed(kafka.clock, 3000)
    const took = async (subject: string, id: number) => {
      const from = kafka.clock.monotonic()
      expect(await c.register(subject, avro(subject))).toBe(id)
      return kafka.clock.monotonic() - from
    }
    await a.stop()
    expect(await took('y', 2)).toBeLessThan(3000)
    b.cut()
    await b.port.close()
    expect(await took('z', 3)).toBeGreaterThan(8000)
  })

  test('a change is forwarded again if it reaches a registry that no longer leads', async () => {
    const kafka = await onKafka()
    const [leader, follower] = [await kafka.start(8081), await kafka.start(8082)]
    await follower.register('a', ONE)
    const serve = vi.spyOn(leader.registry, 'serve')
    serve.mockImplementationOnce((request) => follower.registry.serve(request))
    expect(await follower.register('a', TWO)).toBe(2)
    expect(serve).toHaveBeenCalledTimes(2)
  })

  test('a follower rejects a forwarded change at once, so that the sender can retry', async () => {
    const kafka = await onKafka()
    await kafka.start(8081)
    await (await kafka.start(8082)).register('a', ONE)
    const from = kafka.clock.monotonic()
    const { whole } = requesterOf(kafka.broker, 8082, { 'x-forward': 'true' })
    expect((await whole('PUT /config', {})).body).toMatchObject({ error_code: 50004 })
    expect(kafka.clock.monotonic() - from).toBeLessThan(1000)
  })

  test('a killed registry can write immediately after its restart', async () => {
    const kafka = await onKafka()
    const first = await kafka.start()
    await first.register('a', ONE)
    first.cut()
    await first.port.close()
    const from = kafka.clock.monotonic()
    expect(await (await kafka.start()).register('a', TWO)).toBe(2)
    expect(kafka.clock.monotonic() - from).toBeLessThan(1000)
  })

  test('a registry that is not leader-eligible does not write', async () => {
    const kafka = await onKafka()
    const follower = await kafka.start(8081, {}, { isEligible: false })
    expect((await follower.whole('PUT /config', {})).body.message).toContain(
      'The schema registry has no known leader to handle writes: no registry is eligible to be the leader.',
    )
    await kafka.start(8082)
    expect(await follower.register('a', ONE)).toBe(1)
  })

  test('if two registries have the same URL, the older one stops writing and reports why', async () => {
    const kafka = await onKafka()
    const older = await kafka.start(8081)
    await older.register('a', ONE)
    const newer = await kafka.start(8082, {}, { port: 8081 })
    await passed(kafka.clock, 2000)
    expect((await older.whole('PUT /config', {})).body.message).toContain('the same URL')
    expect(await newer.register('a', TWO)).toBe(2)
  })
})

describe('while the only broker is down', () => {
  test.each(['before', 'after'])(
    'a change waits for it, in a registry that started %s the outage',
    async (when) => {
      const kafka = await onKafka()
      let registry = await kafka.start()
      await registry.register('a', ONE)
      if (when === 'after') await registry.stop()
      await kafka.broker.stop()
      if (when === 'after') registry = await kafka.start()
      const response = registry.send('POST /subjects/a/versions', TWO)
      await passed(kafka.clock, 3000)
      await kafka.broker.start()
      expect(await played(kafka.clock, response)).toMatchObject({
        status: 200,
        body: { id: 2, version: 2 },
      })
    },
  )

  test('a change fails after 20 seconds, and lookups are served meanwhile', async () => {
    const kafka = await onKafka()
    const { register, send, whole } = await kafka.start()
    await register('a', ONE)
    await kafka.broker.stop()
    const start = kafka.clock.monotonic()
    const response = send('POST /subjects/a/versions', TWO)
    expect((await whole('GET /schemas/ids/1')).status).toBe(200)
    expect((await played(kafka.clock, response)).status).toBe(500)
    expect(Math.round((kafka.clock.monotonic() - start) / 1000)).toBe(20)
  })
})
