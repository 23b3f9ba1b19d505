// Checks reading, searching, editing and producing records with schemas or binary numbers.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { Kafka, logLevel } from 'kafkajs'
import { startProgram } from '../../support/program.ts'
import { until } from '../../support/until.ts'
import { call, type Check, create, register, send, WAIT_MS } from './scene.ts'
import { startConsole, startWithConsole, Visitor } from './visitor.ts'

const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex')
const ORDER = JSON.stringify({
  type: 'record',
  name: 'Order',
  doc: '<img src=x onerror=alert(1)>',
  fields: [
    { name: 'id', type: 'long' },
    { name: 'who', type: 'string' },
  ],
})
const EVENTS = 'syntax = "proto3"; message Made { int64 id = 1; } message Paid { string by = 1; }'

function framed(id: number, rest: string): Buffer {
  return hex(`00${id.toString(16).padStart(8, '0')}${rest}`)
}

async function valueAt(scene: { url: string }, topic: string, offset: number): Promise<Buffer> {
  const { value } = await call(scene, 'record', { topic, partition: 0, offset })
  return 'text' in value ? Buffer.from(value.text) : Buffer.from(value.base64, 'base64')
}

/** Reads, searches, edits and writes Avro and Protobuf through a console with this registry. */
async function useSchemas(visitor: Visitor, kafka: Kafka, registry: string): Promise<void> {
  const { page } = visitor
  const id = await register(registry, 'avro-value', { schema: ORDER })
  const events = await register(registry, 'events', { schemaType: 'PROTOBUF', schema: EVENTS })
  await create(kafka, 'avro', 1)
  await send(kafka, 'avro', [{ value: framed(id, '8280808080808020 04 4c69') }])
  await visitor.open('/topics/avro')
  assert.deepEqual(await visitor.column(4), ['{"id":9007199254740993,"who":"Li"}'])
  // This record arrives in the live view with a schema that the console has not loaded yet.
  await send(kafka, 'avro', [{ value: framed(events, '0202 0a 02 4c69') }])
  assert.equal((await visitor.column(4, 2))[0], '{"by":"Li"}')
  await page.getByRole('searchbox').fill('value.id == 9007199254740993')
  await visitor.button('Search')
  await page.getByText('1 record found, 2 scanned').waitFor()
  await page.getByRole('cell', { name: /"who"/ }).click()
  await page.getByText(`Avro Order, schema ${id}`).waitFor()
  await visitor.button('Resend')
  const value = page.getByRole('textbox', { name: 'Value', exact: true })
  await value.fill('{"id":"seven","who":"Al"}')
  await visitor.button('Produce')
  await page.getByRole('alert').getByText('Could not serialize the value').waitFor()
  await value.fill('{"id":7,"who":"Al"}')
  await visitor.button('Produce')
  await page.getByText('Produced to partition 0 at offset 2').waitFor()
  assert.deepEqual(await valueAt(visitor, 'avro', 2), framed(id, '0e 04 416c'))
  await page.getByLabel('Value format').selectOption('Subject events')
  await page.getByLabel('Value message type').selectOption('Paid')
  await value.fill('{"by":"Al"}')
  await visitor.button('Produce')
  await page.getByText('Produced to partition 0 at offset 3').waitFor()
  assert.deepEqual(await valueAt(visitor, 'avro', 3), framed(events, '0202 0a 02 416c'))
  // A new Produce form defaults to the topic's subject.
  const other = await visitor.elsewhere({})
  await other.open('/topics/avro')
  await other.button('Produce')
  await other.page.getByText(`matches schema ${id}`).click()
  await other.page.getByText('onerror=alert(1)').waitFor()
  await other.leave()
  assert.deepEqual(visitor.problems, [])
  await visitor.leave()
}

