// Tests how a log restores its producers and aborted transactions from files that may be wrong.
import { describe, expect, test } from 'vitest'
import { removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { TxnIndex } from '../../../storage/segment/txn-index.ts'
import { CleanerKit } from '../cleaner/cleaner-kit.ts'

const PRODUCER = { producerId: 1, producerEpoch: 0, baseSequence: 0, transactional: true }

test('a snapshot restores a batch and a transaction at offset 0', () => {
  const kit = new CleanerKit()
  kit.put([['k', 'v']], PRODUCER)
  kit.log.close()
  expect(kit.open({ recoveryPoint: 1 }).producers.get(1)).toMatchObject({
    batches: [{ lastOffset: 0 }],
    currentTxnFirstOffset: 0,
  })
})

describe.each(['with', 'without'])('a transaction index %s a snapshot before it', (snapshot) => {
  const BASE = '/logs/t-0/00000000000000000001'
  const ABORTED = { producerId: 1, firstOffset: 3, lastOffset: 7, lastStableOffset: 8 }
  /** Only a replay from the snapshot can detect this damage. */
  const PLAUSIBLE: [string, object] = ['includes a committed transaction', { firstOffset: 1 }]

  test.each<[string, object]>([
    ['is correct', {}],
    ['names another producer', { producerId: 2 }],
    ['starts outside a transaction', { firstOffset: 0 }],
    ['starts at a marker', { firstOffset: 2 }],
    ['starts inside a batch', { firstOffset: 4 }],
    ["starts at another producer's batch", { firstOffset: 5 }],
    ['ends at a commit marker', { firstOffset: 1, lastOffset: 2, lastStableOffset: 3 }],
    ['ends after the segment', { lastOffset: 50 }],
    ['has a last stable offset after its marker', { lastStableOffset: 9 }],
    ...(snapshot === 'with' ? [PLAUSIBLE] : []),
  ])('returns the real transaction if its entry %s', (_, damage) => {
    const kit = new CleanerKit()
    kit.put([['k', 'plain']], { ...PRODUCER, transactional: false })
    kit.seal()
    kit.put([['k', 'committed']], { ...PRODUCER, baseSequence: 1 })
    kit.finish(1, 'commit')
    kit.put(
      [
        ['k', 'aborted'],
        ['l', 'aborted'],
      ],
      { ...PRODUCER, baseSequence: 2 },
    )
    kit.put([['k', 'committed']], { ...PRODUCER, producerId: 2 })
    kit.finish(2, 'commit')
    kit.finish(1, 'abort')
    kit.sealAll()
    kit.log.close()
    const index = new TxnIndex()
    index.append({ ...ABORTED, ...damage })
    writeFile(kit.fs, `${BASE}.txnindex`, index.encode())
    if (snapshot === 'without') removeFile(kit.fs, `${BASE}.snapshot`)
    expect(kit.open({ recoveryPoint: 9 }).abortedTxns(0, 9)).toEqual([ABORTED])
  })
})
