// Each way to copy a record keeps its meaning, or refuses the record.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { seededRandom } from '../../../base/random.ts'
import { examine } from '../../../src/addons/registry/bundled-formats.ts'
import { memoryStore, Registry } from '../../../src/addons/registry/index.ts'
import { openValueSerde, RegistryClient } from '../../../src/addons/registry/serde/index.ts'
import { consume } from '../../../src/cli/consume/command.ts'
import { produce } from '../../../src/cli/produce/command.ts'
import { TransactionalProducer } from '../../../src/client/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { fakeContext } from '../../cli/fake-context.ts'
import { seedsOf } from '../../support/seeds.ts'
import { createTopics } from '../../../src/client/admin/topics.ts'
import { avro, exportFiles, load, NOW, startTarget } from './harness.ts'
import { type Choose, FORMATS } from './schema-histories.ts'

const GUIDE = readFileSync(new URL('../../../docs/guides/terminal.md', import.meta.url), 'utf8')
const [, CONSUME, PRODUCE] = /^samsa consume (.*) \| samsa produce (.*)$/m.exec(GUIDE)
const SUBJECT = 'orders-value'

/** The causes for which a job stops, because it would change a record. */
const REFUSALS =
  /^Order\.(price|at|note) must be|not valid UTF-8|note has the type|has the type Refunded/

test.each(seedsOf(1, 30, 1))('copies keep the meaning of history %i', async (seed) => {
  const history = await generate(seed)
  for (const check of [checkExport, checkCommand, checkJob]) {
    const failure = await check(history).catch(String)
    expect.soft(failure, check.name).toBeUndefined()
  }
})

test('a reverted schema causes a warning until the later version is deleted', async () => {
  const target = await startTarget()
  const { client, serve } = newRegistry()
  const apply = async (schema) =>
    target.apply(await load({ 'seed.yaml': 'schemas: { s: s.avsc }', 's.avsc': schema }), {
      registry: serve,
    })
  for (const schema of ['"int"', '"long"', '"int"']) await apply(schema)
  await client.request('DELETE', '/subjects/s/versions/2')
  await apply('"int"')
  expect(target.warnings).toEqual([expect.stringContaining('The latest version of s is 2')])
})

test('a seed needs no permission to read the latest version', async () => {
  const target = await startTarget()
  const { client, serve } = newRegistry()
  await target.apply(await load({ 'seed.yaml': 'schemas: { s: s.avsc }', 's.avsc': '"int"' }), {
    registry: async (request) =>
      request.path.includes('latest') ? { status: 403, body: 'Denied' } : serve(request),
  })
  expect(await client.versions('s')).toEqual([1])
})

async function generate(seed: number) {
  const random = seededRandom(seed)
  const choose: Choose = (...items) => items[random.bytes(1)[0] % items.length]
  const type = (['AVRO', 'PROTOBUF', 'JSON'] as const)[seed % 3]
  const format = FORMATS[type]
  const registry = newRegistry().client
  await registry.register('item', { type, text: format.referenced })
  // The keys start with this schema's ID, and those from 42,000,128 on are valid data for it.
  await registry.register('other-key', {
    type: 'AVRO',
    text: avro('Key', [{ name: 'id', type: 'int' }]),
  })
  const references = [{ name: format.name, subject: 'item', version: 1 }]
  const versions = []
  for (let i = 0, count = choose(1, 2, 3); i < count; i++) {
    const version = format.version(choose, i)
    const schema = { type, text: version.text, references }
    versions.push({ ...version, schema, id: (await registry.register(SUBJECT, schema)).id })
  }
  const numbers = await registry.versions(SUBJECT)
  const hasDeleted = numbers.length > 1 && choose(true, false)
  if (hasDeleted)
    await registry.request('DELETE', `/subjects/${SUBJECT}/versions/${choose(...numbers)}`)
  const source = await startTarget()
  await createTopics(
    source.client,
    ['orders', 'copy'].map((name) => ({ name, numPartitions: 1 })),
  )
  const producer = await TransactionalProducer.open({
    client: source.client,
    transactionalId: 'shop',
  })
  const firstKey = choose(1, 2 ** 40, 42_000_127, 42_000_128)
  const records = []
  for (const isCommitted of [true, choose(true, true, false)]) {
    const batch = [0, 1, 2].map((i) => {
      const version = choose(...versions)
      const isLossy = choose(false, false, false, false, false, true)
      const key = Buffer.alloc(8)
      key.writeBigInt64BE(BigInt(firstKey + i))
      return {
        version,
        isLossy,
        key,
        value: Buffer.from([0, 0, 0, 0, version.id, ...version.write(isLossy)]),
      }
    })
    await Promise.all(
      batch.map(
        ({ key, value }) =>
          new Promise((sent) => producer.send('orders', { key, value, timestamp: NOW }, sent)),
      ),
    )
    await (isCommitted ? producer.commit() : producer.abort())
    if (isCommitted) records.push(...batch)
  }
  await producer.close()
  return { choose, registry, source, versions, records, hasDeleted, firstKey }
}

