// Flips one bit in each byte of each file, after clean and unclean shutdowns, and then opens and
// reads the whole log. Either the records are correct or the corruption is reported. A corrupt
// index must never cause a wrong read. The seed selects the bit, the codec and the length of the
// log.
import { describe, expect, test } from 'vitest'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { BatchView, checkBatch } from '../../../protocol/records/batch.ts'
import { buildControlBatch } from '../../../protocol/records/control.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { readFile, removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { LeaderEpochs } from '../../../storage/log/epochs.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import type { Log } from '../../../storage/log/log.ts'
import { sampledTest } from '../../support/full-test.ts'
import { offsetForTimestamp } from './searches.ts'
import { verifyLog } from '../../../storage/inspect/verify.ts'
import { seedsOf } from '../../support/seeds.ts'
import { summary } from './log-check.ts'
import { LogKit, NOW, collect, records } from './log-kit.ts'
import { STRIDE } from '../../support/sample.ts'

const DIRECTORY = '/logs/t-0'
const CODECS = 5
const search = { codecs: new Codecs(), maxDecompressedBytes: 1e6 }

interface Plan {
  readonly rounds: number
  readonly codec: number
  /** Returns the bit to flip in the next byte. */
  nextBit(): number
}

function planOf(seed: number): Plan {
  const random = seededRandom(seed)
  return {
    rounds: 2 + ((seed - 1) % 3),
    codec: (seed - 1) % CODECS,
    nextBit: () => 1 << randomBelow(random, 8),
  }
}

/** Creates three or more segments, with idempotent batches and transactions that span a roll. */
function filledLog({ rounds, codec }: Plan): LogKit {
  const kit = new LogKit({ segmentBytes: 500, indexIntervalBytes: 100 })
  const append = (producerId: number, transactional: boolean, partitionLeaderEpoch: number) => {
    const baseOffset = kit.log.logEndOffset
    const ids = { producerId, producerEpoch: 0, baseSequence: baseOffset, transactional }
    const timestamp = NOW + baseOffset * 10
    const fields = { baseOffset, partitionLeaderEpoch, timestamp, codec, ...ids, text: 'text' }
    const batch = records(2, fields, search.codecs)
    kit.log.append(batch, 0, batch.length, partitionLeaderEpoch)
  }
  const end = (producerId: number, type: number, partitionLeaderEpoch: number) => {
    const baseOffset = kit.log.logEndOffset
    const ids = { producerId, producerEpoch: 0, transactional: true }
    const value = Buffer.from('000000000001', 'hex')
    const timestamp = NOW + baseOffset * 10
    const place = { baseOffset, partitionLeaderEpoch, ...ids }
    const marker = buildControlBatch([{ type, value }], timestamp, place)
    kit.log.append(marker, 0, marker.length, partitionLeaderEpoch)
  }
  for (let round = 0; round < rounds; round++) {
    append(1, false, round)
    append(5, true, round)
    append(6, true, round)
    append(5, true, round)
    end(5, 0, round)
    append(1, false, round)
    end(6, round % 2, round)
  }
  expect(kit.log.sync()).toBeUndefined()
  return kit
}

interface Truth {
  readonly batches: readonly Buffer[]
  readonly end: number
  readonly aborted: string
  readonly producers: string
  readonly epochs: string
  readonly files: ReadonlyMap<string, Buffer>
}

function truthOf(kit: LogKit): Truth {
  const { log, memory } = kit
  const batches: Buffer[] = []
  log.forEachBatch(0, (batch) => {
    batches.push(Buffer.from(batch.buffer.subarray(batch.start, batch.end)))
  })
  expect(log.segmentCount).toBeGreaterThanOrEqual(3)
  const known = { batches, end: log.logEndOffset, ...stateOf(log) }
  return { ...known, files: filesOf(memory) }
}

function stateOf(log: Log): { aborted: string; producers: string; epochs: string } {
  return {
    aborted: JSON.stringify(
      log.abortedTxns(0, Infinity).map(({ producerId, firstOffset, lastOffset }) => {
        return [producerId, firstOffset, lastOffset]
      }),
    ),
    producers: JSON.stringify([...summary(log.producers)].sort(([one], [other]) => one - other)),
    epochs: log.leaderEpochs.format(),
  }
}

function filesOf(memory: LogKit['memory']): Map<string, Buffer> {
  const names = memory.readdir(DIRECTORY)
  return new Map(names.map((name) => [name, readFile(memory, `${DIRECTORY}/${name}`)!]))
}

