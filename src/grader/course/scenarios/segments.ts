// Stage 3: segment files, their index, and recovery.
import { appendFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { BatchView } from '../../../../protocol/records/batch.ts'
import { TOPIC } from '../cluster.ts'
import { logDirOf, readIn, recordsIn, segmentNames, unreadableIn } from '../log-files.ts'
import { batchOf, LATEST, Orders } from '../orders.ts'
import { noHint, Rule } from '../rule.ts'
import type { Scenarios, Setup } from '../scenario.ts'
import { checkSegments, ENTRY_BYTES, fileName, ROLLING } from '../segment-checks.ts'

const LOG = `${TOPIC}-0`
/** The first eight batches fill a segment exactly. The next one has an index entry for "mno". */
const BATCHES = 'a b c d e f g h ij kl mno p'
const LETTERS = BATCHES.replaceAll(' ', '')

export const SEGMENTS: Scenarios = {
  'A full segment is rolled': segmentRolling,
  'The log survives a restart': restart,
  'A crash tears the last write': tornWrites,
  'A crash tears the first write of a segment': tornSegment,
}

async function segmentRolling(setup: Setup): Promise<void> {
  const { run, cluster, orders } = setup
  const { segmentBytes, indexIntervalBytes } = cluster.options
  run.note(`SEGMENT_BYTES is ${segmentBytes}, and INDEX_INTERVAL_BYTES is ${indexIntervalBytes}`)
  run.note(`A batch with one record has ${batchOf('a').length} bytes, except for that of "q"`)
  await orders.write(1, BATCHES)
  await orders.write(1, 'q', { records: batchOf('q', Buffer.alloc(segmentBytes)) })
  await orders.write(1, 'r')
  expectSegments(setup, [0, 8, 16, 17], ROLLING)
  orders.expectNoLoss()
  const indexing = new Rule(
    'Each segment has an index file, which is written before the batch is acknowledged. ' +
      'Add an entry for a batch that starts more than INDEX_INTERVAL_BYTES after the previous ' +
      "entry. It has the batch's last offset minus the segment's base offset, and its position, " +
      'as big-endian int32 values.',
  )
  checkSegments(cluster, 1, LOG, { indexRule: indexing })
  await expectLookups(setup, `${LETTERS}qr`)

  run.note('The first batch of partition 1 is larger than SEGMENT_BYTES')
  const second = new Orders(cluster, 1)
  await second.write(1, 'x', { records: batchOf('x', Buffer.alloc(segmentBytes)) })
  await second.write(1, 'y')
  await second.expectConsumed(1, 'xy')
  checkSegments(cluster, 1, `${TOPIC}-1`)
}

async function restart(setup: Setup): Promise<void> {
  const { run, cluster, orders } = setup
  await orders.write(1, BATCHES)
  await cluster.kill(1)
  rmSync(path.join(logDirOf(cluster, 1), fileName(0, 'index')), { force: true })
  run.note('The first index file was deleted')
  await cluster.restart(1)
  await orders.expectConsumed(1, LETTERS)
  noHint.expect('The next base offsets', await orders.write(1, 'q r s t'), [16, 17, 18, 19])
  expectSegments(setup, [0, 8, 19])
  checkSegments(cluster, 1, LOG)
  await expectLookups(setup, `${LETTERS}qrst`)

  await cluster.kill(1)
  writeFileSync(
    path.join(logDirOf(cluster, 1), fileName(8, 'index')),
    Buffer.from('0000000100000005', 'hex'),
  )
  run.note('The second index file was replaced by one with a wrong entry')
  await cluster.restart(1)
  noHint.expect('The latest offset', (await orders.listOffset(1, LATEST)).offset, 20)
  checkSegments(cluster, 1, LOG)
  await expectLookups(setup, `${LETTERS}qrst`)
}

async function tornWrites(setup: Setup): Promise<void> {
  const { run, cluster, orders } = setup
  const directory = logDirOf(cluster, 1)
  const damages: Record<string, (batch: Uint8Array) => Uint8Array> = {
    'a batch without its last bytes': (batch) => batch.subarray(0, -3),
    'the first 10 bytes of a batch': (batch) => batch.subarray(0, 10),
    'a batch with a wrong CRC and then an intact one': (batch) =>
      Buffer.concat([
        batch.with(batch.length - 2, 0),
        unacknowledgedBatch(new BatchView(batch).nextOffset),
      ]),
    'bytes that announce a negative length': (batch) => new Uint8Array(batch.length).fill(0x80),
    'zeros in place of a batch': (batch) => new Uint8Array(batch.length),
  }
  const recovery = new Rule(
    'At startup, truncate the file before the first batch that is incomplete or has a wrong CRC. ' +
      'Keep all earlier batches, and rebuild the index from them.',
  )
  await orders.write(1, 'a b c')
  for (const [i, [what, damage]] of Object.entries(damages).entries()) {
    const endOffset = 3 + i
    await cluster.kill(1)
    const entry = Buffer.alloc(ENTRY_BYTES)
    entry.writeInt32BE(endOffset + 2, 0)
    entry.writeInt32BE(readIn(directory, fileName(0)).length, 4)
    expectSegments(setup, [0])
    appendFileSync(path.join(directory, fileName(0)), damage(unacknowledgedBatch(endOffset)))
    appendFileSync(path.join(directory, fileName(0, 'index')), entry)
    run.note(`The crash left ${what} at the end of the log, and an index entry for it`)
    await cluster.restart(1)
    await orders.listOffset(1, LATEST)
    checkSegments(cluster, 1, LOG, { rule: recovery })
    await orders.write(1, LETTERS[endOffset]!)
    await orders.expectConsumed(1, LETTERS.slice(0, endOffset + 1))
    orders.expectNoLoss()
  }
}

async function tornSegment(setup: Setup): Promise<void> {
  const { run, cluster, orders } = setup
  const emptySegment = new Rule(
    'Recovery can leave the last segment empty. The log then ends at its base offset.',
  )
  await orders.write(1, 'a b c d e f g h')
  await cluster.kill(1)
  expectSegments(setup, [0])
  const torn = unacknowledgedBatch(8).subarray(0, 30)
  appendFileSync(path.join(logDirOf(cluster, 1), fileName(8)), torn)
  run.note(`The crash left ${fileName(8)} with the first 30 bytes of a batch`)
  await cluster.restart(1)
  emptySegment.expect('The next base offset', await orders.write(1, 'i'), [8])
  await orders.expectConsumed(1, 'abcdefghi')
  checkSegments(cluster, 1, LOG)

  await cluster.kill(1)
  appendFileSync(path.join(logDirOf(cluster, 1), fileName(8)), Buffer.alloc(80, 0x7f))
  run.note('The crash left bytes that announce a batch of 2 GB')
  await cluster.restart(1)
  await orders.expectConsumed(1, 'abcdefghi')
  checkSegments(cluster, 1, LOG)
}

function unacknowledgedBatch(baseOffset: number): Uint8Array {
  const batch = new BatchView(batchOf('xyz'))
  batch.setBaseOffset(baseOffset)
  return batch.buffer
}

function expectSegments({ cluster }: Setup, baseOffsets: readonly number[], rule = noHint): void {
  const unreadable = unreadableIn(logDirOf(cluster, 1))
  if (unreadable !== undefined) {
    throw noHint.failure('wrong-files', `${path.basename(unreadable)} has no read permission.`, {
      hint: 'Create directories with the octal mode 755, and files with the octal mode 644.',
    })
  }
  const names = segmentNames(logDirOf(cluster, 1))
  const expected = baseOffsets.map((offset) => fileName(offset))
  rule.expect(`The segments in DATA_DIR/${TOPIC}-0`, names, expected, 'wrong-files')
}

export async function expectLookups({ orders }: Setup, letters: string): Promise<void> {
  for (const [offset, letter] of letters.split('').entries()) {
    const { records } = await orders.fetch(1, offset, { partitionMaxBytes: 1 })
    const found = recordsIn(records!).find((record) => record.offset === offset)
    noHint.expect(`The record that a Fetch finds at offset ${offset}`, found?.value, letter)
  }
}
