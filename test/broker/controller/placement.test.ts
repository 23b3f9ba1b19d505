// Tests replica placement for new partitions, and the errors when placement is impossible.
import { beforeEach, expect, test } from 'vitest'
import { ControllerUnderTest, createRequest, heartbeat, newTopic, raiseLevel } from './harness.ts'

let controller: ControllerUnderTest
const epochs = new Map<number, number>()

function start(id: number, rack: string | null): void {
  epochs.set(id, controller.startBroker(id, rack))
}

function fence(id: number): void {
  const epoch = epochs.get(id)!
  controller.call('brokerHeartbeat', { ...heartbeat(id, epoch, 9999), wantFence: true })
}

function create(name: string, partitions: number, factor: number): string {
  const request = createRequest(newTopic(name, partitions, factor))
  const { errorCode, errorMessage } = controller.call('createTopics', request).topics[0]!
  return `${errorCode} ${errorMessage}`
}

function partitions(name: string) {
  return controller.image().topicsByName.get(name)!.partitions
}

function counted(ids: readonly number[]): Record<number, number> {
  const counts: Record<number, number> = {}
  for (const id of ids) counts[id] = (counts[id] ?? 0) + 1
  return counts
}

beforeEach(() => {
  controller = new ControllerUnderTest()
})

test('spreads replicas across racks and balances leaders across brokers', () => {
  const racks = new Map([1, 2, 3, 4, 5, 6].map((id) => [id, `rack-${id % 3}`]))
  for (const [id, rack] of racks) start(id, rack)
  expect(create('t', 6, 3)).toBe('0 null')
  for (const { replicas } of partitions('t')) {
    expect(new Set(replicas.map((id) => racks.get(id))).size).toBe(3)
  }
  const leaders = partitions('t').map(({ leader }) => leader)
  expect(counted(leaders)).toEqual({ 1: 1, 2: 1, 3: 1, 4: 1, 5: 1, 6: 1 })
  const all = partitions('t').flatMap(({ replicas }) => replicas)
  expect(counted(all)).toEqual({ 1: 3, 2: 3, 3: 3, 4: 3, 5: 3, 6: 3 })
})

test('uses a fenced broker only if the others are too few, and never as leader', () => {
  for (const id of [1, 2, 3]) start(id, null)
  fence(2)
  expect(create('two', 4, 2)).toBe('0 null')
  for (const { replicas } of partitions('two')) expect(new Set(replicas)).toEqual(new Set([1, 3]))
  expect(create('three', 4, 3)).toBe('0 null')
  for (const { replicas, isr, leader } of partitions('three')) {
    expect(new Set(replicas)).toEqual(new Set([1, 2, 3]))
    expect(new Set(isr)).toEqual(new Set([1, 3]))
    expect(leader).toBe(replicas[0])
  }
})

test("rejects an impossible placement with Apache Kafka's error message", () => {
  for (const id of [1, 2]) start(id, null)
  expect(create('t', 1, 3)).toBe(
    '38 Unable to replicate the partition 3 time(s): The target replication factor of 3 cannot be ' +
      'reached because only 2 broker(s) are registered or some brokers have all their log ' +
      'directories cordoned.',
  )
  expect(create('t', 1, 0)).toBe(
    '38 Replication factor must be larger than 0, or -1 to use the default value.',
  )
  for (const id of [1, 2]) fence(id)
  expect(create('t', 1, 1)).toBe(
    '38 Unable to replicate the partition 1 time(s): All brokers are currently fenced, or have all ' +
      'their log directories cordoned.',
  )
})

test("manually assigned new partitions must keep the topic's replication factor", () => {
  for (const id of [1, 2, 3]) start(id, null)
  controller.createAssigned('t', [1, 2])
  const grow = (count: number, ...lists: number[][]): string => {
    const assignments = lists.map((brokerIds) => ({ brokerIds }))
    const topics = [{ name: 't', count, assignments }]
    const request = { topics, timeoutMs: 1000, validateOnly: false }
    const { errorCode, errorMessage } = controller.call('createPartitions', request).results[0]!
    return `${errorCode} ${errorMessage}`
  }
  expect(grow(2, [3])).toBe(
    '39 The manual partition assignment includes a partition with 1 replica(s), but this is not ' +
      'consistent with previous partitions, which have 2 replica(s).',
  )
  fence(3)
  expect(grow(3, [3, 1], [2, 3])).toBe('0 null')
  expect(partitions('t').map(({ replicas, isr }) => [replicas, isr])).toEqual([
    [
      [1, 2],
      [1, 2],
    ],
    [[3, 1], [1]],
    [[2, 3], [2]],
  ])
})

test('a fully cordoned broker gets no new partitions from metadata version 4.3 on', () => {
  for (const id of [1, 2]) start(id, null)
  const cordon = (id: number, cordonedLogDirs: string[]): void => {
    const beat = { ...heartbeat(id, epochs.get(id)!, 9999), cordonedLogDirs }
    controller.call('brokerHeartbeat', beat)
  }
  const directoriesOf = (id: number): string[] => [
    ...controller.image().brokers.get(id)!.directories,
  ]
  cordon(1, directoriesOf(1))
  expect(create('before', 2, 2)).toBe('0 null')
  raiseLevel(controller, 30)
  cordon(1, directoriesOf(1))
  expect(controller.records.at(-1)).toMatchObject({ version: 3 })
  expect(create('wide', 2, 2)).toMatch(/^38 .* because only 1 broker\(s\) are registered or some /)
  expect(create('narrow', 2, 1)).toBe('0 null')
  expect(partitions('narrow').map(({ replicas }) => replicas)).toEqual([[2], [2]])
  cordon(2, directoriesOf(2))
  expect(create('none', 1, 1)).toMatch(/^38 .*All brokers are currently fenced, or have all /)
  cordon(1, [])
  expect(create('again', 1, 1)).toBe('0 null')
})