function restore({ memory }: LogKit, files: ReadonlyMap<string, Buffer>): void {
  for (const name of memory.readdir(DIRECTORY)) {
    if (!files.has(name)) removeFile(memory, `${DIRECTORY}/${name}`)
  }
  for (const [name, bytes] of files) writeFile(memory, `${DIRECTORY}/${name}`, bytes)
}

/** Checks every kind of query against the expected results. */
function readThrough(log: Log, truth: Truth): void {
  expect(log.logEndOffset).toBe(truth.end)
  for (const bytes of truth.batches) {
    const batch = new BatchView(bytes)
    const { lastOffset, maxTimestamp } = batch
    const found = collect(log.read(lastOffset, bytes.length, { minOneMessage: true }))
    expect(found.equals(bytes)).toBe(true)
    expect(offsetForTimestamp(log, maxTimestamp, search)?.offset).toBe(lastOffset)
  }
  expect(stateOf(log)).toEqual({
    aborted: truth.aborted,
    producers: truth.producers,
    epochs: truth.epochs,
  })
}

/**
 * Counts the batches that differ from the original. Every other batch must be served unchanged, or
 * the log must report corruption.
 */
function wrongBatches(kit: LogKit, truth: Truth): number {
  let wrong = 0
  for (const bytes of truth.batches) {
    const { lastOffset, sizeInBytes } = new BatchView(bytes)
    try {
      const found = collect(kit.log.read(lastOffset, sizeInBytes, { minOneMessage: true }))
      if (!found.subarray(0, bytes.length).equals(bytes)) wrong++
    } catch (error) {
      expect(error).toBeInstanceOf(LogFailure)
      wrong++
    }
  }
  return wrong
}

/** Returns the files in which `samsa log verify` finds a problem. */
function verifiedFiles({ memory }: LogKit): string[] {
  // Pass the log start offset, as the checkpoint of a data directory would.
  const found = verifyLog(memory, DIRECTORY, { logStartOffset: 0 }).filter(
    ({ severity }) => severity !== 'note',
  )
  return found.map(({ file }) => file)
}

/**
 * Returns true if the entry now names another offset of the same batch, as old Apache Kafka
 * versions did.
 */
function isStillTrue(
  { batches, files }: Truth,
  name: string,
  { at, flipped }: { readonly at: number; readonly flipped: Buffer },
): boolean {
  const entry = at - (at % 12)
  const base = Number(name.slice(0, 20))
  const was = base + files.get(name)!.readInt32BE(entry + 8)
  const is = base + flipped.readInt32BE(entry + 8)
  return (
    at - entry >= 8 &&
    batches.some((bytes) => {
      const { baseOffset, lastOffset } = new BatchView(bytes)
      return lastOffset === was && is >= baseOffset && is <= lastOffset
    })
  )
}

/**
 * Returns true for the fields that the CRC does not cover: the base offset and the leader epoch.
 */
function isUncovered(file: Buffer, at: number): boolean {
  for (let start = 0; start < file.length;) {
    const size = file.readInt32BE(start + 8) + 12
    const within = at - start
    if (within < size) return within < 8 || (within >= 12 && within < 16)
    start += size
  }
  return false
}

function startOfBatch(file: Buffer, at: number): number[] {
  let start = 0
  while (start + 12 + file.readInt32BE(start + 8) <= at) start += 12 + file.readInt32BE(start + 8)
  // A base offset that is too large is detected at the next batch.
  return [start, start + 12 + file.readInt32BE(start + 8)]
}

const stops = [
  { cleanShutdown: true, scans: 'tail' },
  { cleanShutdown: false, scans: 'all' },
] as const

