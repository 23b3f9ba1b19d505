// A seed with outlines has the same effect on a cluster that has its records as the complete seed.
import { expect, test } from 'vitest'
import { SeedInputs } from '../../../src/addons/seed/inputs.ts'
import { loadSeed } from '../../../src/addons/seed/load.ts'
import { loadOutlined, outlineIn, unwrittenTopics } from '../../../src/addons/seed/outline.ts'
import { committedOffsets } from '../../../src/client/admin/group-offsets.ts'
import { deleteGroup } from '../../../src/client/admin/groups.ts'
import { createTopics, deleteTopics, increasePartitions } from '../../../src/client/admin/topics.ts'
import { produce } from '../../../src/client/index.ts'
import { sampledTest } from '../../support/full-test.ts'
import { AVRO_FILES } from './avro-files.ts'
import { avro, lines, loadOptions, startTarget } from './harness.ts'

const records = Array.from({ length: 9 }, (_, i) => ({ key: { id: i }, value: { id: i } }))
const FILES: Record<string, string> = {
  'seed.yaml': `
    topics:
      keyed: {partitions: 3, records: r.jsonl}
      generated: {partitions: 2, records: {generate: 5, keyField: id, keysFrom: {id: keyed}}}
      moved:
        partitions: 2
        source: {partitions: 1}
        records: [{key: a, value: a, partition: 0}, {key: d, value: d, partition: 0}]
      taken: {partitions: 2, records: [{value: a}]}
      bare: 1
    schemas: {keyed-key: id.avsc, keyed-value: id.avsc, generated-value: id.avsc}
    groups:
      g: {offsets: {keyed: latest, generated: latest, moved: {0: 1}, taken: latest, bare: earliest}}`,
  'r.jsonl': lines(records),
  'id.avsc': avro('Id', [{ name: 'id', type: 'int' }]),
}

async function seeded() {
  const target = await startTarget({ schemaRegistry: true })
  const { client } = target
  await createTopics(client, [
    { name: 'taken', numPartitions: 1, replicationFactor: 1, configs: [] },
  ])
  await produce(client, 'taken', [{ key: null, value: Buffer.from('own') }], {})
  const inputs = new SeedInputs()
  const seed = await loadSeed({ ...loadOptions(FILES), inputs })
  await target.apply(seed)
  const outline = JSON.parse(JSON.stringify(await outlineIn(client, seed, inputs.summary())))
  return { ...target, seed, outline }
}

test('it reports the same differences and sets the same offsets', async () => {
  const { client, apply, seed, outline } = await seeded()
  const outlined = await loadOutlined(loadOptions(FILES), outline)
  expect(outlined.topics.filter(({ data }) => data !== undefined)).toEqual([])
  expect(await unwrittenTopics(client, outline)).toEqual([])
  const effectOf = async (applied) => {
    await deleteGroup(client, 'g')
    const { changes, ...result } = await apply(applied)
    return { result, changes: new Set(changes), offsets: await committedOffsets(client, 'g') }
  }
  const complete = await effectOf(seed)
  expect(complete.result.differences).toEqual([expect.stringContaining('Topic taken')])
  expect(complete.offsets.size).toBe(5)
  expect(await effectOf(outlined)).toEqual(complete)
})

sampledTest(3).each([
  ['moved', ['moved']],
  ['keyed', ['keyed']],
  ['generated', ['keyed', 'generated']],
])('the deleted topic %s gets the same records and offsets, from %j', async (name, read) => {
  const { client, apply, records: recordsOf, outline } = await seeded()
  const state = async () => ({
    records: (await recordsOf(name)).map(({ partition, key, value }) => [partition, key, value]),
    offsets: await committedOffsets(client, 'g'),
  })
  const before = await state()
  await deleteTopics(client, [name])
  const needed = await unwrittenTopics(client, outline)
  const seed = await loadOutlined(loadOptions(FILES), outline, needed)
  expect(seed.topics.filter(({ data }) => data).map((topic) => topic.name)).toEqual(read)
  expect((await apply(seed)).differences).toEqual([expect.stringContaining('Topic taken')])
  expect(await state()).toEqual(before)
})

