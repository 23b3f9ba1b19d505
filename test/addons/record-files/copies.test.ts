// A copy means what its original meant, by every route, or it is refused.
import assert from 'node:assert/strict'
import { describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { seededRandom } from '../../../base/random.ts'
import { committedOffsets } from '../../../src/client/admin/group-offsets.ts'
import { produce } from '../../../src/client/index.ts'
import { PARTITIONERS, partitionOfKey } from '../../../src/client/partitioner.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { fakeContext } from '../../cli/fake-context.ts'
import { sampledTest } from '../../support/full-test.ts'
import { seedsOf } from '../../support/seeds.ts'
import { type Cluster, download, importFile, startCluster } from './copy-harness.ts'

const avro = (name: string, ...fields: object[]) => ({
  schema: JSON.stringify({ type: 'record', name, fields }),
})
const int = (name: string, more = {}) => ({ name, type: 'int', ...more })
/** Avro's ints and Protobuf's sint32 have this encoding. */
function zigzag(number: number): number[] {
  const bytes = []
  let rest = 2 * number
  for (; rest > 127; rest >>= 7) bytes.push((rest & 127) | 128)
  return [...bytes, rest]
}

const ITEM = { schemaType: 'PROTOBUF', schema: 'syntax = "proto3"; message Item { sint32 n = 1; }' }
/** Each schema, with the message indexes and the data of a number. */
const SCHEMAS = {
  key: { body: avro('Key', int('id')), indexes: [], data: zigzag },
  pay: { body: avro('Pay', int('cents')), indexes: [], data: zigzag },
  tipped: {
    body: avro('Pay', int('cents'), int('tip', { default: 0 })),
    indexes: [],
    data: (n: number) => [...zigzag(n), 2],
  },
  order: {
    body: {
      schemaType: 'PROTOBUF',
      schema:
        'syntax = "proto3"; import "item.proto"; message A {} message Order { Item item = 1; }',
      references: [{ name: 'item.proto', subject: 'item', version: 1 }],
    },
    indexes: [2, 2],
    data: (n: number) => [10, 1 + zigzag(n).length, 8, ...zigzag(n)],
  },
  json: {
    body: { schemaType: 'JSON', schema: '{"type":"object"}' },
    indexes: [],
    data: (n: number) => [...Buffer.from(`{"n":${n}}`)],
  },
}
type Name = keyof typeof SCHEMAS
type Kind = Name | 'text' | 'long' | null
type Ids = Partial<Record<Name, number>>

const ROUTES = ['pipe', 'file', 'console', 'export', 'seeded dump'] as const

describe.each(ROUTES)('a copy by %s', (route) => {
  test.each(seedsOf(1, 40, 1))('keeps the meaning of topic %i', async (seed) => {
    const plan = planOf(seed * ROUTES.length + ROUTES.indexOf(route), route)
    const source = await startCluster()
    const target = plan.isSameCluster ? source : await startCluster()
    const ids = await fillSource(source, plan)
    const missing = plan.isSameCluster ? undefined : plan.missing
    if (!plan.isSameCluster) await addSchemas(target, plan, plan.targetPadding, missing)
    const refusal = await COPY[route](source, target, plan, ids)
    const isRefused = isImpossible(plan, route)
    assert.equal(
      refusal !== undefined,
      isRefused,
      `${refusal} ${JSON.stringify({ ...plan, records: 0 })}`,
    )
    const copies = await target.records('copy').catch(() => [])
    if (!isRefused) assert.equal(copies.length, plan.records.length)
    else if (route !== 'pipe') assert.equal(copies.length, 0)
    await checkCopies(target, plan, copies, await expectedHash(source, plan))
    if (route === 'export') await checkGroup(source, target, copies)
  })
})

function planOf(seed: number, route: (typeof ROUTES)[number]) {
  const random = seededRandom(seed)
  const below = (limit: number) => Math.floor(random.float() * limit)
  const choose = <Item>(...items: Item[]): Item => items[below(items.length)]!
  const partitions = 1 + below(4)
  const key = choose<Kind>('text', 'long', 'key', 'key', null)
  const values = choose<Kind[]>(['text'], ['pay'], ['pay', 'tipped', 'text'], ['order'], ['json'])
  const startMs = Date.now() - 60_000
  // From 8192 on, an Avro int with its prefix has the size of a long.
  const scale = choose(1, 10_000)
  const records = Array.from({ length: 10 + below(30) }, (_, i) => ({
    timestamp: startMs + i,
    keyNumber: 1 + below(12),
    number: scale * (i + 1),
    value: i >= values.length && below(8) === 0 ? null : values[i % values.length]!,
    partition: below(partitions),
  }))
  const used = [key, ...values].filter((kind): kind is Name => kind !== null && kind in SCHEMAS)
  return {
    below,
    partitions,
    key,
    records,
    used,
    hasHeaders: below(4) === 0,
    partitioner: choose(...PARTITIONERS),
    targetPartitions: choose(partitions, 1 + below(6)),
    isSameCluster: below(5) === 0,
    sourcePadding: below(3),
    targetPadding: below(3),
    missing: below(5) === 0 ? choose(...used) : undefined,
    dump: choose('bytes', 'bytes', 'bytes', 'decoded', 'unnamed'),
    knowsRegistry: below(6) > 0,
    isPrecreated: below(2) === 0,
    isDeclared: route !== 'console' && below(4) === 0,
  } as const
}
type Plan = ReturnType<typeof planOf>

/** Whether Samsa lacks a fact that it needs for a right copy. */
function isImpossible(plan: Plan, route: (typeof ROUTES)[number]): boolean {
  const { used, dump, knowsRegistry, isSameCluster, missing } = plan
  if (used.length === 0 || route === 'export') return false
  if (route === 'seeded dump') return dump === 'unnamed' || missing !== undefined
  if (dump === 'decoded' && route !== 'console' && !knowsRegistry) return true
  return !isSameCluster && (dump === 'unnamed' || !knowsRegistry || missing !== undefined)
}

function subjectOf(name: Name): string {
  return name === 'key' ? 'orders-key' : 'orders-value'
}

async function addSchemas(cluster: Cluster, plan: Plan, padding: number, missing?: Name) {
  await cluster.register('item', ITEM)
  for (let i = 0; i < padding; i++)
    await cluster.register(`pad-${i}`, avro('Pay', int(`celsius${i}`)))
  const ids: Ids = {}
  for (const name of plan.used) {
    if (name !== missing) ids[name] = await cluster.register(subjectOf(name), SCHEMAS[name].body)
  }
  return ids
}

/** Returns what a serializer writes for a number. */
function serialized(kind: Kind, number: number, ids: Ids, hasHeader = false) {
  if (kind === null) return { bytes: null }
  if (kind === 'text') return { bytes: Buffer.from(`text ${number}`) }
  if (kind === 'long') return { bytes: Buffer.from([0, 0, 0, 0, 0, 0, 0, number]) }
  const prefix = [0, 0, 0, 0, ids[kind]!, ...SCHEMAS[kind].indexes]
  const data = SCHEMAS[kind].data(number)
  if (!hasHeader) return { bytes: Buffer.from([...prefix, ...data]) }
  return { bytes: Buffer.from(data), header: Buffer.from(prefix) }
}

async function fillSource(source: Cluster, plan: Plan): Promise<Ids> {
  const ids = await addSchemas(source, plan, plan.sourcePadding)
  await source.samsa(`topics create orders --partitions ${plan.partitions}`)
  const records = plan.records.map(({ timestamp, keyNumber, number, value: kind, partition }) => {
    const key = serialized(plan.key, keyNumber, ids).bytes
    const { bytes: value, header } = serialized(kind, number, ids, plan.hasHeaders)
    return {
      timestamp,
      key,
      value,
      headers: header ? [{ key: '__value_schema_id', value: header }] : [],
      partition: key ? partitionOfKey(key, plan.partitions, plan.partitioner) : partition,
    }
  })
  await produce(source.client, 'orders', records)
  return ids
}

async function dumpOf(source: Cluster, { dump }: Plan): Promise<string> {
  const registry = `--schema-registry ${source.url.replace('//', '//ann:secret@')}`
  const options = { bytes: `--raw ${registry}`, decoded: registry, unnamed: '' }[dump]
  const { code, out } = await source.samsa(`consume orders --from-beginning --json ${options}`)
  assert.equal(code, 0)
  assert.doesNotMatch(out, /secret|localhost|127\.0\.0\.1/)
  return out
}

async function byCommand(source: Cluster, target: Cluster, plan: Plan, isFile: boolean) {
  await target.samsa(`topics create copy --partitions ${plan.targetPartitions}`)
  const registry = plan.knowsRegistry ? `--schema-registry ${target.url}` : ''
  const form = plan.isPrecreated ? '--json' : '--format records'
  const declared = plan.isDeclared ? `--partitioner ${plan.partitioner}` : ''
  const line = `produce copy ${form} ${declared} ${registry}`
  const { code, error } = await target.samsa(line, await dumpOf(source, plan), { isFile })
  return code === 0 ? undefined : error
}

async function bySeed(target: Cluster, plan: Plan, fs, topic: object, more = {}) {
  // A topic that exists with more partitions than the seed declares keeps them.
  if (plan.isPrecreated)
    await target.samsa(`topics create copy --partitions ${plan.targetPartitions}`)
  const partitions = plan.isPrecreated
    ? Math.min(plan.partitions, plan.targetPartitions)
    : plan.targetPartitions
  const declared = plan.isDeclared && { partitioner: plan.partitioner }
  const manifest = { ...more, topics: { copy: { ...topic, ...declared, partitions } } }
  writeFile(fs, '/seed/seed.yaml', Buffer.from(JSON.stringify(manifest)))
  const { code, error } = await target.samsa(`seed /seed --schema-registry ${target.url}`, '', {
    fs,
  })
  return code === 0 ? undefined : error
}

/** Each function returns the message with which the copy was refused. */
const COPY: Record<
  string,
  (source: Cluster, target: Cluster, plan: Plan, ids: Ids) => Promise<string | undefined>
> = {
  pipe: (source, target, plan) => byCommand(source, target, plan, false),
  file: (source, target, plan) => byCommand(source, target, plan, true),
  async console(source, target, plan) {
    await target.samsa(`topics create copy --partitions ${plan.targetPartitions}`)
    const text = await download(source.console(plan.dump !== 'unnamed'), 'orders')
    return importFile(target.console(plan.knowsRegistry), 'copy', text).then(
      () => undefined,
      String,
    )
  },
  async export(source, target, plan) {
    const { fs } = fakeContext()
    const ends = Map.groupBy(await source.records('orders'), ({ partition }) => partition)
    for (const [partition, { length }] of ends) {
      const to = `--topic orders:${partition} --to-offset ${plan.below(length + 1)}`
      assert.equal((await source.samsa(`groups reset billing ${to}`)).code, 0)
    }
    assert.equal(
      (await source.samsa(`export /seed --schema-registry ${source.url}`, '', { fs })).code,
      0,
    )
    const { topics, schemas, groups } = parse(readFile(fs, '/seed/seed.yaml')!.toString())
    const copied = { resumed: { offsets: { copy: groups.billing.offsets.orders } } }
    return bySeed(target, plan, fs, topics.orders, { schemas, groups: copied })
  },
  async 'seeded dump'(source, target, plan) {
    const { fs, addFile } = fakeContext()
    addFile('/seed/dump.jsonl', await dumpOf(source, plan))
    addFile('/seed/item.proto', ITEM.schema)
    const schemas = { item: ['item.proto'] }
    for (const name of plan.used.filter((each) => each !== plan.missing)) {
      const {
        schema,
        schemaType: type = 'AVRO',
        references,
      } = { schemaType: undefined, references: undefined, ...SCHEMAS[name].body }
      addFile(`/seed/${name}`, schema)
      ;(schemas[subjectOf(name)] ??= []).push({ file: name, type, references })
    }
    return bySeed(target, plan, fs, { records: 'dump.jsonl' }, { schemas })
  },
}

/** With few keys or one partition, several hashes explain the source. */
async function expectedHash(source: Cluster, { isDeclared, partitioner, partitions }: Plan) {
  if (isDeclared) return partitioner
  const records = await source.records('orders')
  return PARTITIONERS.find((hash) =>
    records.every(
      ({ key, partition }) => !key || partitionOfKey(key, partitions, hash) === partition,
    ),
  )
}

/** Compares each copy with what a producer would write for its original in the target. */
async function checkCopies(
  target: Cluster,
  plan: Plan,
  copies: Awaited<ReturnType<Cluster['records']>>,
  hash: Plan['partitioner'] | undefined,
) {
  const ids: Ids = {}
  for (const name of plan.used) {
    const found = target.request(`/subjects/${subjectOf(name)}`, SCHEMAS[name].body)
    ids[name] = (await found.catch(() => ({}))).id
  }
  const isResized = plan.partitions !== plan.targetPartitions
  for (const [i, copy] of copies.entries()) {
    const original = plan.records.find(({ timestamp }) => timestamp === copy.timestamp)!
    const header = copy.headers.find(({ key }) => key === '__value_schema_id')?.value
    const value = copy.value && Buffer.concat(header ? [header, copy.value] : [copy.value])
    assert.deepEqual(value, serialized(original.value, original.number, ids).bytes)
    const key = serialized(plan.key, original.keyNumber, ids).bytes
    assert.deepEqual(copy.key && Buffer.from(copy.key), key)
    // A pipe that stops early has seen only some of the keys.
    if (key && copies.length < plan.records.length) continue
    if (key) assert.equal(copy.partition, partitionOfKey(key, plan.targetPartitions, hash))
    else if (!isResized) assert.equal(copy.partition, original.partition)
    const previous = copies.slice(0, i).findLast((each) => key?.equals(each.key!))
    assert(previous === undefined || previous.timestamp < copy.timestamp)
  }
}

/** The group has still to read the same records. */
async function checkGroup(source: Cluster, target: Cluster, copies): Promise<void> {
  const unread = async ({ client }: Cluster, group: string, topic: string, records) => {
    const offsets = (await committedOffsets(client, group)).get(topic)!
    const rest = records.filter(({ partition, offset }) => offset >= (offsets.get(partition) ?? 0))
    return new Set(rest.map(({ timestamp }) => timestamp))
  }
  assert.deepEqual(
    await unread(target, 'resumed', 'copy', copies),
    await unread(source, 'billing', 'orders', await source.records('orders')),
  )
}

describe('a dump from another cluster', () => {
  const PAY = { value: '\0\0\0\0\x01\x0e' }
  const lineOf = (record: object, source: object | null = {}) =>
    `${JSON.stringify({ partition: 0, ...record, ...(source && { source: { cluster: 'other', partitions: 1, ...source } }) })}\n`

  test('stops a pipe before the first record with a foreign schema ID', async () => {
    const { samsa, records } = await startCluster()
    const text = [{ value: 'a' }, PAY, { value: 'b' }].map((record) => lineOf(record)).join('')
    const { code, error } = await samsa('produce copy --json', text)
    expect([code, error]).toEqual([1, expect.stringContaining('Stopped before line 2.')])
    expect(await records('copy')).toHaveLength(1)
  })

  test('does not create the topic if a file is refused', async () => {
    const { samsa } = await startCluster()
    const text = lineOf({ value: 'a' }) + lineOf(PAY, { valueSchema: '0123456789abcdef' })
    const { error } = await samsa('produce copy --json', text, { isFile: true })
    expect(error).toContain('Nothing was sent. Line 2')
    expect((await samsa('topics list')).out).not.toContain('copy')
  })

  test.each([
    ['with --raw', '--raw', { valueSchema: '0123456789abcdef' }],
    ['without a source', '', null],
    ['that is known to have no schema', '', { valueSchema: null }],
  ])('keeps the bytes of a record %s', async (_, option, source) => {
    const { samsa, records } = await startCluster()
    expect((await samsa(`produce copy --json ${option}`, lineOf(PAY, source))).code).toBe(0)
    expect((await records('copy')).map(({ value }) => String(value))).toEqual([PAY.value])
  })

  test('keeps its bytes if both clusters share the registry', async () => {
    const source = await startCluster()
    const target = await startCluster()
    await source.register('orders-value', SCHEMAS.pay.body)
    await source.samsa('produce orders --json', lineOf(PAY, null))
    const dump = await dumpOf(source, { dump: 'bytes' } as Plan)
    await target.samsa(`produce copy --json --schema-registry ${source.url}`, dump)
    expect((await target.records('copy')).map(({ value }) => String(value))).toEqual([PAY.value])
  })

  test('gets another schema for its decoded records only if an option names one', async () => {
    const { samsa, records, register, url } = await startCluster()
    await register('copy-value', SCHEMAS.tipped.body)
    const decoded = { value: { cents: 7 }, valueSchema: { id: 1, type: 'AVRO', name: 'Pay' } }
    const text = lineOf(decoded, { valueSchema: '0123456789abcdef' })
    const line = `produce copy --json --schema-registry ${url}`
    expect((await samsa(line, text)).error).toContain('The registry does not have the schema')
    await samsa(`${line} --value-schema latest`, text)
    expect((await records('copy')).map(({ value }) => String(value))).toEqual([`${PAY.value}\0`])
  })

  test('is refused whole if only a later line of a file names its source', async () => {
    const { samsa } = await startCluster()
    const text = lineOf({ value: 'a' }, null) + lineOf(PAY)
    const { error } = await samsa('produce copy --json', text, { isFile: true })
    expect(error).toContain('Nothing was sent. Line 2')
  })

  const hex = (digits: string) => ({ base64: Buffer.from(digits, 'hex').toString('base64') })
  const TIME = '000001a2b3c4d5e6'
  /** Also schema 1 with the Avro int 10,000. */
  const AMBIGUOUS = '0000000001a09c01'

  test.each([
    ['times', TIME],
    ['IDs that start like a schema of the target', '0000000001312d00'],
    ['windowed IDs', `00000000ee6b2800${TIME}`],
  ])('keeps longs that are %s', async (_, digits) => {
    const { samsa, records, register, url } = await startCluster()
    await register('other-value', SCHEMAS.pay.body)
    const text = lineOf({ key: hex(digits), value: hex(digits) })
    const { code, error } = await samsa(`produce copy --json --schema-registry ${url}`, text)
    expect(code, error).toBe(0)
    expect(Buffer.from((await records('copy'))[0]!.value!).toString('hex')).toBe(digits)
    const { fs, addFile } = fakeContext()
    addFile('/seed/t.jsonl', text)
    addFile('/seed/seed.yaml', 'topics: { t: { records: t.jsonl } }')
    expect((await samsa('seed /seed', '', { fs })).code).toBe(0)
  })

  test('keeps all longs in a cluster without a registry', async () => {
    const { samsa } = await startCluster(false)
    const text = lineOf({ key: hex(AMBIGUOUS), value: hex(TIME) })
    expect((await samsa('produce copy --json', text)).code).toBe(0)
  })

  test.each(['key', 'value'])('rejects an 8-byte %s that could be misread', async (part) => {
    const { samsa, register, url } = await startCluster()
    await register('other-value', SCHEMAS.pay.body)
    const text = lineOf({ value: 'a', [part]: hex(AMBIGUOUS) })
    expect((await samsa('produce copy --json', text)).error).toContain('--schema-registry')
    const { error } = await samsa(`produce copy --json --schema-registry ${url}`, text)
    expect(error).toContain(`The ${part} seems to have a schema ID`)
  })

  test('is not refused for long keys that its registry does not know as schema IDs', async () => {
    const source = await startCluster()
    const target = await startCluster()
    const key = Buffer.alloc(8)
    key.writeBigInt64BE(BigInt(Date.now()))
    await source.samsa('topics create orders')
    await produce(source.client, 'orders', [{ key, value: Buffer.from('a') }])
    const dump = await dumpOf(source, { dump: 'bytes' } as Plan)
    expect(
      (await target.samsa(`produce copy --json --schema-registry ${target.url}`, dump)).code,
    ).toBe(0)
    expect(Buffer.from((await target.records('copy'))[0]!.key!)).toEqual(key)
  })
})

test('an export keeps schema IDs that its registry lacks only with --raw', async () => {
  const { samsa, register, url } = await startCluster()
  const { fs } = fakeContext()
  await register('t-value', SCHEMAS.pay.body)
  const lines = ['\0\0\0\0\x01\x0e', '\0\0\0\0\x02\x0e'].map((value) => JSON.stringify({ value }))
  await samsa('produce t --json', lines.join('\n'))
  const line = `export /seed --schema-registry ${url}`
  expect((await samsa(line, '', { fs })).error).toContain('Nothing was exported')
  expect((await samsa(`${line} --raw`, '', { fs })).code).toBe(0)
  expect(readFile(fs, '/seed/records/t.jsonl')!.toString()).toContain('{"cents":7}')
})

test('a seed keeps the schema IDs of a dump only with valueSchema: null', async () => {
  const { samsa, records } = await startCluster()
  const { fs, addFile } = fakeContext()
  const value = '\0\0\0\0\x01\x0e'
  addFile('/seed/t.jsonl', JSON.stringify({ value, source: { cluster: 'other', partitions: 1 } }))
  addFile('/seed/seed.yaml', 'topics: { t: { records: t.jsonl } }')
  expect((await samsa('seed /seed', '', { fs })).error).toContain('valueSchema: null')
  addFile('/seed/seed.yaml', 'topics: { t: { records: t.jsonl, valueSchema: null } }')
  await samsa('seed /seed', '', { fs })
  expect((await records('t')).map((record) => String(record.value))).toEqual([value])
})

test('a seed is refused if moved records leave a group without an exact offset', async () => {
  const { samsa } = await startCluster()
  const { fs, addFile } = fakeContext()
  const seed = (b: unknown) => {
    const records = [0, 1].map((partition) => ({ partition, key: `k${partition}`, value: 'v' }))
    const topics = {
      t: { partitions: 1, partitioner: 'murmur2', source: { partitions: 2 }, records },
    }
    const groups = { a: { offsets: { t: { 0: 1, 1: 0 } } }, b: { offsets: { t: b } } }
    addFile('/seed/seed.yaml', JSON.stringify({ topics, groups }))
    return samsa('seed /seed', '', { fs })
  }
  expect((await seed({ 0: 0, 1: 1 })).error).toMatch(/Cannot seed the offsets of group b/)
  expect((await samsa('topics list')).out).not.toMatch(/^t\b/m)
  expect((await seed('earliest')).code).toBe(0)
})

test('an export whose keys get another ID loads, and its groups skip nothing', async () => {
  const [source, target] = [await startCluster(), await startCluster()]
  const { fs } = fakeContext()
  await source.register('other-value', SCHEMAS.tipped.body)
  const ids = { key: await source.register('orders-key', SCHEMAS.key.body) }
  await source.samsa('topics create orders --partitions 3')
  const keys = Array.from({ length: 60 }, (_, i) => serialized('key', i, ids).bytes)
  await produce(
    source.client,
    'orders',
    keys.map((key, i) => ({ key, value: Buffer.from(`${i}`) })),
  )
  for (const [partition, group] of ['billing', 'shipping'].entries()) {
    await source.samsa(`groups reset ${group} --topic orders --to-latest`)
    await source.samsa(`groups reset ${group} --topic orders:${partition} --shift-by -8`)
  }
  const { error } = await source.samsa(`export /seed --schema-registry ${source.url}`, '', { fs })
  expect(error).toMatch(/groups\s+billing,\s+shipping\s+may/)
  const seeded = await target.samsa(`seed /seed --schema-registry ${target.url}`, '', { fs })
  expect(seeded.code, seeded.error).toBe(0)
  const unread = async ({ client, records }: Cluster, group: string) => {
    const offsets = (await committedOffsets(client, group)).get('orders')!
    const rest = (await records('orders')).filter(
      (one) => one.offset >= offsets.get(one.partition)!,
    )
    return rest.map(({ value }) => String(value))
  }
  for (const group of ['billing', 'shipping']) {
    const after = await unread(target, group)
    expect(after).toEqual(expect.arrayContaining(await unread(source, group)))
    expect(after.length).toBeLessThanOrEqual(16)
  }
})

test('an export says that its seed needs a hash for keys with a schema', async () => {
  const { samsa, register, client, url } = await startCluster()
  const ids = { key: await register('orders-key', SCHEMAS.key.body) }
  await samsa('topics create orders --partitions 3')
  const keys = Array.from({ length: 20 }, (_, i) => serialized('key', i, ids).bytes)
  await produce(
    client,
    'orders',
    keys.map((key) => ({ key, value: null, partition: 0 })),
  )
  const { error } = await samsa(`export /seed --schema-registry ${url}`)
  expect(error).toMatch(/None\s+of\s+the\s+hashes[^]*partitioner/)
})

describe.each(['consume', 'console'])('a dump by %s', (writer) => {
  sampledTest(3).each(['pipe', 'file', 'import'])(
    'is foreign to a %s with only its cluster ID',
    async (way) => {
      const [source, twin] = [await startCluster(), await startCluster()]
      await source.register('orders-value', SCHEMAS.pay.body)
      await source.samsa('topics create orders')
      await produce(source.client, 'orders', [
        { key: null, value: serialized('pay', 7, { pay: 1 }).bytes },
      ])
      const dump =
        writer === 'consume'
          ? await dumpOf(source, { dump: 'unnamed' } as Plan)
          : await download(source.console(false), 'orders')
      const copyInto = async (cluster: Cluster): Promise<string> => {
        const { clusterId } = await cluster.client.metadata([])
        const text = dump.replace(/"cluster":"[^"]*"/, `"cluster":"${clusterId}"`)
        await cluster.samsa('topics create copy')
        if (way === 'import')
          return importFile(cluster.console(false), 'copy', text).then(() => '', String)
        return (await cluster.samsa('produce copy --json', text, { isFile: way === 'file' })).error
      }
      expect(await copyInto(twin)).toContain('seems to have a schema ID')
      expect(await twin.records('copy')).toEqual([])
      await copyInto(source)
      expect(await source.records('copy')).toHaveLength(1)
    },
  )
})
