// What the text of a lesson step claims about the cluster, beyond the step's own checks.
import { expect } from 'vitest'
import { holds } from '../../../src/addons/lab/conditions.ts'
import { filesOf, isSegment, lookUp } from '../../../src/addons/lab/disk/segments.ts'
import {
  consumersOf,
  offsetsPartitionOf,
  lagsOf,
  outcomeOf,
} from '../../../src/addons/lab/group-facts.ts'
import type { View } from '../../../src/addons/lab/tables.ts'

/** `story` holds the messages that the lab showed during this step. */
export type Claim = (view: View, story: readonly string[]) => void

/** Returns the values that each consumer of a group has processed, in consumer order. */
export const seenBy = (view: View, group: string) =>
  consumersOf(view, group).map(({ seen }) => seen)

const positionOf = (view: View, group: string) => consumersOf(view, group)[0]!.reads['orders-0']

/** The leader's records by offset. */
function logOf(view: View, partition: string) {
  const prefix = `${view.partitions.get(partition)!.leader}/${partition}/`
  const records = [...view.records].filter(([key]) => key.startsWith(prefix))
  return Object.fromEntries(
    records.map(([key, { value, marker }]) => [key.slice(prefix.length), marker ?? value]),
  )
}

export const valuesOf = (view: View, partition: string) => Object.values(logOf(view, partition))