test('it does not hold for another partition count', async () => {
  const { client, outline } = await seeded()
  await increasePartitions(client, ['keyed'], 4)
  expect(await unwrittenTopics(client, outline)).toBeUndefined()
})

test('it does not hold after any change of an input', async () => {
  const { outline } = await seeded()
  for (const name of Object.keys(FILES)) {
    const { [name]: text, ...others } = FILES
    expect(
      await loadOutlined(loadOptions({ ...FILES, [name]: `${text}\n` }), outline),
    ).toBeUndefined()
    expect(await loadOutlined(loadOptions(others), outline)).toBeUndefined()
  }
  for (const key of ['message.max.bytes', 'log.message.timestamp.before.max.ms'])
    expect(await loadOutlined(loadOptions(FILES, { [key]: '5000' }), outline)).toBeUndefined()
})

const CONTAINER = Buffer.from(AVRO_FILES.null, 'base64')
const SYNC = '0123456789abcdef'

test.each([
  ['nothing', '', []],
  ['JSON lines', lines([{ value: 'a' }]), []],
  ['only a header', CONTAINER.subarray(0, CONTAINER.indexOf(SYNC) + SYNC.length), ['t-value']],
  ['records', CONTAINER, ['t-value']],
])('an .avro file with %s adds the same schemas if it is skipped', async (_, file, subjects) => {
  const options = loadOptions({ 'seed.yaml': 'topics: {t: {records: a.avro}}', 'a.avro': file })
  for (const skippedTopics of [new Set<string>(), new Set(['t'])]) {
    const { schemas } = await loadSeed({ ...options, skippedTopics })
    expect(schemas.map(({ subject }) => subject)).toEqual(subjects)
  }
})

sampledTest(3).each([
  [1, 3, 1, 'it has 3 partitions instead of 1'],
  [1, 3, 3, "the seed's records were written when it had 1 partition"],
  [4, 5, 5, "the seed's records were written when it had 4 partitions"],
  [4, 4, 2, 'it has 4 partitions instead of 2'],
  [4, 4, 3, 'it has 4 partitions instead of 3'],
  [4, 4, 6, 'it has 4 partitions instead of 6'],
])(
  'records seeded in %i of now %i partitions are recognized by a seed with %i',
  async (written, present, declared, difference) => {
    const { client, apply, records: recordsOf } = await startTarget()
    const topicWith = (partitions: number) =>
      `topics: {t: {partitions: ${partitions}, records: [{key: ann, value: a}, {key: bob, value: b}]}}`
    await apply(await loadSeed(loadOptions({ 'seed.yaml': topicWith(written) })))
    const seededIn = (await recordsOf('t')).map(({ partition }) => partition)
    const counts = Array.from({ length: present }, (_, i) => seededIn.filter((p) => p === i).length)
    if (present > written) await increasePartitions(client, ['t'], present)
    const own = counts.map((_, partition) => ({ key: null, value: Buffer.from('own'), partition }))
    await produce(client, 't', own, {})

    const text = `${topicWith(declared)}\ngroups: {g: {offsets: {t: latest}}}`
    const options = loadOptions({ 'seed.yaml': text })
    const check = async (applied) => {
      const { differences } = await apply(applied)
      const offsets = (await committedOffsets(client, 'g')).get('t')!
      expect(counts.map((_, partition) => offsets.get(partition))).toEqual(counts)
      expect(differences).toEqual([`Topic t differs from the seed: ${difference}.`])
      await deleteGroup(client, 'g')
    }
    const inputs = new SeedInputs()
    const seed = await loadSeed({ ...options, inputs })
    await check(seed)
    await check(await loadOutlined(options, await outlineIn(client, seed, inputs.summary())))
  },
)
