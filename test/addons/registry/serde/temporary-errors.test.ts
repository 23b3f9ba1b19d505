// Injects temporary errors into each request that an operation of the registry client sends.
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { silentLogger } from '../../../../base/logger.ts'
import { sleep } from '../../../../base/retry.ts'
import { openRegistryPort } from '../../../../src/addons/registry/index.ts'
import { openValueSerde, RegistryClient } from '../../../../src/addons/registry/serde/index.ts'
import type { RegistryError } from '../../../../src/addons/registry/serde/index.ts'
import * as admin from '../../../../src/addons/registry/serde/subject-admin.ts'
import { retryAfterMsOf, TEMPORARY_STATUSES } from '../../../../src/net/rest/temporary-errors.ts'
import { sampleOf } from '../../../support/sample.ts'
import { order, reply, type Send, standIn, V1, V3 } from './stand-in.ts'

const ITEM = { type: 'PROTOBUF', text: 'syntax = "proto3"; message Item {}' } as const
const BOX = {
  type: 'PROTOBUF',
  text: 'syntax = "proto3"; import "item.proto"; message Box { Item item = 1; }',
} as const
const RECORD_OF_V1 = Buffer.from('000000000102', 'hex')

type Operation = (client: RegistryClient) => Promise<unknown>

/** Each key starts with the name of the method or function that it covers. */
const OPERATIONS: Record<string, Operation> = {
  schema: async (client) => (await client.schema(4, 'box')).schema.canonical,
  currentSchema: async (client) => (await client.currentSchema(1)).schema.canonical,
  version: async (client) => (await client.version('box')).id,
  findOutdated: (client) => client.schema(1).then(() => client.findOutdated()),
  latestVersion: (client) => client.latestVersion('o'),
  history: async (client) => (await client.history('o')).map(({ id }) => id),
  subjectsOf: (client) => client.subjectsOf(1),
  request: (client) => client.request('PUT', '/mode/o', { mode: 'READONLY' }),
  subjects: (client) => client.subjects(),
  versions: (client) => client.versions('o'),
  storedVersion: (client) => client.storedVersion('o', 1),
  effectiveCompatibility: (client) => client.effectiveCompatibility('box'),
  effectiveConfig: (client) => client.effectiveConfig('box'),
  setCompatibility: (client) => client.setCompatibility('o', 'NONE'),
  referencedBy: (client) => client.referencedBy('item.proto', 1),
  versionsWithId: (client) => client.versionsWithId(2),
  versionIn: (client) => client.versionIn('o', 2),
  register: async (client) => (await client.register('box2', BOX)).id,
  submit: (client) => client.submit('o', V1, { isLookUp: true }),
  validate: async (client) => (await client.validate('box2', BOX, true)).canonical,
  bodyOf: (client) => client.bodyOf('box2', BOX),
  importsOf: (client) => client.importsOf('box2', BOX),
  'addVersion of a new schema': (client) => admin.addVersion(client, 'o', V3),
  'addVersion of a known schema': (client) => admin.addVersion(client, 'o', V1),
  'checkSchema of a new subject': (client) => admin.checkSchema(client, 'new', V1, undefined),
  'checkSchema of an incompatible schema': (client) =>
    admin.checkSchema(client, 'o', order({ name: 'id', type: 'string' }), undefined),
  'deleteVersions of the latest version': (client) =>
    admin.deleteVersions(client, 'o', 'latest', false),
  openValueSerde: async (client) => {
    const options = { subject: 'o', schema: undefined, isLookUp: false, message: undefined }
    const serde = await openValueSerde(client, options)
    await serde.prepare(RECORD_OF_V1)
    return serde.deserialize(RECORD_OF_V1)
  },
}

test('the table has every operation that sends a request', () => {
  const withoutRequest = ['constructor', 'known', 'cached', 'unexpectedResponse']
  const names = [...Object.getOwnPropertyNames(RegistryClient.prototype), ...Object.keys(admin)]
  const covered = Object.keys(OPERATIONS).map((key) => key.split(' ')[0])
  const missing = names.filter((name) => !covered.includes(name) && !withoutRequest.includes(name))
  expect(missing.toSorted()).toEqual(['inBatches', 'nullIfRejected'])
})

interface Fault {
  readonly status: number
  /** The number of the first request that fails. */
  readonly at: number
  readonly count: number
  readonly isApplied: boolean
}