export const SCHEMA_CHECKS: Readonly<Record<string, Check>> = {
  'schemas: records of a registry are read, searched and written': async (_, scene) => {
    const { host, port } = scene.cluster.bootstrap
    const words = ['bin/samsa', 'schema-registry', '-b', `${host}:${port}`, '--port', '0']
    const registry = startProgram(process.execPath, words, { logFile: 'logs/console-registry.log' })
    try {
      const [url] = await registry.line(/http:\/\/localhost:\d+/, 60_000)
      const running = await startConsole(scene.cluster, ['--schema-registry', url])
      const visitor = await Visitor.arrive(scene.browser, running.url)
      await useSchemas(visitor, scene.kafka, url).finally(() => running.stop())
    } finally {
      await registry.stop()
    }
  },

  'schemas: the console of a broker finds its registry': async (_, scene) => {
    if (scene.start === undefined) return
    const own = await startWithConsole(['--schema-registry-port', '0'])
    try {
      const { registry } = await call(own, 'cluster', {})
      const kafka = new Kafka({ brokers: [own.bootstrap], logLevel: logLevel.NOTHING })
      await useSchemas(await Visitor.arrive(scene.browser, own.url), kafka, registry)
    } finally {
      await own.stop()
    }
  },

  'schemas: a generated sample fills the produce form': async (_, scene) => {
    if (scene.start === undefined) return
    const own = await startWithConsole(['--schema-registry-port', '0'])
    try {
      const { registry } = await call(own, 'cluster', {})
      await register(registry, 'sample-value', { schema: ORDER })
      await register(registry, 'sample-key', { schemaType: 'PROTOBUF', schema: EVENTS })
      await register(registry, 'endless', {
        schemaType: 'PROTOBUF',
        schema: 'message A { required A next = 1; }',
      })
      await create(new Kafka({ brokers: [own.bootstrap], logLevel: logLevel.NOTHING }), 'sample', 1)
      const visitor = await Visitor.arrive(scene.browser, own.url)
      const { page } = visitor
      const textOf = (name: string) => page.getByRole('textbox', { name, exact: true }).inputValue()
      await visitor.open('/topics/sample')
      await visitor.button('Produce')
      await visitor.button('Generate sample')
      await until('a sample', WAIT_MS, async () => (await textOf('Value')) !== '')
      const sample = JSON.parse(await textOf('Value'))
      assert.deepEqual(JSON.parse(await textOf('Key')), { id: sample.id })
      await visitor.button('Produce')
      await page.getByText('Produced to partition 0 at offset 0').waitFor()
      assert.deepEqual(await visitor.column(4), [JSON.stringify(sample)])
      await page.getByLabel('Value format').selectOption('Subject endless')
      await visitor.button('Generate sample')
      await page.getByRole('alert').getByText('Cannot generate the field "next"').waitFor()
      assert.deepEqual(JSON.parse(await textOf('Value')), sample)
      await page.getByLabel('Value format').selectOption({ index: 0 })
      await page.getByRole('button', { name: 'Generate sample' }).waitFor({ state: 'detached' })
      assert.deepEqual(visitor.problems, [])
      await visitor.leave()
    } finally {
      await own.stop()
    }
  },

  'schemas: decoders are chosen for a topic, and remembered': async (visitor, scene) => {
    await create(scene.kafka, 'rules', 1)
    await send(scene.kafka, 'rules', [{ key: hex('0020000000000001'), value: hex('089601') }])
    const { page } = visitor
    await visitor.open('/topics/rules')
    await visitor.button('Decode')
    await page.getByRole('dialog').getByRole('combobox').first().selectOption('long')
    await page.getByRole('dialog').getByRole('combobox').last().selectOption('protobuf')
    const file = page.getByLabel('Value schema file')
    await file.setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer: Buffer.from('no') })
    await page.getByRole('alert').waitFor()
    await file.setInputFiles('test/addons/registry/formats/protobuf-files/shop.desc')
    await page.getByLabel('Value message type').selectOption('shop.common.Rule')
    await visitor.button('Apply')
    await until(
      'a decoded value',
      WAIT_MS,
      async () => `${await visitor.column(4)}` === '{"least":150,"tags":[]}',
    )
    await visitor.open('/topics/rules?q=key == 9007199254740993 %26%26 value.least > 100')
    await page.getByText('1 record found, 1 scanned').waitFor()
    assert.deepEqual(await visitor.column(3), ['9007199254740993'])
    await visitor.button('More')
    await page.getByRole('menuitem', { name: 'Export' }).click()
    await page.getByLabel('Export decoded keys and values').check()
    const download = page.waitForEvent('download')
    await page.getByRole('link', { name: 'Download' }).click()
    const line = JSON.parse(readFileSync(await (await download).path(), 'utf8'))
    assert.deepEqual([line.key, line.value], ['9007199254740993', '{"least":150,"tags":[]}'])
    await visitor.button('Produce')
    await page.getByRole('textbox', { name: 'Value', exact: true }).fill('{"least":1}')
    await visitor.button('Produce')
    await page.getByText('Produced to partition 0 at offset 1').waitFor()
    assert.deepEqual(await valueAt(scene, 'rules', 1), hex('0801'))
  },
}