async function checkExport({ source, registry, records, hasDeleted, firstKey }) {
  let warnings = ''
  const warn = (text) => (warnings += text)
  const options = { topics: ['orders'], maxRecords: 9, registry, warn, exported: () => undefined }
  const files = Object.fromEntries(await exportFiles(source.client, options))
  const { client, serve } = newRegistry()
  const seed = await load(files)
  await source.apply(
    { ...seed, topics: [{ ...seed.topics[0], name: 'seeded' }] },
    { registry: serve, isDurable: false },
  )
  const copies = await source.records('seeded')
  const schemaOf = async (of, value) => (await of.request('GET', `/schemas/ids/${value[4]}`)).schema
  assert.equal(copies.length, records.length)
  for (const [i, { key, value, isLossy }] of records.entries()) {
    if (firstKey === 42_000_128) assert.match(warnings, /If they are numbers/)
    else assert.deepEqual([...copies[i].key], [...key])
    assert.deepEqual([...copies[i].value.subarray(5)], [...value.subarray(5)])
    assert.equal(await schemaOf(client, copies[i].value), await schemaOf(registry, value))
    if (!isLossy) assert.match(files['records/orders.jsonl'].split('\n')[i], /"note"/)
  }
  const exported = seed.schemas.filter(({ subject }) => subject === SUBJECT).length
  const isRevived = exported > (await registry.versions(SUBJECT)).length
  assert(hasDeleted || !isRevived)
  assert.equal(warnings.includes('soft-deleted'), isRevived)
}

async function checkCommand({ source, records }) {
  await run(source, produce, PRODUCE, (await run(source, consume, CONSUME)).out)
  const bytesOf = ({ key, value }) => [[...key], [...value]]
  assert.deepEqual((await source.records('copy')).map(bytesOf), records.map(bytesOf))
}

/** Passes the values from one serde to another, as a job that only filters does. */
async function checkJob({ choose, registry, versions, records }) {
  const schema = choose(undefined, choose(...versions).schema)
  const options = {
    subject: schema ? 'job-value' : SUBJECT,
    schema,
    isLookUp: false,
    message: undefined,
  }
  const input = await openValueSerde(registry, options)
  const output = await openValueSerde(registry, options)
  for (const { version, value } of records) {
    await input.prepare(value)
    let copy: Buffer
    try {
      copy = Buffer.from(output.serialize(input.deserialize(value)))
    } catch (error) {
      assert.match(error.message, REFUSALS)
      continue
    }
    const before = version.read(value.subarray(5))
    const after = versions.find(({ id }) => id === copy[4]).read(copy.subarray(5))
    // The schema of the copy may lack a field, which is then kept under its number.
    const kept = version.read(copy.subarray(5))
    for (const part of Object.keys(before))
      assert([after[part], kept[part]].includes(before[part]), `${part} has changed`)
  }
}

async function run({ started }, command, line: string, text = '') {
  const input = async function* () {
    yield Buffer.from(text)
  }
  const context = fakeContext({ network: async () => tcpNetwork(), clock: systemClock(), input })
  assert.equal(await command(context, [...line.split(' '), '-b', `127.0.0.1:${started.port}`]), 0)
  return context.printed
}

/** Returns a registry that is called without HTTP. */
function newRegistry() {
  const clock = systemClock()
  const registry = new Registry(memoryStore(clock, 'c'), { examine, close: () => undefined }, '1')
  const serve = async (request) => registry.serve(request)
  const send = ({ method, target, headers, body }) => {
    const { pathname, searchParams: query } = new URL(target, 'http://localhost')
    const path = pathname.split('/').slice(1)
    const user = { mayWrite: () => true }
    return serve({
      method,
      target,
      headers,
      path,
      query,
      user,
      body: Buffer.from(body ?? ''),
    }).then(
      (response) => ({ status: response.status ?? 200, body: response.body }),
      ({ status, errorCode, message }) => ({
        status,
        body: JSON.stringify({ error_code: errorCode, message }),
      }),
    )
  }
  return {
    serve,
    client: new RegistryClient({
      url: 'localhost',
      network: tcpNetwork(),
      clock,
      send: send as never,
    }),
  }
}
