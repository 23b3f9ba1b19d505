import { describe, expect, test } from 'vitest'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { requesterOf } from '../registry/harness.ts'
import {
  committedOffsets,
  describeGroup,
  TransactionalProducer,
} from '../../../src/client/index.ts'
import { MAX_PENDING_CALLS } from '../../../src/addons/rest-proxy/instance.ts'
import { MAX_INSTANCES } from '../../../src/addons/rest-proxy/instances.ts'
import type { Socket } from '../../../src/net/network.ts'
import { RestError } from '../../../src/net/rest/exchange.ts'
import { halfCloser } from '../../net/rest/played.ts'
import { base64, proxied, PROXY, typeOf } from './harness.ts'

const T0 = { topic: 't', partition: 0 }

async function start() {
  const parts = await proxied()
  const { sendRequest, client, play } = parts
  return {
    ...parts,
    read: async (url, query = '') => {
      const records = await sendRequest(`GET ${url}/records${query}`)
      return Array.isArray(records) ? records.map(({ value }) => value) : records
    },
    committed: async () => (await play(committedOffsets(client, 'g'))).get('t')?.get(0),
    members: async () => (await play(describeGroup(client, 'g'))).members.length,
  }
}

describe('a consumer instance', () => {
  test('is created, subscribes, reads and is deleted, and the next one resumes after it', async () => {
    const { sendRequest, whole, send, read, instance, members } = await start()
    await send('t', 0, 'a', 'b')
    const made = await sendRequest('POST /consumers/g', {
      name: 'a/1',
      'auto.offset.reset': 'earliest',
    })
    const url = 'http://localhost:8082/consumers/g/instances/a%2F1'
    expect(made).toEqual({ instance_id: 'a/1', base_uri: url })
    expect(await sendRequest('POST /consumers/g', { name: 'a/1' })).toBe(40902)
    expect(await sendRequest(`GET ${url}/records`)).toBe(40903)
    expect(await sendRequest(`POST ${url}/subscription`, { topics: ['t'] })).toBe(204)
    expect(await sendRequest(`GET ${url}/subscription`)).toEqual({ topics: ['t'] })
    expect(await sendRequest(`GET ${url}/records`, undefined, { accept: typeOf('json') })).toBe(
      40601,
    )
    await sendRequest(`HEAD ${url}/records`)
    expect(await whole(`GET ${url}/records`)).toMatchObject({
      type: typeOf('binary'),
      body: ['"a"', '"b"'].map((text, offset) => ({
        ...T0,
        key: null,
        value: base64(text),
        offset,
      })),
    })
    expect((await sendRequest(`GET ${url}/assignments`)).partitions).toHaveLength(2)
    expect([await sendRequest(`DELETE ${url}`), await sendRequest(`DELETE ${url}`)]).toEqual([
      204, 40403,
    ])
    expect(await members()).toBe(0)
    await send('t', 0, 'c')
    expect(await read(await instance({}, 't'))).toEqual(['c'])
  })

  test('rejects unknown or invalid settings', async () => {
    const { sendRequest } = await start()
    for (const bad of [{ format: 'xml' }, { 'auto.offset.reset': 'smallest' }, { nam: 'a' }]) {
      expect(await sendRequest('POST /consumers/g', bad)).toBe(42204)
    }
    expect((await sendRequest('POST /consumers/g')).instance_id).toMatch(
      /^rest-consumer-[\da-f-]{36}$/,
    )
  })

  test('belongs to the user who created it', async () => {
    const { sendRequest, instance } = await start()
    const url = await instance({ name: 'a' })
    const other = { authorization: `Basic ${base64('bob:secret')}` }
    expect(await sendRequest(`DELETE ${url}`, undefined, other)).toBe(40403)
    expect(await sendRequest(`DELETE ${url}`)).toBe(204)
  })

  test("connects with its user's current password", async () => {
    const { sendRequest, send, revokedPasswords } = await start()
    await send('t', 0, 'a')
    const as = (password) => ({ authorization: `Basic ${base64(`ann:${password}`)}` })
    const settings = { format: 'json', 'auto.offset.reset': 'earliest' }
    const { base_uri: url } = await sendRequest('POST /consumers/g', settings, as('old'))
    await sendRequest(`POST ${url}/subscription`, { topics: ['t'] }, as('old'))
    revokedPasswords.add('old')
    const records = await sendRequest(`GET ${url}/records?timeout=10000`, undefined, as('new'))
    expect(records).toMatchObject([{ value: 'a' }])
  })

  test('commits and leaves when it is idle, but stays while it is used', async () => {
    const { sendRequest, send, read, instance, committed, members, pass } = await start()
    await send('t', 0, 'a')
    const [used, forgotten] = [await instance(), await instance()]
    await sendRequest(`POST ${forgotten}/assignments`, { partitions: [T0] })
    expect(await read(forgotten)).toEqual(['a'])
    for (let i = 0; i < 2; i++) {
      await pass(15_000)
      expect(await sendRequest(`GET ${used}/subscription`)).toEqual({ topics: [] })
    }
    expect(await read(forgotten)).toBe(40403)
    expect([await committed(), await members()]).toEqual([1, 0])
  })

  test('is subject to limits on the number of instances and of waiting requests', async () => {
    const { sendRequest, begin, play, instance, proxy } = await start()
    const url = await instance({}, 't')
    const requested = Array.from({ length: MAX_PENDING_CALLS + 1 }, () =>
      begin(`GET ${url}/records`),
    )
    expect((await play(Promise.race(requested))).status).toBe(429)
    expect(await sendRequest(`DELETE ${url}`)).toBe(204)
    const statuses = (await play(Promise.all(requested))).map(({ status }) => status)
    expect(new Set(statuses)).toEqual(new Set([200, 404, 429]))
    const access = () => ({ kafka: { network: undefined, bootstrap: [] }, registry: undefined })
    const user = { name: 'a', key: 'a', access }
    const request = { method: 'POST', target: '', path: ['consumers', 'g'], headers: {}, user }
    const whole = { ...request, query: new URLSearchParams(), body: Buffer.alloc(0) }
    for (let i = 0; i < MAX_INSTANCES; i++) await proxy.serve(whole, 'http')
    expect(await sendRequest('POST /consumers/g')).toBe(429)
  })

  test('shares the partitions with another instance of its group', async () => {
    const { sendRequest, begin, play, instance } = await start()
    const urls = [await instance({}, 't'), await instance({}, 't')]
    await play(Promise.all(urls.map((url) => begin(`GET ${url}/records?timeout=5000`))))
    const all = []
    for (const url of urls) all.push(...(await sendRequest(`GET ${url}/assignments`)).partitions)
    expect(all.map(({ partition }) => partition).toSorted((a, b) => a - b)).toEqual([0, 1])
  })
})

