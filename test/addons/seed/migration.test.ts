// A seed is applied like a migration: it adds what it can, deletes nothing, and reports the rest.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { changeLines } from '../../../src/addons/seed/report.ts'
import { describeTopicConfigs } from '../../../src/client/admin/configs.ts'
import { createTopics } from '../../../src/client/admin/topics.ts'
import { produce } from '../../../src/client/index.ts'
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

test('after any history, a topic matches its seed or is named, and has lost no record', async () => {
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
      expect(applied.differences.length === 0, JSON.stringify({ steps, step, after })).toBe(matches)
    }
  }
})
