// A seed is applied like a migration: it adds what it can, deletes nothing, and reports the rest.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { changeLines } from '../../../src/addons/seed/report.ts'
import { describeTopicConfigs } from '../../../src/client/admin/configs.ts'
import { committedOffsets } from '../../../src/client/admin/group-offsets.ts'
import { TopicRequests } from '../../../src/client/admin/topic-requests.ts'
import { createTopics, increasePartitions } from '../../../src/client/admin/topics.ts'
import { produce } from '../../../src/client/index.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { avro, lines, load, startTarget, text } from './harness.ts'

const create = (client, name, numPartitions) =>
  createTopics(client, [{ name, numPartitions, replicationFactor: 1, configs: [] }])
const writeOwn = (client, name) =>
  produce(client, name, [{ key: Buffer.from('own'), value: Buffer.from('own') }], {})

test('gives a topic that never had a record its partitions, settings and records', async () => {
  const target = await startTarget()
  await create(target.client, 'orders', 1)
  const records = Array.from({ length: 30 }, (_, i) => ({ key: `${i}`, partition: i % 3 }))
  const seed = await load({
    'seed.yaml': `topics:
      orders:
        partitions: 3
        config: {cleanup.policy: compact, message.timestamp.type: LogAppendTime}
        records: r.jsonl`,
    'r.jsonl': lines(records.map((record) => ({ ...record, value: 'v', timestamp: 1e12 }))),
  })
  expect(changeLines(await target.apply(seed))).toEqual([
    'Added 2 partitions to topic orders',
    'Set cleanup.policy=compact, message.timestamp.type=LogAppendTime for topic orders',
    'Wrote 30 records to topic orders',
  ])
  expect((await target.records('orders')).map((each) => each.timestamp)).toEqual(
    Array(30).fill(1e12),
  )
  expect(changeLines(await target.apply(seed))).toEqual([])
  expect(target.warnings).toEqual([])
})

test('names all remaining differences in one warning, with the way back', async () => {
  const target = await startTarget()
  await create(target.client, 'wide', 3)
  await writeOwn(target.client, 'used')
  const seed = await load({ 'seed.yaml': 'topics: {wide: 2, used: {records: [{value: a}]}}' })
  await target.apply(seed, { resetCommand: 'samsa reset' })
  expect(target.warnings).toEqual([
    'Topic wide differs from the seed: it has 3 partitions instead of 2.\n' +
      "  Topic used differs from the seed: it had other records, so the seed's were not written.\n" +
      '  To delete all data and load the seed again, run: samsa reset',
  ])
})

test('advises no deletion to a reload that a client got ahead of', async () => {
  const target = await startTarget()
  await writeOwn(target.client, 'used')
  const seed = await load({ 'seed.yaml': 'topics: {used: {records: [{value: a}]}}' })
  await target.apply(seed, { resetCommand: 'samsa reset', isReload: true })
  expect(target.warnings).toEqual([expect.stringMatching(/were not written\.$/)])
})

const offsetsOf = async ({ client }, group) =>
  Object.fromEntries((await committedOffsets(client, group)).get('orders') ?? [])
const withGroups = (values, groups = true) =>
  load({
    'seed.yaml': JSON.stringify({
      topics: { orders: { records: values.map((value) => ({ value })) } },
      groups: groups
        ? { latest: { offsets: { orders: 'latest' } }, first: { offsets: { orders: { 0: 1 } } } }
        : {},
    }),
  })

sampledTest(3).each([
  ["the seed's own", ['a', 'b'], { 0: 2 }, { 0: 1 }],
  ["a client's", [], { 0: 0 }, { 0: 0 }],
  ["an earlier seed's", ['c'], {}, {}],
])('offsets that count seed records skip no others, after %s', async (_, values, latest, first) => {
  const target = await startTarget()
  await target.apply(await withGroups(values, false))
  for (let i = 0; i < 3; i++) await writeOwn(target.client, 'orders')
  await target.apply(await withGroups(['a', 'b']))
  expect([await offsetsOf(target, 'latest'), await offsetsOf(target, 'first')]).toEqual([
    latest,
    first,
  ])
})

test('advises a change that keeps the records, after which no difference is left', async () => {
  const target = await startTarget()
  const seedWith = (number) =>
    load({
      'seed.yaml': `topics:
        audit: {config: {retention.ms: ${number}000000}, records: [{value: a}]}
        own: ${number}`,
    })
  await target.apply(await seedWith(1))
  await writeOwn(target.client, 'own')
  await target.apply(await seedWith(2), { resetCommand: 'samsa reset' })
  expect(target.warnings[0].split('\n').slice(2)).toEqual([
    expect.stringContaining("run 'samsa topics alter audit --config retention.ms=2000000"),
    expect.stringContaining("run 'samsa topics alter own --partitions 2"),
  ])
  const requests = new TopicRequests(target.client)
  await requests.alterConfigs('audit', [{ name: 'retention.ms', value: '2000000' }])
  await increasePartitions(target.client, ['own'], 2)
  expect((await target.apply(await seedWith(2))).differences).toEqual([])
})