describe('subscriptions and assignments', () => {
  test('a pattern is a Java regex that matches whole names, and excludes topics and assignments', async () => {
    const { sendRequest, send, read, instance } = await start()
    for (const topic of ['t1', 't1x']) await send(topic, 0, topic)
    const url = await instance()
    const subscribe = (body) => sendRequest(`POST ${url}/subscription`, body)
    expect(await subscribe({ topic_pattern: '(' })).toBe(400)
    expect(await subscribe({ topic_pattern: 't', topics: ['t'] })).toBe(40903)
    await subscribe({ topic_pattern: '(?i)T\\p{Digit}' })
    expect(await read(url)).toEqual(['t1'])
    expect(await sendRequest(`GET ${url}/subscription`)).toEqual({ topics: ['t1'] })
    expect(await subscribe({ topics: ['t1x'] })).toBe(40903)
    expect(await sendRequest(`POST ${url}/assignments`, { partitions: [T0] })).toBe(40903)
    await sendRequest(`DELETE ${url}/subscription`)
    await subscribe({ topics: ['t1x'] })
    expect(await read(url)).toEqual(['t1x'])
  })

  test('abandons a pattern with catastrophic backtracking', async () => {
    const { sendRequest, send, read, instance } = await start()
    await send('a'.repeat(40), 0, 1)
    const url = await instance()
    await sendRequest(`POST ${url}/subscription`, { topic_pattern: '(a|a)*b' })
    expect([await read(url), await read(url)]).toEqual([[], 40903])
  })

  test('seeks to an offset, a timestamp, the beginning or the current end', async () => {
    const { sendRequest, send, read, instance } = await start()
    for (const second of [1, 2, 3]) {
      const value = { type: 'JSON', data: second }
      const timestamp = `2001-01-01T00:00:0${second}Z`
      await sendRequest('POST ~/topics/t/records', { partition_id: 0, value, timestamp })
    }
    const url = await instance()
    const seek = (path, body) => sendRequest(`POST ${url}/positions${path}`, body)
    expect(await seek('', { offsets: [{ ...T0, offset: 2 }] })).toBe(40903)
    await sendRequest(`POST ${url}/assignments`, { partitions: [T0] })
    expect([await seek('', { offsets: [{ ...T0, offset: 2 }] }), await read(url)]).toEqual([
      204,
      [3],
    ])
    await seek('', { timestamps: [{ ...T0, timestamp: '2001-01-01T01:00:02+01:00' }] })
    expect(await read(url)).toEqual([2, 3])
    await seek('/beginning', { partitions: [T0] })
    expect([await read(url, '?max_bytes=1'), await read(url, '?max_bytes=1')]).toEqual([[1], [2]])
    await seek('/end', { partitions: [] })
    await send('t', 0, 4)
    expect(await read(url)).toEqual([4])
  })

  const at = (second) => ({ timestamps: [{ ...T0, timestamp: `2001-01-01T00:00:0${second}Z` }] })
  test.each([
    ['a timestamp', '', at(2), 1],
    ['a timestamp after the last record', '', at(9), 4],
    ['an offset', '', { offsets: [{ ...T0, offset: 3 }] }, 3],
    ['the beginning', '/beginning', { partitions: [T0] }, 0],
    ['the end', '/end', { partitions: [T0] }, 4],
  ])('a seek to %s is committed without a poll', async (_, path, body, expected) => {
    const { sendRequest, instance, committed } = await start()
    for (const second of [1, 2, 3, 4]) {
      const value = { type: 'JSON', data: second }
      const timestamp = `2001-01-01T00:00:0${second}Z`
      await sendRequest('POST ~/topics/t/records', { partition_id: 0, value, timestamp })
    }
    for (const ending of ['POST %/offsets', 'DELETE %/subscription', 'DELETE %']) {
      const url = await instance()
      await sendRequest(`POST ${url}/assignments`, { partitions: [T0] })
      await sendRequest(`POST ${url}/offsets`, { offsets: [{ ...T0, offset: 1 }] })
      expect(await sendRequest(`POST ${url}/positions${path}`, body)).toBe(204)
      await sendRequest(ending.replace('%', url))
      expect(await committed()).toBe(expected)
    }
  })

  test.each(['DELETE %/subscription', 'DELETE %'])(
    'an offset that is committed after a seek to the beginning outlasts %s',
    async (ending) => {
      const { sendRequest, send, instance, committed } = await start()
      await send('t', 0, 'a', 'b', 'c')
      const url = await instance()
      await sendRequest(`POST ${url}/assignments`, { partitions: [T0] })
      await sendRequest(`POST ${url}/positions/beginning`, { partitions: [T0] })
      await sendRequest(`POST ${url}/offsets`, { offsets: [{ ...T0, offset: 1 }] })
      await sendRequest(ending.replace('%', url))
      expect(await committed()).toBe(2)
    },
  )

  test('a commit without offsets stores a seek, even after a commit of another offset', async () => {
    const { sendRequest, send, instance, committed } = await start()
    await send('t', 0, 'a', 'b', 'c')
    const url = await instance()
    await sendRequest(`POST ${url}/assignments`, { partitions: [T0] })
    await sendRequest(`POST ${url}/positions/beginning`, { partitions: [T0] })
    await sendRequest(`POST ${url}/offsets`, { offsets: [{ ...T0, offset: 1 }] })
    await sendRequest(`POST ${url}/offsets`)
    expect(await committed()).toBe(0)
  })

  test('a poll follows a seek to the beginning, even after a commit of another offset', async () => {
    const { sendRequest, send, instance, read } = await start()
    await send('t', 0, 'a', 'b', 'c')
    const url = await instance()
    await sendRequest(`POST ${url}/assignments`, { partitions: [T0] })
    await sendRequest(`POST ${url}/positions/beginning`, { partitions: [T0] })
    await sendRequest(`POST ${url}/offsets`, { offsets: [{ ...T0, offset: 1 }] })
    expect(await read(url)).toEqual(['a', 'b', 'c'])
  })

  test.each(['POST %/offsets', 'DELETE %/subscription', 'DELETE %', 'GET %/records'])(
    'a seek succeeds while Kafka is unreachable, and %s looks up its offset',
    async (ending) => {
      const { sendRequest, send, committed, revokedPasswords } = await start()
      await send('t', 0, 'a')
      const user = { authorization: `Basic ${base64('ann:secret')}` }
      const { base_uri: url } = await sendRequest('POST /consumers/g', { format: 'json' }, user)
      const post = (path, body) => sendRequest(`POST ${url}/${path}`, body, user)
      await post('assignments', { partitions: [T0] })
      revokedPasswords.add('secret')
      expect(await post('positions/beginning', { partitions: [T0] })).toBe(204)
      revokedPasswords.clear()
      const response = await sendRequest(ending.replace('%', url), undefined, user)
      const isPoll = ending.startsWith('GET')
      expect(isPoll ? response[0].offset : await committed()).toBe(0)
    },
  )

  test('a seek to a future time skips earlier records until the next poll, even after a commit', async () => {
    const { sendRequest, read, instance, committed } = await start()
    const write = (second) => {
      const value = { type: 'JSON', data: second }
      const timestamp = `2001-01-01T00:00:0${second}Z`
      return sendRequest('POST ~/topics/t/records', { partition_id: 0, value, timestamp })
    }
    await write(1)
    const url = await instance()
    await sendRequest(`POST ${url}/assignments`, { partitions: [T0] })
    await sendRequest(`POST ${url}/positions`, at(5))
    await write(2)
    await sendRequest(`POST ${url}/offsets`)
    expect(await committed()).toBe(2)
    await write(3)
    await write(6)
    expect([await read(url), await read(url)]).toEqual([[6], []])
  })

  test('forgets a seek when its partition is no longer assigned', async () => {
    const { sendRequest, send, read, instance } = await start()
    await send('t', 0, 'a')
    const url = await instance({ 'auto.offset.reset': 'latest' })
    await sendRequest(`POST ${url}/assignments`, { partitions: [T0] })
    await sendRequest(`POST ${url}/positions/beginning`, { partitions: [T0] })
    await sendRequest(`POST ${url}/assignments`, { partitions: [{ ...T0, partition: 1 }] })
    await sendRequest(`POST ${url}/assignments`, { partitions: [T0] })
    expect(await read(url)).toEqual([])
  })

  test('seeks to the beginning of a topic that does not exist yet', async () => {
    const { sendRequest, send, read, instance } = await start()
    const url = await instance({ 'auto.offset.reset': 'latest' })
    await sendRequest(`POST ${url}/assignments`, { partitions: [T0] })
    expect(await sendRequest(`POST ${url}/positions/beginning`, { partitions: [T0] })).toBe(204)
    await send('t', 0, 'a')
    expect(await read(url, '?timeout=15000')).toEqual(['a'])
  })

  test.each(['latest', 'none'])(
    'a seek to the beginning outlasts a deletion of records before the poll, with the reset %s',
    async (reset) => {
      const { sendRequest, send, read, instance, client, play } = await start()
      const deleteBefore = (offset) => {
        const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset }] }]
        return play(client.send(DeleteRecords, { topics, timeoutMs: 1000 }))
      }
      await send('t', 0, 'a', 'b', 'c')
      const url = await instance({ 'auto.offset.reset': reset })
      await sendRequest(`POST ${url}/assignments`, { partitions: [T0] })
      await sendRequest(`POST ${url}/positions/beginning`, { partitions: [T0] })
      await deleteBefore(1)
      expect(await read(url)).toEqual(['b', 'c'])
      // An explicit offset that is out of range follows auto.offset.reset.
      await sendRequest(`POST ${url}/positions/beginning`, { partitions: [T0] })
      await sendRequest(`POST ${url}/positions`, { offsets: [{ ...T0, offset: 0 }] })
      expect(await read(url)).not.toEqual(['b', 'c'])
    },
  )

  test('a commit of offset -1 moves the group to offset 0', async () => {
    const { sendRequest, send, instance, committed } = await start()
    await send('t', 0, 'a')
    const url = await instance()
    const commit = (offset) => sendRequest(`POST ${url}/offsets`, { offsets: [{ ...T0, offset }] })
    expect([await commit(-2), await commit(-1), await committed()]).toEqual([400, [], 0])
  })

  test('a commit names the last processed record, or defaults to the current positions', async () => {
    const { sendRequest, send, read, instance, committed } = await start()
    await send('t', 0, 'a', 'b', 'c')
    const url = await instance({ 'auto.commit.enable': 'false' }, 't')
    await read(url)
    await sendRequest(`POST ${url}/offsets`, { offsets: [{ ...T0, offset: 0, metadata: 'm' }] })
    expect(
      await sendRequest(`GET ${url}/offsets`, { partitions: [T0, { ...T0, partition: 1 }] }),
    ).toEqual({
      offsets: [{ ...T0, offset: 1, metadata: 'm' }],
    })
    await sendRequest(`POST ${url}/offsets`)
    await send('t', 0, 'd')
    await read(url)
    await sendRequest(`DELETE ${url}`)
    expect(await committed()).toBe(3)
  })
})

