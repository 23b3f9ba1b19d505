// Seeding is interrupted at every request, and then repeated as after a restart.
import { expect, test } from 'vitest'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { changeLines } from '../../../src/addons/seed/report.ts'
import { commitOffsets, committedOffsets, produce } from '../../../src/client/index.ts'
import { committedOffsetsAndMetadata } from '../../../src/client/admin/group-offsets.ts'
import { describeTopicConfigs } from '../../../src/client/admin/configs.ts'
import { sampledTest } from '../../support/full-test.ts'
import { lines, load, NOW, startTarget, text } from './harness.ts'
import { runUntilKilled } from './kill.ts'
import { SHORT_STRIDE } from '../../support/sample.ts'
import { deleteGroup, listGroups } from '../../../src/client/admin/groups.ts'
import { createTopics, deleteTopics } from '../../../src/client/admin/topics.ts'

type Target = Awaited<ReturnType<typeof startTarget>>

const VALUES = Array.from({ length: 12 }, (_, i) => `v${i}`)

/** Each batch has two records, so the two partitions take three shared requests. */
function seedOf(values = VALUES, more = '') {
  return load({
    'seed.yaml': `
topics:
  t:
    partitions: 2
    config:
      cleanup.policy: compact,delete
      max.message.bytes: 150
      message.timestamp.type: LogAppendTime
    records: t.jsonl
${more}
groups:
  g:
    offsets: { t: latest }`,
    't.jsonl': lines(
      values.map((value, i) => ({ key: value, value, partition: i < 6 ? 0 : 1, timestamp: '-1s' })),
    ),
  })
}

async function killAt(target: Target, isFatal: (api: string) => boolean, isHandled = true) {
  const seed = await seedOf()
  return runUntilKilled(() => target.apply(seed), isFatal, isHandled)
}

function afterProduce(count: number): (api: string) => boolean {
  return (api) => api === 'Produce' && --count === 0
}

async function valuesOf(target: Target) {
  return (await target.records('t')).map(({ value }) => text(value))
}

function writeOther({ client }: Target) {
  return produce(client, 't', [{ key: Buffer.from('x'), value: Buffer.from('x'), partition: 0 }])
}

function deleteAll({ client }: Target) {
  const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, offset: -1 }))
  return client.send(DeleteRecords, { topics: [{ name: 't', partitions }], timeoutMs: 1000 })
}

sampledTest(2).each([true, false])(
  'resumes after a kill at any request (handled: %s)',
  async (isHandled) => {
    const target = await startTarget()
    let step = 0
    for (let wasKilled = true; wasKilled; step += SHORT_STRIDE) {
      let requests = 0
      wasKilled = await killAt(target, () => requests++ === step, isHandled)
      await target.apply(await seedOf())
      const records = await target.records('t')
      expect(records.map(({ value }) => text(value))).toEqual(VALUES)
      expect(new Set(records.map(({ timestamp }) => timestamp))).toEqual(new Set([NOW - 1000]))
      expect([...(await committedOffsets(target.client, 'g')).get('t').values()]).toEqual([6, 6])
      const [{ configs }] = await describeTopicConfigs(
        target.client,
        ['t'],
        ['message.timestamp.type'],
      )
      expect(configs[0].value).toBe('LogAppendTime')
      expect((await listGroups(target.client)).map(({ groupId }) => groupId)).toEqual(['g'])
      await deleteTopics(target.client, ['t'])
    }
    expect(step).toBeGreaterThan(15)
    expect(target.warnings).toEqual([])
  },
)

test('resumes exactly if an application wrote after the kill, with the first time', async () => {
  const target = await startTarget()
  await killAt(target, afterProduce(1))
  await writeOther(target)
  await killAt(target, afterProduce(1))
  await writeOther(target)
  await target.apply(await seedOf(), { nowMs: NOW + 5000 })
  expect((await valuesOf(target)).filter((value) => value !== 'x')).toEqual(VALUES)
  expect((await target.records('t')).at(-1).timestamp).toBe(NOW - 1000)
})

test('does not repeat records that were deleted after the kill', async () => {
  const target = await startTarget()
  await killAt(target, afterProduce(1))
  await deleteAll(target)
  await target.apply(await seedOf())
  expect(await valuesOf(target)).toEqual([...VALUES.slice(2, 6), ...VALUES.slice(8)])
})

test('warns if deleted records hide how far the seeding got', async () => {
  const target = await startTarget()
  await killAt(target, afterProduce(1))
  await writeOther(target)
  await deleteAll(target)
  await target.apply(await seedOf())
  expect(await valuesOf(target)).toEqual(VALUES.slice(8))
  expect(target.warnings).toEqual([expect.stringContaining('it may be missing seed records')])
})

