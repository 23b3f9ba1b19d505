// Tests the calls of the Schemas page, with Samsa's registry and with a minimal one.
import { expect, test } from 'vitest'
import { silentLogger } from '../../../base/logger.ts'
import { subjectVersion } from '../../../src/addons/console/versions.ts'
import { examine } from '../../../src/addons/registry/bundled-formats.ts'
import { memoryStore, openRegistryPort, Registry } from '../../../src/addons/registry/index.ts'
import { readableSchema } from '../../../src/addons/registry/serde/index.ts'
import { json } from '../../../src/net/rest/exchange.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { requesterOf, avro, withDefault } from '../registry/harness.ts'
import { ConsoleHarness } from './console-harness.ts'

const MONEY = { schema: '{"type":"fixed","name":"Money","size":8}' }
const PRICED = {
  ...avro({ name: 'price', type: 'Money' }),
  references: [{ name: 'Money', subject: 'money', version: 1 }],
}

/** With `responses`, the registry serves only these request targets. */
async function start(responses?: Record<string, unknown>) {
  const broker = await BrokerHarness.start()
  const { clock, network } = broker
  const examiner = { examine: (job) => Promise.resolve(examine(job)), close: () => undefined }
  const registry = new Registry(memoryStore(clock, 'cluster'), examiner, '1')
  const address = { host: '127.0.0.1', port: 8081 }
  const port = await openRegistryPort({ clock, network, log: silentLogger, address })
  port.serve(async (request) => {
    if (responses === undefined) return registry.serve(request)
    return request.target in responses ? json(responses[request.target]) : { status: 404, body: '' }
  })
  const harness = new ConsoleHarness(broker, false, { url: 'localhost:8081', clock, network })
  return { harness, ...requesterOf({ clock, network }, 8081) }
}

test('describes the versions of a subject and the source of its compatibility level', async () => {
  const { harness, register, sendRequest } = await start()
  await register('a%2Fb', avro('id'))
  await register('a%2Fb', avro('id', withDefault('note')))
  expect(await harness.sendRequest('subject', { subject: 'a/b' })).toEqual({
    versions: [1, 2],
    compatibility: { level: 'BACKWARD', isInherited: true },
  })
  await sendRequest('PUT /config/a%2Fb', { compatibility: 'FULL' })
  expect((await harness.sendRequest('subject', { subject: 'a/b' })).compatibility).toEqual({
    level: 'FULL',
    isInherited: false,
  })
  expect(await harness.sendRequest('subjectSummaries', { subjects: ['gone', 'a/b'] })).toEqual([
    null,
    { version: 2, id: 2, type: 'AVRO' },
  ])
  const { text } = await harness.sendRequest('subjectVersion', { subject: 'a/b', version: 2 })
  expect(text).toContain('\n    { "name": "note", "type": "string", "default": "" }\n')
})

test.each(['', ':.eu:'])(
  "follows references in both directions in context '%s'",
  async (context) => {
    const { harness, register } = await start()
    const [money, orders] = [`${context}money`, `${context}orders`]
    await register(money, MONEY)
    await register(orders, PRICED)
    expect(
      (await harness.sendRequest('subjectVersion', { subject: orders, version: 1 })).references,
    ).toEqual([{ name: 'Money', subject: money, version: 1 }])
    expect(await harness.sendRequest('referrers', { subject: money, version: 1 })).toEqual({
      versions: [{ subject: orders, version: 1 }],
      omitted: 0,
    })
  },
)

test('shows a soft-deleted version, and rejects unknown subjects and invalid requests', async () => {
  const { harness, register, sendRequest } = await start()
  await register('money', MONEY)
  await sendRequest('DELETE /subjects/money')
  expect((await harness.sendRequest('subject', { subject: 'money' })).versions).toEqual([])
  expect((await harness.sendRequest('subjectVersion', { subject: 'money', version: 1 })).id).toBe(1)
  await expect(harness.sendRequest('subject', { subject: 'none' })).rejects.toThrow('HTTP 404')
  await expect(
    harness.sendRequest('subjectVersion', { subject: 'money', version: 0 }),
  ).rejects.toThrow("Invalid version '0': expected a positive integer.")
  const subjects = Array.from({ length: 201 }, String)
  await expect(harness.sendRequest('subjectSummaries', { subjects })).rejects.toThrow('at most 200')
})

