import { request } from 'node:http'
import { describe, expect, test } from 'vitest'
import { RegistryClient } from '../../../src/addons/registry/serde/index.ts'
import { Budget, MAX_PENDING_BYTES } from '../../../src/addons/rest-proxy/sender.ts'
import { ObjectSplitter } from '../../../src/addons/rest-proxy/v3/object-splitter.ts'
import { SocketStream } from '../../../src/net/rest/socket-stream.ts'
import { base64, PROXY, proxied } from './harness.ts'

const AUTHORIZER = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS',
]
const text = (data) => ({ value: { type: 'STRING', data } })
const lines = (...records) => records.map((record) => JSON.stringify(record)).join('\n')

describe('resources', () => {
  test('every link leads to a resource whose metadata.self is that link', async () => {
    const { sendRequest, send, instance } = await proxied({ set: AUTHORIZER })
    await send('t', 0, 'a')
    const url = await instance({ name: 'a b' }, 't')
    await sendRequest(`GET ${url}/records`)
    await sendRequest(`POST ${url}/offsets`)
    await sendRequest('PUT ~/broker-configs/log.retention.ms', { value: 5000 })
    const [kinds, seen] = [new Set(), new Set()]
    const visit = async (link) => {
      if (seen.has(link) || /\d\/reassignment$|__consumer/.test(link)) return
      seen.add(link)
      const found = await sendRequest(`GET ${link}`)
      expect([link, found.metadata?.self]).toEqual([link, link])
      kinds.add(found.kind.replace('Kafka', ''))
      const links = Object.values(found).map((value) => (value as { related })?.related)
      for (const next of [...links, found.data?.at(-1)?.metadata.self]) if (next) await visit(next)
    }
    await visit('http://localhost:8082/v3/clusters')
    const listed = ['Cluster', 'Broker', 'BrokerConfig', 'ClusterConfig', 'Topic', 'TopicConfig']
    listed.push('Partition', 'Replica', 'ConsumerGroup', 'Consumer', 'ConsumerAssignment')
    const others = ['AclList', 'ReassignmentList', 'ConsumerGroupLagSummary', 'ConsumerLag']
    expect(kinds).toEqual(new Set([...listed.flatMap((one) => [one, `${one}List`]), ...others]))
  })

  test('returns 404 for resources that do not exist', async () => {
    const { sendRequest, send } = await proxied()
    await send('t', 0, 'a')
    const paths = ['brokers/7', 'brokers/x/configs', 'topics/t/partitions/2', 'topics/t/configs/x']
    paths.push('topics/t/partitions/0/replicas/7', 'topics/t/partitions/0/reassignment')
    paths.push('consumer-groups/g', 'consumer-groups/g/lags')
    for (const path of paths)
      expect([path, await sendRequest(`GET ~/${path}`)]).toEqual([path, 404])
    expect(await sendRequest('GET /v3/clusters/other/topics')).toBe(404)
    expect([
      await sendRequest('GET ~/topics/u'),
      await sendRequest('GET ~/topics/u/configs'),
    ]).toEqual([40403, 40403])
  })

  test('validates, creates, expands, configures and deletes a topic', async () => {
    const { sendRequest, whole, bench } = await proxied()
    const configs = [{ name: 'cleanup.policy', value: 'compact' }]
    const wish = { topic_name: 't', partitions_count: 3, configs }
    expect((await whole('POST ~/topics', { ...wish, validate_only: true })).status).toBe(200)
    expect(await whole('POST ~/topics', wish)).toMatchObject({
      status: 201,
      type: 'application/json',
      body: {
        metadata: { resource_name: `crn:///kafka=${bench.broker().clusterId}/topic=t` },
        partitions_count: 3,
        replication_factor: 1,
      },
    })
    expect(await sendRequest('POST ~/topics', wish)).toBe(40002)
    expect(await sendRequest('POST ~/topics', { topic_name: 'a b' })).toBe(422)
    const placed = { topic_name: 'u', replicas_assignments: { 0: [1] } }
    expect((await sendRequest('POST ~/topics', placed)).partitions_count).toBe(1)
    const nine = { partitions_count: 9 }
    expect(await sendRequest('PATCH ~/topics/u', { ...nine, replication_factor: 3 })).toBe(400)
    expect(await sendRequest('PATCH ~/topics/u', { ...nine, validate_only: true })).toMatchObject({
      partitions_count: 1,
    })
    expect((await sendRequest('PATCH ~/topics/t', { partitions_count: 4 })).partitions_count).toBe(
      4,
    )
    expect(await sendRequest('PATCH ~/topics/t', { partitions_count: 2 })).toBe(40002)
    const permissions = await sendRequest('GET ~/topics/t?include_authorized_operations=true')
    expect(permissions.authorized_operations).toContain('WRITE')
    const setting = (name) => sendRequest(`GET ~/topics/t/configs/${name}`)
    const data = [
      { name: 'cleanup.policy', operation: 'DELETE' },
      { name: 'retention.ms', value: 1000 },
    ]
    await sendRequest('POST ~/topics/t/configs:alter', { data, validate_only: true })
    expect(await setting('cleanup.policy')).toMatchObject({ source: 'DYNAMIC_TOPIC_CONFIG' })
    expect(await sendRequest('POST ~/topics/t/configs:alter', { data })).toBe(204)
    expect(await setting('cleanup.policy')).toMatchObject({ value: 'delete', is_default: true })
    expect(await setting('retention.ms')).toMatchObject({ value: '1000', topic_name: 't' })
    expect(await sendRequest('PUT ~/topics/t/configs/retention.ms', { value: 'long' })).toBe(40002)
    const all = (await sendRequest('GET ~/topics/-/configs')).data
    expect(new Set(all.map((one) => one.topic_name))).toEqual(new Set(['t', 'u']))
    expect([
      await sendRequest('DELETE ~/topics/t'),
      await sendRequest('DELETE ~/topics/t'),
    ]).toEqual([204, 40403])
  })

  test('creates and finds ACLs, and deletes them only with a complete filter', async () => {
    const { sendRequest, whole } = await proxied({ set: AUTHORIZER })
    const acl = {
      resource_type: 'TOPIC',
      resource_name: 'orders-',
      pattern_type: 'PREFIXED',
      principal: 'User:alice',
      host: '*',
      operation: 'READ',
      permission: 'ALLOW',
    }
    expect(await sendRequest('POST ~/acls', acl)).toBe(201)
    expect(
      await sendRequest('POST ~/acls:batch', { data: [{ ...acl, principal: 'User:bob' }] }),
    ).toBe(204)
    expect(await sendRequest('POST ~/acls', { ...acl, operation: 'ANY' })).toBe(400)
    const found = (await sendRequest('GET ~/acls?pattern_type=match&resource_name=orders-1')).data
    expect(found).toMatchObject([acl, { principal: 'User:bob' }])
    expect((await whole('DELETE ~/acls?principal=User:bob')).status).toBe(400)
    const misspelled = found[0].metadata.self.replace('resource_name', 'resourceName')
    expect((await whole(`DELETE ${misspelled}`)).status).toBe(400)
    expect((await sendRequest(`DELETE ${found[0].metadata.self}`)).data).toMatchObject([acl])
    expect((await sendRequest('GET ~/acls')).data).toHaveLength(1)
  })

  test('lists lags, largest first, also for a group without members', async () => {
    const { sendRequest, send, instance } = await proxied()
    await send('t', 0, 1, 2)
    await send('t', 1, 1, 2, 3, 4)
    const url = await instance({ name: 'a', 'auto.commit.enable': false }, 't')
    await sendRequest(`GET ${url}/records`)
    const offsets = [0, 1].map((partition) => ({ topic: 't', partition, offset: 0 }))
    await sendRequest(`POST ${url}/offsets`, { offsets })
    expect((await sendRequest('GET ~/consumer-groups')).data).toMatchObject([
      { state: 'STABLE', type: 'CLASSIC', partition_assignor: 'range', is_simple: false },
    ])
    expect((await sendRequest('GET ~/consumer-groups/g/lags')).data).toMatchObject([
      { partition_id: 1, current_offset: 1, log_end_offset: 4, lag: 3, client_id: 'a' },
      { partition_id: 0, lag: 1 },
    ])
    await sendRequest(`DELETE ${url}`)
    expect(await sendRequest('GET ~/consumer-groups/g/lag-summary')).toMatchObject({
      max_lag: 3,
      total_lag: 4,
      max_lag_partition_id: 1,
      max_lag_consumer_id: '',
    })
  })
})