async function run(operation: Operation, fault?: Fault) {
  const { serve, connect, play, direct } = await standIn()
  await play(direct.submit('item.proto', ITEM))
  await play(direct.submit('box', BOX))
  await play(direct.setCompatibility('box', 'FULL'))
  const methods: string[] = []
  const send: Send = async (call) => {
    const number = methods.push(call.method) - 1
    if (!fault || number < fault.at || number >= fault.at + fault.count) return serve(call)
    if (fault.isApplied) await serve(call)
    return reply(fault.status, { message: 'Later' })
  }
  const outcome: { result?: unknown; error?: RegistryError } = await play(
    operation(connect({ send, timeoutMs: 200 })),
  ).then(
    (result) => ({ result }),
    (error: RegistryError) => ({ error }),
  )
  const state = await Promise.all(
    ['/schemas', '/config/o?defaultToGlobal=true'].map((path) => direct.request('GET', path)),
  )
  return { ...outcome, state: JSON.stringify(state).replaceAll(/"ts":\d+/g, ''), methods }
}

describe.each(sampleOf(Object.entries(OPERATIONS), 4))('%s', (_, operation) => {
  test('has the same result and effect after each temporary error in each request', async () => {
    const healthy = await run(operation)
    const untouched = await run(() => Promise.resolve())
    expect([healthy.error, healthy.methods.length > 0]).toEqual([undefined, true])
    for (const [at, method] of healthy.methods.entries()) {
      for (const [status, kind] of TEMPORARY_STATUSES) {
        for (const isApplied of [false, true]) {
          // By its definition, such a status never follows a deletion that was made.
          if (method === 'DELETE' && isApplied && kind === 'not-applied') continue
          const fault = { status, at, count: 1, isApplied }
          const { result, error, state } = await run(operation, fault)
          const isUnknown = method === 'DELETE' && kind === 'maybe-applied'
          expect({ fault, result, state, problem: error?.message }).toEqual({
            fault,
            result: isUnknown ? undefined : healthy.result,
            state: isUnknown && !isApplied ? untouched.state : healthy.state,
            problem: isUnknown ? expect.stringContaining('The outcome is unknown.') : undefined,
          })
        }
      }
    }
  })

  test('never takes a lasting temporary error for a result', async () => {
    const healthy = await run(operation)
    for (const at of healthy.methods.keys()) {
      for (const status of [429, 503]) {
        const fault = { status, at, count: Infinity, isApplied: false }
        const { result, error } = await run(operation, fault)
        // A registration that has succeeded is reported, with its details unknown.
        expect(error ?? result).toMatchObject(error ? { status } : { version: null, isNew: null })
      }
    }
  })
})

test.each([
  ['a number of seconds', () => '7'],
  ['a date', (now: number) => new Date(now + 7000).toUTCString()],
])('no request is sent before a Retry-After with %s, and the wait is reported', async (_, text) => {
  const { clock, serve, connect, play } = await standIn()
  const start = clock.monotonic()
  const events: string[] = []
  const note = (event: string) =>
    events.push(`${event} at ${Math.round((clock.monotonic() - start) / 1000)}`)
  const send: Send = async (call) =>
    note('request') === 1 ? { ...reply(429, {}), retryAfter: text(clock.now()) } : serve(call)
  const client = connect({ send, onOutage: () => note('report') })
  expect(await play(client.versions('o'))).toEqual([1, 2])
  expect(events).toEqual(['request at 0', 'report at 0', 'request at 7'])
})

test('a Retry-After beyond the deadline fails at once, and delays later calls too', async () => {
  const { clock, serve, connect, play } = await standIn()
  let count = 0
  const send: Send = async (call) =>
    ++count === 1 ? { ...reply(429, {}), retryAfter: '45' } : serve(call)
  const client = connect({ send })
  const start = clock.monotonic()
  for (let i = 0; i < 2; i++) await expect(play(client.schema(1))).rejects.toThrow('HTTP 429')
  expect([count, clock.monotonic() - start < 100]).toEqual([1, true])
  clock.advance(45_000)
  expect((await play(client.schema(1))).id).toBe(1)
})

test('a temporary error is not cached', async () => {
  const { serve, connect, play } = await standIn()
  let isDown = true
  const client = connect({ send: async (call) => (isDown ? reply(503, {}) : serve(call)) })
  await expect(play(client.schema(1))).rejects.toThrow('HTTP 503')
  isDown = false
  expect(client.known(1)).toBeUndefined()
  expect((await play(client.schema(1))).id).toBe(1)
})

test("a gateway's 404 does not make a schema ID unknown", async () => {
  const { serve, connect, play } = await standIn()
  const send: Send = async (call) =>
    call.target.startsWith('/schemas/') ? { status: 404, body: 'no backend' } : serve(call)
  const options = { subject: 'o', schema: undefined, isLookUp: false, message: undefined }
  const serde = await play(openValueSerde(connect({ send }), options))
  await expect(play(serde.prepare(RECORD_OF_V1)!)).rejects.toThrow('Unexpected response')
})