describe.each(seedsOf(1, 1))('seed %i: a flipped bit', (seed) => {
  sampledTest(2).each(stops)(
    'in an index or epoch checkpoint does not change any read ($scans)',
    (stop) => {
      const plan = planOf(seed)
      const kit = filledLog(plan)
      kit.log.close()
      kit.open({ recoveryPoint: kit.log.recoveryPoint })
      const truth = truthOf(kit)
      for (const [name, bytes] of truth.files) {
        if (!/\.(index|timeindex|txnindex)$|^leader-epoch/.test(name)) continue
        for (let at = 0; at < bytes.length; at += STRIDE) {
          restore(kit, truth.files)
          const flipped = Buffer.from(bytes)
          const bit = plan.nextBit()
          flipped[at]! ^= bit
          writeFile(kit.memory, `${DIRECTORY}/${name}`, flipped)
          try {
            const told = LeaderEpochs.parse(flipped.toString())?.format()
            const isTrue =
              told === truth.epochs ||
              (name.endsWith('.timeindex') && isStillTrue(truth, name, { at, flipped }))
            if (!isTrue) expect(verifiedFiles(kit)).toContain(`${DIRECTORY}/${name}`)
            kit.open({ ...stop, recoveryPoint: truth.end })
            // The log trusts epochs that no scanned batch contradicts. Only verify detects the
            // change.
            const isBelieved = kit.log.leaderEpochs.format() === told
            const { epochs } = isBelieved ? stateOf(kit.log) : truth
            readThrough(kit.log, { ...truth, epochs })
          } catch (error) {
            throw new Error(`${name}, byte ${at}, bit ${bit}: ${String(error)}`, { cause: error })
          }
          kit.log.abandon()
        }
      }
    },
  )

  sampledTest(2).each(stops)(
    'in a producer snapshot is detected and causes a replay ($scans)',
    (stop) => {
      const plan = planOf(seed)
      const kit = filledLog(plan)
      kit.log.close()
      kit.open({ recoveryPoint: kit.log.recoveryPoint })
      const truth = truthOf(kit)
      const names = [...truth.files.keys()].filter((name) => name.endsWith('.snapshot'))
      for (const name of names) {
        const bytes = truth.files.get(name)!
        for (let at = 0; at < bytes.length; at += STRIDE) {
          restore(kit, truth.files)
          const flipped = Buffer.from(bytes)
          flipped[at]! ^= plan.nextBit()
          writeFile(kit.memory, `${DIRECTORY}/${name}`, flipped)
          kit.reports.length = 0
          expect(verifiedFiles(kit)).toContain(`${DIRECTORY}/${name}`)
          kit.open({ ...stop, recoveryPoint: truth.end })
          readThrough(kit.log, truth)
          const isRead = stop.cleanShutdown && name === names.at(-1)
          const told = kit.reports.filter(({ what }) => what === 'snapshot dropped')
          if (isRead) expect(told.map(({ file }) => file)).toEqual([`${DIRECTORY}/${name}`])
          kit.log.abandon()
        }
      }
    },
  )

  sampledTest(2).each(stops)(
    'in a segment is reported by file and byte, or affects only its batch ($scans)',
    (stop) => {
      const plan = planOf(seed)
      const kit = filledLog(plan)
      kit.log.close()
      kit.open({ recoveryPoint: kit.log.recoveryPoint })
      const truth = truthOf(kit)
      const last = [...truth.files.keys()].findLast((name) => name.endsWith('.log'))
      let rejected = 0
      for (const [name, bytes] of truth.files) {
        if (!name.endsWith('.log')) continue
        for (let at = 0; at < bytes.length; at += STRIDE) {
          restore(kit, truth.files)
          const flipped = Buffer.from(bytes)
          const bit = plan.nextBit()
          flipped[at]! ^= bit
          writeFile(kit.memory, `${DIRECTORY}/${name}`, flipped)
          const where = `${name}, byte ${at}, bit ${bit}`
          const isScanned = !stop.cleanShutdown
          const found = verifyLog(kit.memory, DIRECTORY, { logStartOffset: 0 })
          // If the changed epoch fits between its neighbors, only the epoch checkpoint contradicts
          // it.
          const isNamed = found.some(
            ({ file, position, severity }) =>
              (file.endsWith(name) && startOfBatch(bytes, at).includes(position)) ||
              (file.endsWith('leader-epoch-checkpoint') && severity === 'error'),
          )
          // No later batch can contradict the offset of the last batch.
          const isLast = name === last && startOfBatch(bytes, at)[1] === bytes.length
          if (!isLast || !isUncovered(bytes, at)) expect(isNamed, where).toBe(true)
          try {
            kit.open({ ...stop, recoveryPoint: stop.cleanShutdown ? truth.end : 0 })
          } catch (error) {
            rejected++
            expect(error, where).toBeInstanceOf(LogFailure)
            const { damage } = error as LogFailure
            expect(damage?.file, where).toBe(`${DIRECTORY}/${name}`)
            expect(startOfBatch(bytes, at), where).toContain(damage?.position)
            continue
          }
          // Corruption in the last batch of the log cannot be distinguished from a torn write.
          const isTorn = kit.log.logEndOffset < truth.end
          if (isScanned && !isTorn) expect(isUncovered(bytes, at), where).toBe(true)
          if (!isTorn) expect(wrongBatches(kit, truth), where).toBeGreaterThan(0)
          kit.log.abandon()
        }
      }
      expect(rejected).toBeGreaterThan(10)
    },
  )
})

test('the CRC detects a flipped bit in a batch', () => {
  const batch = records(2, { baseOffset: 0 })
  for (let at = 16; at < batch.length; at++) {
    const flipped = Buffer.from(batch)
    flipped[at]! ^= 1
    expect(checkBatch(flipped, 0, flipped.length)).toBeDefined()
  }
})