describe('no record is skipped', () => {
  test('after a record that cannot be decoded, until the user skips it', async () => {
    const { sendRequest, whole, send, read, instance, committed } = await start()
    const records = ['1', 'no JSON', '3'].map((text) => ({ value: base64(text) }))
    await sendRequest('POST /topics/t/partitions/0', { records })
    const url = await instance({}, 't')
    expect(await read(url)).toEqual([1])
    expect((await whole(`GET ${url}/records`)).body).toEqual({
      error_code: 40801,
      message: expect.stringContaining('offset 1 of t-0'),
    })
    await sendRequest(`POST ${url}/offsets`)
    expect(await committed()).toBe(1)
    await sendRequest(`POST ${url}/positions`, { offsets: [{ ...T0, offset: 2 }] })
    await send('t', 0, 4)
    expect(await read(url)).toEqual([3, 4])
  })

  test('when one partition is blocked and another always has records', async () => {
    const { sendRequest, send, read, instance, pass } = await start()
    const records = ['0', 'no JSON', '-1'].map((text) => ({ value: base64(text) }))
    await sendRequest('POST /topics/t/partitions/0', { records })
    const url = await instance({}, 't')
    const results = []
    for (let value = 1; value <= 8; value++) {
      await send('t', 1, value)
      await pass(1000)
      results.push(await read(url))
    }
    expect(results[1]).toBe(40801)
    await sendRequest(`POST ${url}/positions`, { offsets: [{ ...T0, offset: 2 }] })
    const delivered = results.filter((result) => result !== 40801).flat()
    expect(delivered).toEqual(expect.arrayContaining([0, 1, 2, 3, 4]))
    delivered.push(...(await read(url)), ...(await read(url)))
    expect(delivered.toSorted((a, b) => a - b)).toEqual([-1, 0, 1, 2, 3, 4, 5, 6, 7, 8])
  })

  test.each([50001, 401, 40301, 429])('while the registry fails with %i', async (code) => {
    const { sendRequest, whole, read, instance, failRegistry, bench, pass } = await start()
    await requesterOf(bench, 8081).register('t-value', { schema: '"int"' })
    const records = ['\0\0\0\0\x01\x02', '\0\0\0\0\x09\x02'].map((text) => ({
      value: base64(text),
    }))
    await sendRequest('POST /topics/t/partitions/0', { records })
    const url = await instance({ format: 'avro' }, 't')
    const failure = async () => (await whole(`GET ${url}/records`)).body
    failRegistry(new RestError(code, 'Not now'))
    const { error_code: errorCode, message } = await failure()
    expect([errorCode, message]).toEqual([40801, expect.stringMatching(/Not now.*fetch again/)])
    expect(message).not.toContain('skip')
    failRegistry()
    await pass(5000)
    expect(await read(url)).toEqual([1])
    expect((await failure()).message).toContain('To skip the record, set the position to offset 2')
  })

  test('when the caller has disconnected', async () => {
    const { whole, send, read, instance } = await start()
    const url = await instance({}, 't')
    const impatient = whole(`GET ${url}/records?timeout=30000`, undefined, {}, 2000)
    await expect(impatient).rejects.toThrow('no response within 2000 ms')
    await send('t', 0, 'a')
    expect(await read(url)).toEqual(['a'])
  })
})

