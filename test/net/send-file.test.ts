// Tests sending regions of real files to real sockets, with and without the native module. Covers
// random parts and reader speeds, segments that are deleted, compacted or truncated during the
// send, and the limit per tick.
import { mkdtempSync, rmSync } from 'node:fs'
import { connect, type Socket as NodeSocket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { randomBelow, type Random, seededRandom } from '../../base/random.ts'
import { LoopbackPacing } from '../../src/net/congestion-control.ts'
import type { Socket } from '../../src/net/network.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { FILE_BYTES_PER_TICK, FileSendBudget } from '../../src/net/file-send-budget.ts'
import { nodeFileSystem } from '../../storage/fs/node-fs.ts'
import { FileRegion } from '../../storage/segment/file-region.ts'
import type { LogSlice, ReadOptions } from '../../storage/log/log-slice.ts'
import { TailCache } from '../../storage/segment/tail-cache.ts'
import { CleanerKit } from '../storage/cleaner/cleaner-kit.ts'
import { collect } from '../storage/log/log-kit.ts'
import { seedsOf } from '../support/seeds.ts'
import { stepUntil, tick } from '../support/until.ts'
import { sampleAt } from '../support/sample-at.ts'
import { fullTest } from '../support/full-test.ts'

const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-send-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

const MEGABYTE = 1 << 20
const material = Buffer.from(seededRandom(5).bytes(4 * MEGABYTE))
const handle = nodeFileSystem().open(path.join(scratch, 'material'), 'create')
afterAll(() => handle.close())
handle.write(material, 0, material.length, 0)
const FINAL = { cut: { position: Infinity }, isFinal: true }

/** Returns both ends of a connection. Nothing is read until `readAll` or `resume` is called. */
async function connected(clock = systemClock()) {
  let accepted: (socket: Socket) => void
  const server = new Promise<Socket>((resolve) => {
    accepted = resolve
  })
  const closed: (Error | null)[] = []
  const listening = await tcpNetwork({ clock }).listen({ host: '127.0.0.1', port: 0 }, (socket) => {
    accepted(socket)
    return {
      bytes: () => undefined,
      drained: () => undefined,
      closed: (error) => closed.push(error),
    }
  })
  const client = connect(listening.address.port, '127.0.0.1')
  client.pause()
  return { server: await server, client, closed, close: () => listening.close() }
}

/** Compares the received bytes with `expected`, pausing at random. */
async function readAll(client: NodeSocket, expected: readonly Buffer[], random: Random, rest = 0) {
  const whole = Buffer.concat(expected)
  let at = 0
  await new Promise<void>((resolve, reject) => {
    client.on('data', (chunk: Buffer) => {
      if (!whole.subarray(at, at + chunk.length).equals(chunk)) {
        reject(new Error(`other bytes between ${at} and ${at + chunk.length}`))
      }
      at += chunk.length
      if (rest === 0 || randomBelow(random, rest) > 0) return
      client.pause()
      setImmediate(() => setImmediate(() => client.resume()))
    })
    client.on('error', reject)
    client.on('close', () => resolve())
    client.resume()
  })
  expect(at).toBe(whole.length)
}

test.each(seedsOf(1, 6))(
  'sends buffers and file regions completely and in order, seed %i',
  async (seed) => {
    const random = seededRandom(seed)
    const { server, client, close } = await connected()
    const expected: Buffer[] = []
    let told = 0
    const entries = 20
    const parts = (): (Buffer | FileRegion)[] =>
      Array.from({ length: 1 + randomBelow(random, 5) }, () => {
        const length = 1 + randomBelow(random, randomBelow(random, 3) === 0 ? 2 * MEGABYTE : 5000)
        const at = randomBelow(random, material.length - length)
        const bytes = material.subarray(at, at + length)
        expected.push(bytes)
        return randomBelow(random, 2) === 0 ? bytes : new FileRegion(handle, at, length, FINAL)
      })
    const responses = Array.from({ length: entries }, parts)
    const reading = readAll(client, expected, random, [0, 2, 10][seed % 3])
    for (const response of responses) {
      server.send(response, () => told++)
      if (randomBelow(random, 3) === 0) await tick()
    }
    server.end()
    await reading
    expect(told).toBe(entries)
    await close()
  },
)

test.each([
  [64 * 1024 - 1, 'a file', false],
  [64 * 1024, 'a file', true],
  [64 * 1024, 'memory', true],
])(
  'sending %i bytes from %s ends the pacing of loopback listeners: %s',
  async (length, source, isLarge) => {
    const avoid = vi.spyOn(LoopbackPacing.prototype, 'avoid')
    onTestFinished(() => avoid.mockRestore())
    const { server, client, close } = await connected()
    const bytes = material.subarray(0, length)
    server.send([source === 'memory' ? bytes : new FileRegion(handle, 0, length, FINAL)])
    server.end()
    await readAll(client, [bytes], seededRandom(1))
    expect(avoid.mock.calls.length > 0).toBe(isLarge)
    await close()
  },
)

/**
 * Creates a log on disk without a tail cache. Its segments have several megabytes, and the last one
 * is active.
 */
function logOnDisk(name: string): CleanerKit {
  const kit = new CleanerKit({ segmentBytes: 8 * MEGABYTE, fileDeleteDelayMs: 0 })
  kit.fs = nodeFileSystem()
  kit.tail = new TailCache(0)
  kit.open({ directory: path.join(scratch, name), cleanShutdown: false })
  for (let i = 0; i < 20; i++) kit.put([[`key ${i % 4}`, material.toString('latin1', i, MEGABYTE)]])
  return kit
}

/** A read that must succeed. */
function sliceOf(kit: CleanerKit, offset: number, options: ReadOptions): LogSlice {
  const slice = kit.log.read(offset, 100 * MEGABYTE, options)
  if (slice === 'OFFSET_OUT_OF_RANGE') throw new Error(slice)
  return slice
}

const ALL = { minOneMessage: true, isFinal: true }

test.each(sampleAt([0], ['deleted', 'compacted']))(
  'a slow reader still receives all of a segment that is %s',
  async (how) => {
    const kit = logOnDisk(how)
    const expected = collect(sliceOf(kit, 0, ALL))
    expect(expected.length).toBeGreaterThan(5 * MEGABYTE)
    const { server, client, close } = await connected()
    const slice = sliceOf(kit, 0, ALL)
    server.send(slice.parts, () => slice.release())
    server.end()
    const segment = kit.log.segments().at(0)!
    const inode = nodeFileSystem().stat(segment.path)
    expect(inode).toBeDefined()
    if (how === 'deleted') {
      expect(kit.log.deleteRecordsBefore(kit.log.logEndOffset)).toBeUndefined()
      await stepUntil(() => {
        kit.clock.advance(1000)
        return nodeFileSystem().stat(segment.path) === undefined
      })
    } else {
      const cleaning = kit.begin()!
      for (let step = cleaning.step(MEGABYTE); step !== 'done'; step = cleaning.step(MEGABYTE)) {
        kit.clock.settle()
        await tick()
      }
      expect(kit.log.segments().at(0)!.writtenSize).toBeLessThan(expected.length)
    }
    await readAll(client, [expected], seededRandom(1), 3)
    kit.log.close()
    await close()
  },
)

fullTest('closes the connection instead of sending bytes that a truncation replaced', async () => {
  const kit = logOnDisk('truncated')
  const last = kit.log.segments().active()
  const { server, client, closed, close } = await connected()
  // Read as a follower does, so these records can still be truncated.
  const slice = sliceOf(kit, last.baseOffset, { minOneMessage: true })
  const before = collect(sliceOf(kit, last.baseOffset, ALL))
  // Queue more data than the socket can accept at once.
  const ahead = new FileRegion(handle, 0, material.length, FINAL)
  server.send([ahead, ahead, ahead, ...slice.parts], () => slice.release())
  expect(kit.log.truncateTo(last.baseOffset + 1)).toBeUndefined()
  for (let i = 0; i < 4; i++) kit.put([['other', 'x'.repeat(MEGABYTE)]])
  const sent = Buffer.concat([material, material, material, before])
  let at = 0
  client.on('data', (chunk: Buffer) => {
    expect(sent.subarray(at, at + chunk.length).equals(chunk)).toBe(true)
    at += chunk.length
  })
  client.resume()
  await stepUntil(() => closed.length > 0)
  expect(closed[0]).toMatchObject({ code: 'EIO' })
  expect(at).toBeLessThan(sent.length)
  client.destroy()
  kit.log.close()
  await close()
})

test('a fast reader gets at most the shared file send budget per tick', async () => {
  const held: (() => void)[] = []
  const { server, client, close } = await connected({
    ...systemClock(),
    endOfTurn: (run) => held.push(run),
  })
  let received = 0
  client.on('data', (chunk: Buffer) => {
    received += chunk.length
  })
  client.resume()
  const region = new FileRegion(handle, 0, FILE_BYTES_PER_TICK, FINAL)
  server.send([region, region, region])
  for (let turns = 1; turns <= 3; turns++) {
    const due = turns * FILE_BYTES_PER_TICK
    await stepUntil(() => received >= due)
    for (let i = 0; i < 20; i++) await tick()
    expect(received).toBe(due)
    for (const run of held.splice(0)) run()
    for (const run of held.splice(0)) run()
  }
  expect(server.unsent).toBe(0)
  client.destroy()
  await close()
})

test('responds to a request that arrived during a file send before sending more files', () => {
  const held = []
  const budget = new FileSendBudget({ endOfTurn: (run) => held.push(run) })
  const order = []
  budget.spend(FILE_BYTES_PER_TICK)
  budget.wait(() => order.push('files'))
  held.push(() => order.push('reply'))
  while (held.length > 0) held.shift()()
  expect(order).toEqual(['reply', 'files'])
})