test('does not blame record files for a new schema of generated records', async () => {
  const target = await startTarget({ schemaRegistry: true })
  for (const more of [[], [{ name: 'note', type: 'string', default: '' }]]) {
    const manifest = 'topics: {t: {records: {generate: 3}}}\nschemas: {t-value: t.avsc}'
    await target.apply(await load({ 'seed.yaml': manifest, 't.avsc': avro('T', [ID, ...more]) }))
  }
  expect(target.warnings).toEqual([expect.stringContaining('generated from another schema')])
})

test.each([
  ['the registry can judge it', ''],
  ['the seed also changes the level', ', compatibility: BACKWARD_TRANSITIVE'],
])("a new schema follows the registry's compatibility policy if %s", async (_, more) => {
  const target = await startTarget({ schemaRegistry: true })
  const seedWith = (properties, options = '') =>
    load({
      'seed.yaml': `schemas: {t-value: {file: t.json${options}}}`,
      't.json': JSON.stringify({ type: 'object', properties }),
    })
  await target.apply(await seedWith({ id: { type: 'integer' } }))
  const grown = await seedWith({ id: { type: 'integer' }, note: { type: 'string' } }, more)
  await expect(target.apply(grown)).rejects.toThrow(/is not BACKWARD\w* compatible/)
  const response = await fetch(`${target.started.registry.url}/config`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json', connection: 'close' },
    body: '{"compatibilityPolicy":"LENIENT"}',
  })
  expect(response.status).toBe(200)
  expect(changeLines(await target.apply(grown))).toContain('Registered version 2 of t-value')
})

const ID = { name: 'id', type: 'int' }
const withSchema = (fields, more = '') =>
  load({
    'seed.yaml': `topics: {t: 1}\nschemas: {a: a.avsc, t-value: {file: t.avsc${more}}}`,
    'a.avsc': avro('A', [{ name: `f${fields.length}`, type: 'int', default: 0 }]),
    't.avsc': avro('T', fields),
  })

test('reports a new version of a schema, and rejects an incompatible one before any change', async () => {
  const target = await startTarget({ schemaRegistry: true })
  await target.apply(await withSchema([ID]))
  const breaking = [ID, { name: 'note', type: 'string' }]
  for (const isDryRun of [true, false]) {
    await expect(target.apply(await withSchema(breaking), { isDryRun })).rejects.toThrow(
      /subject t-value: its new schema is not BACKWARD compatible.*note/,
    )
  }
  const relaxed = await withSchema(breaking, ', compatibility: NONE')
  for (const isDryRun of [true, false]) {
    expect(changeLines(await target.apply(relaxed, { isDryRun }))).toEqual([
      'Set the compatibility of t-value to NONE',
      'Registered version 2 of a',
      'Registered version 2 of t-value',
    ])
  }
  expect(target.warnings).toEqual([])
  await target.apply(await withSchema([ID]))
  expect(target.warnings).toEqual([expect.stringContaining('latest version of t-value is 2')])
})

const declaration = fc.record({
  partitions: fc.integer({ min: 1, max: 3 }),
  policy: fc.constantFrom('delete', 'compact'),
  values: fc.constantFrom([], ['a'], ['a', 'b', 'c']),
  hasGroup: fc.boolean(),
})
const history = fc.array(fc.oneof(declaration, declaration, fc.constant('write')), {
  minLength: 2,
  maxLength: 6,
})

fullTest(
  'after any history, a topic matches its seed or is named, and has lost no record',
  async () => {
    const target = await startTarget()
    for (const [index, steps] of (await fc.sample(history)).entries()) {
      const name = `t${index}`
      const stored = async () => (await target.records(name)).map(({ value }) => text(value))
      let before = []
      for (const step of steps) {
        if (step === 'write') {
          target.client.invalidateTopic(name)
          await writeOwn(target.client, name)
          before = await stored()
          continue
        }
        const { partitions, policy, values, hasGroup } = step
        const records = values.map((value) => ({ key: value, value }))
        const manifest = {
          topics: { [name]: { partitions, config: { 'cleanup.policy': policy }, records } },
          groups: hasGroup ? { g: { offsets: { [name]: 'earliest' } } } : {},
        }
        const seed = await load({ 'seed.yaml': JSON.stringify(manifest) })
        const planned = await target.apply(seed, { isDryRun: true })
        const applied = await target.apply(seed)
        expect(applied).toEqual(planned)
        expect(await target.apply(seed)).toMatchObject({
          changes: [],
          differences: applied.differences,
        })
        const after = await stored()
        expect(after).toEqual(expect.arrayContaining(before))
        before = after
        const [{ configs }] = await describeTopicConfigs(target.client, [name], ['cleanup.policy'])
        const matches =
          (await target.client.topic(name)).partitions.length === partitions &&
          configs[0].value === policy &&
          after
            .filter((value) => value !== 'own')
            .toSorted()
            .join() === values.join()
        expect(applied.differences.length === 0, JSON.stringify({ steps, step, after })).toBe(
          matches,
        )
      }
    }
  },
)