/** Claims that the text makes beyond the step's own checks, by lesson and step. */
export const CLAIMS: Record<string, Record<string, Claim>> = {
  '01-log.md': {
    'Add a second application': (view) => {
      expect(seenBy(view, 'billing')).toEqual([['coffee', 'tea', 'cake']])
      expect(logOf(view, 'orders-0')).toEqual({ 0: 'coffee', 1: 'tea', 2: 'cake' })
    },
  },
  '02-partitions.md': {
    'Use other keys': (view) => {
      const logs = [0, 1, 2].map((index) => valuesOf(view, `orders-${index}`))
      expect(logs).toEqual([['tea'], ['coffee', 'cake'], ['soup']])
    },
  },
  '03-groups.md': {
    'Add a third consumer': (view) => {
      for (const name of ['orders-0', 'orders-1']) expect(valuesOf(view, name)).not.toEqual([])
      expect(seenBy(view, 'readers')[0]).not.toEqual([])
    },
    'Crash a consumer': (view) => {
      const shares = Object.values(view.groups.get('readers')!.members)
      expect(shares.map(String).toSorted()).toEqual(['orders-0', 'orders-1'])
    },
  },
  '04-offsets.md': {
    'Another consumer takes over': (view) =>
      expect(seenBy(view, 'careful')).toEqual([['coffee'], ['tea']]),
    'At most once: skipped records': (view) => {
      expect(seenBy(view, 'hasty')).toEqual([[], ['tea', 'cake']])
    },
  },
  '05-retention.md': {
    'Add a late consumer': (view) => {
      expect(logOf(view, 'orders-0')).toMatchObject({ 5: 'bread' })
      expect(valuesOf(view, 'orders-0')).not.toContain('coffee')
      expect(seenBy(view, 'latecomers')).toEqual([valuesOf(view, 'orders-0')])
    },
  },
  '06-compaction.md': {
    'Wait for the log cleaner': (view) => {
      expect(logOf(view, 'prices-0')).toEqual({ 1: '3 euros', 2: '1 euro' })
    },
    'Consume the compacted topic': (view) => {
      expect(seenBy(view, 'shops')).toEqual([['1 euro', 'tombstone', '4 euros']])
    },
  },
  '07-replicas.md': {
    'Pause a follower': (view) => {
      expect(view.logs.get('1/orders-0')!.highWatermark).toBe(1)
      expect(view.partitions.get('orders-0')!.inSync).toContain(3)
      expect(holds('"tea" is on node 3', view)).toBe(false)
      expect(holds('"tea" is on 2 nodes', view)).toBe(true)
    },
    'The ISR shrinks': (view) => expect(holds('"tea" is on 2 nodes', view)).toBe(true),
  },
  '08-acks.md': {
    'Restart the old leader': (view) => expect(logOf(view, 'orders-0')).toEqual({}),
    // The offset of the lost record is used again.
    'Kill the leader again': (view) => expect(logOf(view, 'orders-0')).toEqual({ 0: 'tea' }),
    'Set min.insync.replicas': (view) => expect(holds('"cake" is on 0 nodes', view)).toBe(true),
  },
  '09-epochs.md': {
    'Restart the old leader': (view) => expect(view.partitions.get('orders-0')!.leader).toBe(2),
    'Power off a broker': (view, story) => {
      expect(story.join('\n')).toMatch(/^Node 2 lost .* had not been flushed to disk$/m)
      for (const node of [1, 3]) expect(view.logs.get(`${node}/orders-0`)!.highWatermark).toBe(3)
      expect(holds('"cake" is on 2 nodes', view)).toBe(true)
    },
    'Recover from the other replicas': (_view, story) =>
      expect(story.join()).not.toContain(' truncated '),
  },
  '10-raft.md': {
    'Wait for the election': (view, story) => {
      expect(story.filter((text) => text.endsWith('asks for pre-votes'))).toHaveLength(3)
      expect(story.filter((text) => text.includes('candidate in term 1')).length).toBeGreaterThan(1)
      expect([...view.records.values()].map(({ value }) => value).join()).not.toContain(
        'shutting down',
      )
    },
    'Kill the controller': (_view, story) => {
      expect(story.join()).toContain('The vote was split')
      expect(story.join()).not.toContain('no metadata can be committed')
    },
    'Lose the majority': (_view, story) => {
      expect(story.join()).not.toContain('is a candidate')
      expect(story.at(-1)).toMatch(
        /1 of 3 pre-votes\. Without a majority, no metadata can be committed$/,
      )
    },
    'Kill the group coordinator': (view, story) => {
      const { leader, replicas } = offsetsPartitionOf(view, 'readers')!
      expect(replicas).toHaveLength(3)
      expect(story).toContain(`Node ${leader} is the coordinator of group readers`)
    },
    'Watch an incremental rebalance': (view) => {
      const shares = consumersOf(view, 'modern').map(({ reads }) => Object.keys(reads).join())
      expect(shares.toSorted()).toEqual(['orders-0', 'orders-1'])
    },
  },
  '11-transactions.md': {
    'Drop a response': (view) => expect(logOf(view, 'orders-0')).toEqual({ 0: 'coffee' }),
    'Consume with read_uncommitted': (view) =>
      expect(seenBy(view, 'readers')).toEqual([['coffee']]),
    'Commit the transaction': (view) => {
      expect(logOf(view, 'orders-0')[3]).toBe('commit')
      expect(lagsOf(view, 'eager').get('orders-0')).toBe(1)
    },
    'Abort a transaction': (view, story) => {
      expect(seenBy(view, 'readers')).toEqual([['coffee', 'debit', 'credit', 'tea']])
      expect(valuesOf(view, 'orders-0')).toContain('mistake')
      expect(story.join()).not.toContain('is committed')
    },
  },
  '12-streams.md': {
    'Restore the table after a crash': (view) => {
      const [, second] = consumersOf(view, 'totals')
      expect(second).toMatchObject({ table: { anna: '15', ben: '27' }, seen: [] })
      expect(valuesOf(view, 'totals-0')).toEqual(['10', '20', '15', '27'])
    },
  },
  '13-nothing.md': {
    'Cause 3: another member has the partition': (view) => {
      expect(seenBy(view, 'shop')).toEqual([['cake'], [], []])
    },
    'Cause 4: an open transaction': (view) => {
      expect(seenBy(view, 'shop').flat()).not.toContain('juice')
      expect(valuesOf(view, 'orders-0').slice(-2)).toEqual(['debit', 'juice'])
      expect(lagsOf(view, 'shop').get('orders-0')).toBeGreaterThanOrEqual(2)
    },
  },
  '14-auto-commit.md': {
    'A crash causes duplicates': (view) => {
      const [first, second] = seenBy(view, 'auto')
      expect(second![0]).toBe(first!.at(-2))
      expect(outcomeOf(view, 'auto').missed).toBe(0)
    },
    'A crash skips records': (view) => {
      const [dead, next] = consumersOf(view, 'pool')
      const { missed } = outcomeOf(view, 'pool')
      expect(next!.reads['orders-0']).toBe(dead!.seen.length + missed)
    },
  },
  '15-too-slow.md': {
    'More consumers do not help': (view) => {
      expect(view.offsets.has('slow/orders-0')).toBe(false)
      expect(seenBy(view, 'slow').flat()).not.toContain('bread')
      expect(consumersOf(view, 'slow').map(({ overruns }) => overruns)).not.toContain(0)
    },
  },
  '16-lag.md': {
    'Add a fourth consumer': (view) => {
      const [hot, ...others] = [...lagsOf(view, 'workers').values()].toSorted((a, b) => b - a)
      expect(
        consumersOf(view, 'workers').filter(({ reads }) => Object.keys(reads).length > 0),
      ).toHaveLength(3)
      expect(hot).toBeGreaterThanOrEqual(7)
      expect(Math.max(...others)).toBeLessThanOrEqual(1)
    },
  },
  '17-more-partitions.md': {
    'Add a partition': (view) => expect(outcomeOf(view, 'shop').overtaken).toBe(0),
    'Partitions cannot be removed': (view) => {
      expect(valuesOf(view, 'orders-0')).toContain('anna 1')
      expect(valuesOf(view, 'orders-1').join()).toContain('anna')
      expect(holds('orders has 2 partitions', view)).toBe(true)
    },
  },
  '18-disk.md': {
    'Find an offset': (view) => {
      const { file, entry, scanned } = lookUp(
        view,
        filesOf(view, '1/orders-0').filter(isSegment),
        13,
      )!
      expect(file.segment.baseOffset).toBeGreaterThan(0)
      expect(entry!.offset).toBeLessThan(13)
      expect(scanned.length).toBeGreaterThan(1)
    },
    'Tear a write': (view) => {
      const torn = [...view.batches.values()].filter(({ isTorn }) => isTorn)
      expect(torn.map(({ hex }) => hex)).toEqual([expect.stringMatching(/0{16}$/)])
    },
    'Recover the log': (view) => {
      const bytesOn = (node: number) =>
        [...view.batches].flatMap(([key, { hex }]) => (key.startsWith(`${node}/`) ? hex : []))
      expect(bytesOn(1)).toEqual(bytesOn(2))
      // The number of records depends on when the learner stops the producer.
      const { written } = [...view.clients.values()].find(({ flow }) => flow)!.flow!
      expect(valuesOf(view, 'orders-0')).toHaveLength(written)
    },
  },
  '19-data-loss.md': {
    'Write to the last replica': (view) =>
      expect(logOf(view, 'orders-0')).toEqual({ 0: 'coffee', 1: 'cake' }),
    'Lose the last in-sync replica': (view, story) => {
      expect(holds('"cake" is lost', view)).toBe(false)
      expect(story.join()).toContain('orders-0 has no leader')
      expect(story.join()).not.toContain('orders-0, so writes no longer wait')
    },
    'Restart the old leader': (view) =>
      expect(logOf(view, 'orders-0')).toEqual({ 0: 'coffee', 1: 'soup' }),
  },
  '21-duplicates.md': {
    'Retry without idempotence': (view) =>
      expect(valuesOf(view, 'orders-0')).toEqual(['coffee', 'coffee']),
    'Retry with idempotence': (view) => {
      expect(valuesOf(view, 'orders-0')).toEqual(['coffee', 'coffee', 'tea'])
      const sequences = [0, 1, 2].map(
        (offset) => view.records.get(`1/orders-0/${offset}`)!.sequence,
      )
      expect(sequences).toEqual([-1, -1, 0])
    },
  },
  '22-replay.md': {
    'Seek to an offset': (view) => {
      expect([positionOf(view, 'billing'), positionOf(view, 'shipping')]).toEqual([0, 3])
      expect([...view.offsets.values()]).toEqual([3, 3])
    },
    'Read the records again': (view) => {
      expect(outcomeOf(view, 'billing').duplicates).toBe(3)
      expect(seenBy(view, 'shipping')).toEqual([['coffee', 'tea', 'cake']])
    },
    'Seek to a time': (view) => {
      const times = [0, 1].map((offset) => view.records.get(`1/orders-0/${offset}`)!.timestamp)
      expect(positionOf(view, 'billing')).toBe(times.indexOf(times[1]!))
    },
    'Seek to a deleted offset': (view) => {
      expect(logOf(view, 'orders-0')).toEqual({ 3: 'juice' })
      expect(positionOf(view, 'billing')).toBe(3)
    },
  },
  '20-divergence.md': {
    'Watch the logs diverge': (view) => {
      expect(view.nodes.get('1')!.votes).toBeUndefined()
      expect([...view.nodes.values()].filter(({ role }) => role === 'leader')).toHaveLength(2)
    },
    'Repair the log': (_view, story) =>
      expect(story.join()).toMatch(/Node 2 truncated the uncommitted record “broker \d fenced”/),
  },
}
