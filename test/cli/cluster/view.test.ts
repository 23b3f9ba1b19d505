import { expect, test } from 'vitest'
import {
  changesOf,
  type ClusterView,
  renderView,
  type PartitionView,
} from '../../../src/cli/cluster/view.ts'

function view(change: {
  readonly states?: readonly string[]
  readonly controller?: ClusterView['controller']
  readonly partitions?: readonly Partial<PartitionView>[]
}): ClusterView {
  const { states = ['running', 'running', 'running'], partitions = [] } = change
  const nodes = states.map((state, i) => ({
    id: i + 1,
    address: `localhost:${9092 + i}`,
    state,
    pid: state === 'killed' ? null : 100 + i,
    votes: true,
    program: 'Samsa',
  }))
  return {
    status: { clusterId: 'c', directory: './samsa-cluster', nodes },
    controller: change.controller === undefined ? { id: 3, epoch: 1 } : change.controller,
    partitions: partitions.map((partition) => ({
      name: 'orders-0',
      isInternal: false,
      leader: 1,
      epoch: 0,
      inSync: [1, 2, 3],
      replicas: [1, 2, 3],
      highWatermark: 500,
      ...partition,
    })),
  }
}

const OFFSETS = { name: '__consumer_offsets-0', isInternal: true }
const BEFORE = view({ partitions: [{}, OFFSETS] })
const AFTER = view({
  states: ['killed', 'running', 'running'],
  controller: { id: 2, epoch: 4 },
  partitions: [
    { leader: 2, epoch: 1, inSync: [2, 3] },
    { ...OFFSETS, leader: 3, inSync: [2, 3] },
  ],
})

test('reports a failover line by line, with a single line for an internal topic', () => {
  expect(changesOf(BEFORE, AFTER)).toEqual([
    'node 1 is killed',
    'node 2 is the active controller (epoch 4)',
    'orders-0: leader 1 -> 2 (epoch 1)',
    'orders-0: in sync 1,2,3 -> 2,3',
    '__consumer_offsets: leader changed for 1 of its partitions',
    '__consumer_offsets: node 1 is out of sync in 1 partition',
  ])
  expect(changesOf(AFTER, AFTER)).toEqual([])
})

test('renders nodes and partitions as tables', () => {
  expect(
    `\n${renderView(AFTER, { news: ['12:00:00.000  node 1 is killed'], height: Infinity }).join('\n')}\n`,
  ).toBe(`
Active controller: node 2, epoch 4; cluster c in ./samsa-cluster

node  address         state    pid  leads  in sync
1     localhost:9092  killed   -    0      0 of 2
2     localhost:9093  running  101  1      2 of 2
3     localhost:9094  running  102  1      2 of 2

partition               leader    epoch  in sync  replicas  high watermark
orders-0                2         1      2,3      1,2,3     500
__consumer_offsets (1)  1 online         0 full

12:00:00.000  node 1 is killed
`)
})

test('a long partition list does not push recent events off the screen', () => {
  const partitions = Array.from({ length: 100 }, (_, i) => ({ name: `t${i}-0` }))
  const lines = renderView(view({ partitions }), { news: ['news'], height: 24 })
  expect(lines.length).toBeLessThanOrEqual(24)
  expect(lines.at(-1)).toBe('news')
  expect(lines.find((line) => line.startsWith('and '))).toMatch(/^and \d+ more$/)
})

test('shows the processes even if no node responds', () => {
  const silent = view({ states: ['killed', 'killed', 'running'], controller: null })
  expect(renderView(silent, { height: Infinity }).join('\n')).toMatch(
    /No node is responding; .*\nNo quorum \(1 of 3 controllers running\): .*\n\n.*\n1 .* killed /,
  )
})

test.each([-1, 3])('marks the tables as outdated without a quorum (controller %i)', (id) => {
  const states = ['killed', 'killed', 'running']
  const frozen = view({ states, controller: { id, epoch: 1 }, partitions: [OFFSETS] })
  expect(renderView(frozen, { height: Infinity })[2]).toContain('may be outdated')
})

/** Returns `count` partitions of a topic, each with `change` applied. */
function many(topic: string, count: number, change: Partial<PartitionView> = {}) {
  return Array.from({ length: count }, (_, i) => ({ name: `${topic}-${i}`, ...change }))
}

test('collapses a topic to one line if its partitions do not fit, but not smaller topics', () => {
  const partitions = [...many('orders', 2), ...many('pay', 60)]
  const lines = renderView(view({ partitions }), { height: 20 })
  expect(lines.slice(-3).map((line) => line.replace(/ {2,}/g, ' '))).toEqual([
    'orders-0 1 0 1,2,3 1,2,3 500',
    'orders-1 1 0 1,2,3 1,2,3 500',
    'pay (60) 60 online 60 full 30000 total',
  ])
  const shortened = renderView(view({ partitions }), { height: 20, longer: 'x | less' })
  expect(shortened.at(-1)).toBe('To see every partition, run: x | less')
  expect(renderView(view({ partitions }), { height: Infinity, longer: 'x' })).toHaveLength(70)
})

test('summarizes changes to many partitions in one line per topic and node', () => {
  const before = view({ partitions: [...many('pay', 60), ...many('old', 1)] })
  const dead = many('pay', 60, { leader: 3, inSync: [2, 3] })
  const after = view({ partitions: [...dead, ...many('new', 2)] })
  expect(changesOf(before, after)).toEqual([
    'pay: leader changed for 60 of its partitions',
    'pay: node 1 is out of sync in 60 partitions',
    'new: created with 2 partitions',
    'old: deleted',
  ])
  expect(changesOf(after, view({ partitions: [...many('pay', 60), ...many('new', 2)] }))).toContain(
    'pay: node 1 is in sync again in 60 partitions',
  )
})

test('reports no partition changes while no node responds', () => {
  const silent = view({ controller: null })
  expect(changesOf(BEFORE, silent)).toEqual([])
  expect(changesOf(silent, BEFORE)).toEqual([])
})
