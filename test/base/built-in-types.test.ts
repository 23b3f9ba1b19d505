// Values from another realm stand in for what Node hands to code that runs in Jest's sandbox.
// test/e2e/installed-fixture/jest-sandbox.test.cjs runs under Jest itself.
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { isBytes, isError, isMap, isPromise, isRegExp } from '../../base/built-in-types.ts'
import { Deadlines } from '../../base/deadlines.ts'
import { VirtualClock } from '../../base/virtual-clock.ts'
import { Metadata } from '../../protocol/api/03-metadata.ts'
import { BufferPool } from '../../src/net/buffer-pool.ts'
import { Peer } from '../../src/net/peer.ts'
import { serializeChecked } from '../../src/addons/streams/binary-serde.ts'
import { shortageOf } from '../../storage/fs/shortage.ts'

test.each([
  [isError, 'new TypeError("a")', '({ name: "Error", message: "a" })'],
  [isBytes, 'new Uint8Array(1)', 'new Uint16Array(1)'],
  [isMap, 'new Map()', 'new Set()'],
  [isRegExp, '/a/', '"a"'],
  [isPromise, 'Promise.resolve()', '({ then: 1 })'],
])('%o recognises %s from any realm, but not %s', (isKind, right, wrong) => {
  expect(isKind(runInNewContext(right))).toBe(true)
  for (const other of [runInNewContext(wrong), null, undefined]) expect(isKind(other)).toBe(false)
})

test('isError distinguishes the kinds of errors from another realm', () => {
  const error = runInNewContext('new RangeError("a")')
  expect(isError(error, RangeError)).toBe(true)
  expect(isError(error, TypeError)).toBe(false)
  expect(isError(AbortSignal.abort().reason)).toBe(true)
})

test('reports a connection error that comes from another realm', () => {
  const rejected = runInNewContext('new Error("connect ECONNREFUSED")')
  const clock = new VirtualClock()
  const peer = new Peer({
    network: {
      listen: () => Promise.reject(new Error('not used')),
      connect: (_address, _events, connected) => clock.endOfTurn(() => connected(rejected)),
    },
    clock,
    deadlines: new Deadlines(clock),
    pool: new BufferPool(),
    address: { host: '127.0.0.1', port: 1 },
    clientId: 'me',
    requestTimeoutMs: 1000,
    maxFrameBytes: 1000,
    maxInFlight: 1,
  })
  const results = []
  peer.request(Metadata, 0, { topics: [] }, (result) => results.push(result))
  clock.settle()
  expect(results).toMatchObject([{ code: 'CONNECT_FAILED', cause: rejected }])
})

test('a full disk is recognised in an error from another realm', () => {
  const full = runInNewContext('Object.assign(new Error("full"), { code: "ENOSPC" })')
  expect(shortageOf(new Error('append failed', { cause: full }))).toBe('space')
})

test('a serde may return bytes from another realm', () => {
  const bytes = runInNewContext('new Uint8Array([7])')
  expect(serializeChecked({ serialize: () => bytes, deserialize: () => 7 }, 7)).toBe(bytes)
})