test('a consumer that closes its connection while it waits loses no records', async () => {
  const { bench, instance, sendRequest, send, play, pass, port } = await proxied()
  await send('t', 0, 1)
  const url = await instance({}, 't')
  expect(await sendRequest(`GET ${url}/records?timeout=10000`)).toMatchObject([{ value: 1 }])
  const halfClose = halfCloser(port)
  let text = ''
  const events = {
    bytes: (chunk) => void (text += chunk),
    drained: () => undefined,
    closed: () => undefined,
  }
  const socket = (await play(
    new Promise<Socket | Error>((done) => bench.network.connect(PROXY, events, done)),
  )) as Socket
  socket.send([Buffer.from(`GET ${url}/records?timeout=10000 HTTP/1.1\r\nhost: localhost\r\n\r\n`)])
  await pass(100)
  // The proxy cannot distinguish a half-closed connection from a client that has exited.
  halfClose()
  await send('t', 0, 2)
  await pass(1000)
  expect(text).toMatch(/^HTTP\/1.1 400 .*closed its side of the connection/s)
  expect(await sendRequest(`GET ${url}/records?timeout=10000`)).toMatchObject([{ value: 2 }])
})

test("returns Protobuf records in Confluent's JSON form, which can be produced again", async () => {
  const { instance, sendRequest, stored } = await proxied()
  const schema = `syntax = "proto3"; import "google/protobuf/timestamp.proto";
    message A {
      string first_name = 1; int64 n = 2; repeated uint64 big_ids = 3; map<int64, sint64> by_id = 4;
      bytes raw = 5; Kind kind = 6; google.protobuf.Timestamp made_at = 7; int32 unset = 8;
      string other = 9 [json_name = "alias"]; optional int32 absent = 10; double ratio = 11;
      enum Kind { NONE = 0; SOME = 1; }
    }`
  const same = { raw: 'AQI=', kind: 'SOME', ratio: 'NaN' }
  const time = '2030-01-31T12:00:00Z'
  const produce = (value) =>
    sendRequest(
      'POST /topics/t',
      { value_schema: schema, records: [{ value }] },
      { 'content-type': typeOf('protobuf') },
    )
  const ids = ['18446744073709551615']
  await produce({
    ...same,
    first_name: 't',
    n: 5,
    big_ids: ids,
    by_id: { 1: -2 },
    made_at: time,
    other: 'o',
  })
  const url = await instance({ format: 'protobuf' }, 't')
  const [{ value }] = await sendRequest(`GET ${url}/records?timeout=10000`)
  expect(value).toEqual({
    ...same,
    firstName: 't',
    n: '5',
    bigIds: ids,
    byId: { 1: '-2' },
    madeAt: time,
    unset: 0,
    alias: 'o',
  })
  await produce(value)
  const [first, second] = await stored('t')
  expect(second.value).toEqual(first.value)
})