test('a refused connection and a missing subject fail without a wait', async () => {
  const { clock, connect, play, direct } = await standIn()
  const start = clock.monotonic()
  await expect(play(direct.versions('none'))).rejects.toMatchObject({ status: 404 })
  const refused = play(admin.deleteVersions(connect({}), 'o', 1, false))
  await expect(refused).rejects.toMatchObject({ status: 0, isOutcomeUnknown: false })
  expect(clock.monotonic() - start).toBeLessThan(50)
})

test.each([
  ['a server error', () => Promise.reject(new Error('down'))],
  ['no response', () => new Promise<never>(() => {})],
])('a deletion skips a URL that is down, but stops at one with %s', async (_, respond) => {
  const { clock, network, connect, play } = await standIn()
  const reached: number[] = []
  for (const port of [2, 3]) {
    const address = { host: '127.0.0.1', port }
    const server = await openRegistryPort({ network, clock, log: silentLogger, address })
    server.serve(() => (reached.push(port), respond()))
  }
  const client = connect({ url: 'http://localhost:1,http://localhost:2,http://localhost:3' })
  const deletion = play(admin.deleteVersions(client, 'o', 'latest', false))
  await expect(deletion).rejects.toMatchObject({ isOutcomeUnknown: true })
  expect(reached).toEqual([2])
})

test('a registration that ends with a server error has an unknown outcome', async () => {
  const { connect, play } = await standIn()
  const client = connect({ send: async () => reply(504, {}) })
  const errorOf = (isLookUp: boolean) =>
    play(client.submit('o', V3, { isLookUp })).catch((error) => error)
  expect((await errorOf(false)).message).toContain('The outcome is unknown.')
  expect((await errorOf(true)).isOutcomeUnknown).toBe(false)
})

test('a reset connection is retried briefly, but never for a deletion', async () => {
  const { clock, network, connect, play } = await standIn()
  const address = { host: '127.0.0.1', port: 2 }
  const server = await openRegistryPort({ network, clock, log: silentLogger, address })
  server.serve(async () => ({ type: 'application/json', body: '[1]' }))
  let resets = 0
  const resetting: typeof network.connect = (to, events, connected, tls) => {
    const bytes: typeof events.bytes = resets-- > 0 ? () => events.closed(null) : events.bytes
    return network.connect(to, { ...events, bytes }, connected, tls)
  }
  const after = (count: number, operation: Operation) => {
    resets = count
    const own = Object.create(network, { connect: { value: resetting } })
    return play(operation(connect({ url: 'http://localhost:2', network: own })))
  }
  expect(await after(2, (client) => client.versions('o'))).toEqual([1])
  const deletion = after(1, (client) => admin.deleteVersions(client, 'o', 'latest', false))
  await expect(deletion).rejects.toMatchObject({ isOutcomeUnknown: true })
  // A port that speaks another protocol resets every connection.
  const start = clock.monotonic()
  const read = after(Infinity, (client) => client.versions('o'))
  await expect(read).rejects.toMatchObject({ status: 0, isTemporary: false })
  expect(clock.monotonic() - start).toBeLessThan(500)
})

test.each([
  'Sun, 06 Nov 2033 08:49:37 GMT',
  'Sunday, 06-Nov-33 08:49:37 GMT',
  'Sun Nov  6 08:49:37 2033',
])('the Retry-After %s is in UTC, whatever the local time zone', async (retryAfter) => {
  const { clock } = await standIn()
  vi.stubEnv('TZ', 'America/New_York')
  onTestFinished(() => void vi.unstubAllEnvs())
  vi.spyOn(clock, 'now').mockReturnValue(Date.UTC(2033, 10, 6, 8, 49, 30))
  expect(retryAfterMsOf(clock, { status: 429, retryAfter })).toBe(7000)
})

test.each([
  [{ status: 429, body: 'Later', retryAfter: '120' }, /HTTP 429 \(Retry-After: 120 s\): Later$/],
  [{ status: 503, body: '\n' }, /HTTP 503\. The outcome is unknown/],
  [{ status: 401, body: '' }, /HTTP 401\. Add credentials/],
])('describes the response %j', async (response, expected) => {
  const { connect, play } = await standIn()
  const client = connect({ send: async () => response })
  await expect(play(client.setCompatibility('o', 'NONE'))).rejects.toThrow(expected)
})

test('reports a request without a response, and no other', async () => {
  const { clock, serve, connect, play } = await standIn()
  const onSilence = vi.fn<(message: string) => void>()
  const send: Send = (call) => sleep(clock, 6000).then(() => serve(call))
  await play(connect({ send: serve, onSilence }).versions('o'))
  await play(connect({ send, onSilence }).versions('o'))
  expect(onSilence.mock.calls).toEqual([
    ['No response from the schema registry at http://localhost:8081 for 5 s'],
  ])
})