test('works with a registry that has custom schema types and few endpoints', async () => {
  const { harness } = await start({
    '/subjects/s/versions': [3, 1],
    '/subjects/s/versions/3?deleted=true': { id: 7, version: 3, schemaType: 'XSD', schema: '<a/>' },
    '/config': { compatibility: 'NONE' },
  })
  expect(await harness.sendRequest('subject', { subject: 's' })).toEqual({
    versions: [1, 3],
    compatibility: { level: 'NONE', isInherited: true },
  })
  const name = { subject: 's', version: 3 }
  expect(await harness.sendRequest('subjectVersion', name)).toMatchObject({
    type: 'XSD',
    text: '<a/>',
  })
  expect(await harness.sendRequest('referrers', name)).toEqual({ versions: null, omitted: 0 })
})

test('explains how to configure a registry if there is none', async () => {
  const harness = await ConsoleHarness.start()
  await expect(harness.sendRequest('subject', { subject: 's' })).rejects.toThrow(
    '--schema-registry URL',
  )
})

test('indents a schema without changing its numbers or the order of its properties', () => {
  expect(readableSchema('{"b":{"default":9007199254740993},"1":[1.0,"x"],"c":{}}')).toBe(
    '{\n  "b": { "default": 9007199254740993 },\n  "1": [1.0, "x"],\n  "c": {}\n}',
  )
})

const newSchema = ({ schema }: { schema: string }, more = {}) => {
  return { subject: 'a/b', type: 'AVRO', text: schema, references: [], ...more }
}

test('registers a subject and a version, and says why it registers nothing', async () => {
  const { harness } = await start()
  const send = (schema) => harness.sendRequest('registerSchema', newSchema(schema))
  expect(await send(avro('id'))).toEqual({ id: 1, version: 1, isNew: true })
  expect(await send(avro('id', withDefault('note')))).toEqual({ id: 2, version: 2, isNew: true })
  expect(await send(avro('id'))).toEqual({ id: 1, version: 1, isNew: false })
  await expect(send(avro('id', 'city'))).rejects.toMatchObject({
    status: 409,
    message: expect.stringMatching(/^The schema was not registered.*BACKWARD.*city/),
  })
  await expect(send({ schema: '{' })).rejects.toMatchObject({ status: 422 })
  expect((await harness.sendRequest('subject', { subject: 'a/b' })).versions).toEqual([1, 2])
})

test('registers references, and finds the subject of a Protobuf import', async () => {
  const { harness, register } = await start()
  const send = (schema) => harness.sendRequest('registerSchema', schema)
  await register('money', MONEY)
  await send(newSchema(PRICED, { references: PRICED.references }))
  const proto = (subject: string, schema: string) =>
    send(newSchema({ schema: `syntax = "proto3"; ${schema}` }, { subject, type: 'PROTOBUF' }))
  await proto('city.proto', 'message City {}')
  await proto('trips', 'import "city.proto"; message Trip { City to = 1; }')
  const { references } = await harness.sendRequest('subjectVersion', {
    subject: 'trips',
    version: 1,
  })
  expect(references).toEqual([{ name: 'city.proto', subject: 'city.proto', version: 1 }])
})

test('rejects a new version if the subject has got another one since the form was opened', async () => {
  const { harness, register } = await start()
  const add = (latest: number | undefined, field: string) => {
    const { schema: text } = avro('id', withDefault(field))
    const schema = { subject: 's', type: 'AVRO', text, references: [] }
    return harness.sendRequest('registerSchema', { ...schema, seen: subjectVersion(latest) })
  }
  await add(undefined, 'a')
  await expect(add(undefined, 'b')).rejects.toThrow('Subject s has changed')
  await register('s', avro('id', withDefault('c')))
  await expect(add(1, 'b')).rejects.toThrow('Subject s has changed')
  expect(await add(2, 'b')).toMatchObject({ version: 3 })
})