test.each([
  [undefined, ['commit']],
  ['read_uncommitted', ['abort', 'commit']],
] as const)('with the isolation level %s, reads %j', async (isolationLevel, expected) => {
  const { instance, sendRequest, client, play, send } = await proxied({ isolationLevel })
  await send('t', 0, 'first')
  const producer = await play(TransactionalProducer.open({ client, transactionalId: 'x' }))
  for (const end of ['abort', 'commit'] as const) {
    const record = {
      key: null,
      value: Buffer.from(`"${end}"`),
      partition: 0,
      timestamp: client.clock.now(),
    }
    await play(new Promise((resolve) => producer.send('t', record, resolve)))
    await play(producer[end]())
  }
  const url = await instance({}, 't')
  const values: string[] = []
  while (!values.includes('commit')) {
    const records = await sendRequest(`GET ${url}/records?timeout=10000`)
    values.push(...records.map(({ value }) => value))
  }
  expect(values).toEqual(['first', ...expected])
})

test.each([
  [{}, ['old', 'new'], undefined],
  [{ 'auto.offset.reset': 'latest', 'auto.commit.enable': 'true' }, ['new'], 2],
])("the proxy's consumer settings apply unless a request has %j", async (own, values, offset) => {
  const consumerDefaults = { reset: 'earliest', autoCommit: false } as const
  const { instance, sendRequest, send, client, play } = await proxied({ consumerDefaults })
  await send('t', 0, 'old')
  const url = await instance({ 'auto.offset.reset': undefined, ...own }, 't')
  const records = await sendRequest(`GET ${url}/records?timeout=10000`)
  await send('t', 0, 'new')
  records.push(...(await sendRequest(`GET ${url}/records?timeout=10000`)))
  expect(records.map(({ value }) => value)).toEqual(values)
  await sendRequest(`DELETE ${url}`)
  expect((await play(committedOffsets(client, 'g'))).get('t')?.get(0)).toBe(offset)
})

test("decodes with the schema that the ID has in the context of the topic's subject", async () => {
  const { bench, sendRequest, instance } = await proxied()
  const { register } = requesterOf(bench, 8081)
  for (const [subject, name] of [
    ['people-value', 'age'],
    [':.eu:orders-value', 'euros'],
  ]) {
    const fields = [{ name, type: 'long' }]
    await register(subject, { schema: JSON.stringify({ type: 'record', name: 'R', fields }) })
  }
  const records = [{ value: Buffer.from('00000000013c', 'hex').toString('base64') }]
  await sendRequest('POST /topics/orders', { records }, { 'content-type': typeOf('binary') })
  const url = await instance({ format: 'avro' }, 'orders')
  const read = await sendRequest(`GET ${url}/records?timeout=5000`, undefined, {
    accept: typeOf('avro'),
  })
  expect(read).toMatchObject([{ value: { euros: 30 } }])
})