describe('records', () => {
  test('produces a single record with all optional fields', async () => {
    const { sendRequest, stored, bench } = await proxied()
    const record = {
      partition_id: 1,
      headers: [{ name: 'a', value: base64('x') }, { name: 'a' }],
      key: { type: 'BINARY', data: base64('key') },
      value: { type: 'JSON', data: { a: 1 } },
      timestamp: '2001-09-09T01:46:40Z',
    }
    expect(await sendRequest('POST ~/topics/t/records', record)).toEqual({
      error_code: 200,
      cluster_id: bench.broker().clusterId,
      topic_name: 't',
      partition_id: 1,
      offset: 0,
      timestamp: record.timestamp,
      key: { type: 'BINARY', size: 3 },
      value: { type: 'JSON', size: 7 },
    })
    const [{ key, value, headers, timestamp }] = await stored('t')
    expect([key, value, ...headers.map((one) => one.value)].join()).toBe('key,{"a":1},x,')
    expect(timestamp).toBe(1e12)
    expect(await sendRequest('POST ~/topics/t/records', ' ')).toBe(422)
  })

  test('responds to each record of a stream in order, and invalid JSON ends the stream', async () => {
    const { whole, stored } = await proxied({ set: ['num.partitions=1'] })
    const post = async (body) =>
      (await whole('POST ~/topics/t/records', body)).all.map((one) => one.offset ?? one.error_code)
    const mixed = lines(text('}"{\\'), text(1), { partition: 0 }, { partition_id: 5 }, text('b'))
    expect(await post(mixed)).toEqual([0, 400, 400, 40403, 1])
    expect(await post(`${lines(text('c'))},${lines(text('d'))}`)).toEqual([2, 400])
    expect(await post(`${lines(text('e'))} {"value"`)).toEqual([3, 400])
    expect((await stored('t')).map(({ value }) => `${value}`)).toEqual(['}"{\\', 'b', 'c', 'e'])
  })

  test('responds while a stream is still open, even after a long pause', async () => {
    const { bench, cluster, play } = await proxied({ set: ['num.partitions=1'] })
    const stream = new SocketStream()
    await play(
      new Promise((resolve) =>
        bench.network.connect(PROXY, stream.events, (socket) => {
          resolve(stream.connected(socket as never))
        }),
      ),
    )
    const path = `${cluster}/topics/t/records`
    const sent = request({ ...PROXY, method: 'POST', path, createConnection: () => stream })
    let heard
    sent.on('response', (response) => response.on('data', (line) => heard(JSON.parse(line))))
    for (const offset of [0, 1]) {
      sent.write(lines(text('a')))
      expect(await play(new Promise((resolve) => (heard = resolve)))).toMatchObject({ offset })
      bench.advance(310_000)
    }
    sent.destroy()
  })

  test('selects a schema by text, id, version, or as the latest of a subject', async () => {
    const { whole } = await proxied()
    const schema = '{"type":"record","name":"a.Order","fields":[{"name":"id","type":"int"}]}'
    const values = [
      { type: 'AVRO', schema },
      { schema_id: 1 },
      { schema_version: 1 },
      {},
      { type: 'AVRO', schema, subject_name_strategy: 'TOPIC_RECORD_NAME' },
      { subject: 'none' },
      { schema_id: 1, subject: 'none' },
      { subject_name_strategy: 'RECORD_NAME' },
      { schema_id: 1, schema_version: 1 },
      { schema },
      { type: 'JSON', schema_id: 1 },
    ]
    const records = values.map((value) => ({ value: { ...value, data: { id: 1 } } }))
    const { all } = await whole('POST ~/topics/t/records', lines(...records))
    const shown = { type: 'AVRO', subject: 't-value', schema_id: 1, schema_version: 1, size: 6 }
    const responses = all.map((one) => one.value ?? one.error_code)
    expect(responses.slice(0, 5)).toEqual([
      shown,
      shown,
      shown,
      shown,
      { ...shown, subject: 't-a.Order' },
    ])
    expect(responses.slice(5)).toEqual([422, 422, 400, 400, 400, 400])
  })

  test("resolves schema IDs and references in the subject's context", async () => {
    const { bench, play, whole } = await proxied()
    const { network, clock } = bench
    const registry = new RegistryClient({ url: 'http://localhost:8081', network, clock })
    const avro = (schema) => ({ type: 'AVRO' as const, text: JSON.stringify(schema) })
    const item = (type) => avro({ type: 'record', name: 'Item', fields: [{ name: 'id', type }] })
    // Both contexts have the subject `item` and the ID 1, with different schemas.
    await play(registry.register('item', item('double')))
    await play(registry.register(':.eu:item', item('int')))
    const references = [{ name: 'Item', subject: 'item', version: 1 }]
    const items = { ...avro({ type: 'array', items: 'Item' }), references }
    await play(registry.register(':.eu:items', items))
    const values = [
      { subject: 'item', schema_id: 1, data: { id: 1 } },
      { subject: ':.eu:item', data: { id: 1 } },
      { subject: ':.eu:item', schema_id: 1, data: { id: 1 } },
      { subject: ':.eu:item', type: 'AVRO', schema: item('int').text, data: { id: 1 } },
      { subject: ':.eu:items', data: [{ id: 1 }] },
      { subject: ':.eu:items', schema_id: 2, data: [{ id: 1 }] },
    ]
    const { all } = await whole(
      'POST ~/topics/t/records',
      lines(...values.map((value) => ({ value }))),
    )
    // The prefix takes 5 bytes, a double 8, this int 1, and the array 2 more.
    expect(all.map((one) => one.value?.size ?? one.message)).toEqual([13, 6, 6, 6, 8, 8])
  })

  test('a batch reports its successes and failures', async () => {
    const { sendRequest, whole } = await proxied()
    const entries = ['a', 1].map((data, id) => ({ id: `${id}`, ...text(data) }))
    expect(await whole('POST ~/topics/t/records:batch', { entries })).toMatchObject({
      status: 207,
      body: { successes: [{ id: '0', offset: 0 }], failures: [{ id: '1', error_code: 400 }] },
    })
    const twice = { entries: [entries[0], entries[0]] }
    expect(await sendRequest('POST ~/topics/t/records:batch', twice)).toBe(422)
  })

  test('splits a stream into JSON objects at any chunk boundary', () => {
    const objects = ['{"a":"\\\\"}', '{"ä":{"b":"}\\"{"}}', '{}']
    const bytes = Buffer.from(objects.join('\r\n '))
    for (let size = 1; size < bytes.length; size++) {
      const [splitter, found] = [new ObjectSplitter(), []]
      for (let at = 0; at < bytes.length; at += size) {
        found.push(...splitter.take(bytes.subarray(at, at + size)))
      }
      expect([found.map(String), splitter.heldBytes]).toEqual([objects, 0])
    }
  })

  test('limits the bytes that are waiting for Kafka', () => {
    const budget = new Budget()
    budget.take(MAX_PENDING_BYTES)
    expect(() => budget.take(1)).toThrow('Too many')
    budget.give(1)
    budget.take(1)
  })
})