test('warns, and writes nothing, if the seed changed after the kill', async () => {
  const target = await startTarget()
  await killAt(target, afterProduce(1))
  const changed = await seedOf(['new', ...VALUES])
  await target.apply(changed)
  await target.apply(changed)
  expect(await valuesOf(target)).toEqual(['v0', 'v1', 'v6', 'v7'])
  expect(target.warnings).toEqual([
    expect.stringContaining('the seed files then changed'),
    expect.stringContaining('its record files or their options have changed'),
  ])
})

test('leaves seeded topics and offsets alone, and creates the topics added later', async () => {
  const target = await startTarget()
  await target.apply(await seedOf())
  await deleteAll(target)
  await commitOffsets(target.client, 'g', new Map([['t', new Map([[0, 1]])]]))
  const grown = await seedOf(['new', ...VALUES], '  u: { partitions: 2, records: t.jsonl }')
  expect(await target.apply(grown)).toMatchObject({
    createdTopics: 1,
    writtenRecords: 13,
    keptTopics: ['t'],
  })
  expect(await valuesOf(target)).toEqual([])
  expect((await committedOffsets(target.client, 'g')).get('t').get(0)).toBe(1)
})

test('writes each record once if several nodes apply the same seed at the same time', async () => {
  const target = await startTarget()
  const seeds = [await seedOf(), await seedOf(), await seedOf()]
  await Promise.all(seeds.map((seed) => target.apply(seed)))
  expect(await valuesOf(target)).toEqual(VALUES)
})

test('still resumes a topic after a start with a seed that lacks it', async () => {
  const target = await startTarget()
  await killAt(target, afterProduce(1))
  await target.apply(
    await load({ 'seed.yaml': 'topics: { u: { records: u.csv } }', 'u.csv': 'value\na' }),
  )
  await target.apply(await seedOf())
  expect(await valuesOf(target)).toEqual(VALUES)
  expect((await listGroups(target.client)).map(({ groupId }) => groupId)).toEqual(['g'])
})

test("commits 'latest' after the last record if the topic has more partitions", async () => {
  const target = await startTarget()
  await createTopics(target.client, [{ name: 't', numPartitions: 3, configs: [] }])
  const seed = await load({
    'seed.yaml':
      'topics: { t: { partitions: 1, records: t.csv } }\ngroups: { g: { offsets: { t: latest } } }',
    't.csv': 'value\na\nb\nc',
  })
  await target.apply(seed)
  expect((await committedOffsets(target.client, 'g')).get('t').get(0)).toBe(1)
})

test.each([
  ['message.timestamp.before.max.ms', '1000'],
  ['message.timestamp.type', 'LogAppendTime'],
])('keeps old timestamps if both the topic and the broker set %s', async (key, value) => {
  const config = { [`log.${key}`]: value }
  const target = await startTarget({ config })
  const files = {
    'seed.yaml': `topics: { t: { records: t.csv, config: { ${key}: ${value} } } }`,
    't.csv': 'value,timestamp\na,5',
  }
  await target.apply(await load(files, config))
  expect((await target.records('t'))[0].timestamp).toBe(5)
})

test('offsets have metadata only if they are numbers, and their changelog was just seeded', async () => {
  const { client, apply } = await startTarget()
  const seed = await load({
    'seed.yaml': `
topics:
  t: { records: [{ value: a }] }
  job-n-changelog: { records: [{ value: a }] }
  named-n-changelog: { records: [{ value: a }] }
groups:
  job: { offsets: { t: { 0: 1 } } }
  named: { offsets: { t: latest } }
  plain: { offsets: { t: { 0: 1 } } }`,
  })
  const metadataOf = async (group: string) =>
    (await committedOffsetsAndMetadata(client, group)).get('t')!.get(0)!.metadata
  await apply(seed)
  const found = await Promise.all(['job', 'named', 'plain'].map(metadataOf))
  // Kafka Streams expects Base64 of a version and a partition time, in which -1 means unknown.
  const unknownTime = Buffer.from('01ffffffffffffffff', 'hex').toString('base64')
  expect(found).toEqual([unknownTime, '', ''])
  await deleteGroup(client, 'job')
  await apply(seed)
  expect(await metadataOf('job')).toBe('')
})

test('the report escapes a line break in the name of a created user or ACL', async () => {
  const authorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
  const { apply } = await startTarget({
    config: { 'authorizer.class.name': authorizer, 'allow.everyone.if.no.acl.found': 'true' },
  })
  const seed = await load({
    'seed.yaml': String.raw`
users: { "a\nb": secret }
acls: [{ principal: "User:a\nb", operations: [read], topic: t }]`,
  })
  const escaped = expect.stringContaining(String.raw`a\u000ab`)
  expect(changeLines(await apply(seed))).toEqual([escaped, escaped])
})
