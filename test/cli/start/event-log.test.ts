import { expect, test } from 'vitest'
import { createLogger } from '../../../base/logger.ts'
import { VirtualClock } from '../../../base/virtual-clock.ts'
import {
  EventLog,
  MAX_LINES_PER_KIND,
  MAX_LINES_PER_SUBJECT,
} from '../../../src/cli/start/event-log.ts'
import { eventText } from '../../../src/cli/start/event-text.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { Cluster } from '../../../src/simulation/cluster.ts'
import { fakeContext } from '../fake-context.ts'

function setUp(...set: string[]) {
  const clock = new VirtualClock()
  const lines: string[] = []
  const log = createLogger({ clock, write: (line) => lines.push(line.slice(19)) })
  const events = new EventLog({
    context: fakeContext({ clock }),
    config: loadConfig({ set }),
    log,
  })
  events.isServing = true
  const join = (group: string, clientId = 'app'): void =>
    events.onEvent({ kind: 'member-joined', cause: 'joined', group, clientId, memberId: 'm' })
  return { clock, lines, join, events, log }
}

test("quotes and shortens a client's text", () => {
  const { lines, join } = setUp()
  join('g'.repeat(9000), 'a"\nERROR \u202e')
  expect(lines).toEqual([`Member "a\\"\\nERROR \\u202e"/m joined group ${'g'.repeat(250)}...\n`])
})

test('limits the lines of one group and of all groups for a minute', () => {
  const { clock, lines, join } = setUp()
  for (let i = 0; i < 1000; i++) join('busy')
  expect(lines).toHaveLength(MAX_LINES_PER_SUBJECT)
  expect(lines.at(-1)).toContain('suppressed')
  for (let i = 0; i < 1000; i++) join(`g${i}`)
  expect(lines).toHaveLength(MAX_LINES_PER_KIND)
  clock.advance(60_000)
  join('busy')
  expect(lines.at(-1)).toBe('Member app/m joined group busy\n')
})

test('reports a failover in one line with its cause, and not again after a restart', async () => {
  const cluster = new Cluster({ nodes: 2, voters: 1 })
  const lines: string[] = []
  cluster.eventListeners.push((id, event) => lines.push(`${id} ${eventText(event)}`))
  const after = async (act: () => void): Promise<string[]> => {
    act()
    await cluster.pass(15_000)
    return lines.splice(0)
  }
  expect(await after(() => [1, 2].forEach((id) => cluster.boot(id)))).toEqual(
    expect.arrayContaining([
      '1 Broker 2 joined the cluster',
      '2 Node 1 is the active controller (elected in epoch 1)',
    ]),
  )
  const assignments = [0, 1, 2, 3].map((partitionIndex) => ({ partitionIndex, brokerIds: [2, 1] }))
  const configs = [{ name: 'retention.ms', value: '5' }]
  const topics = [{ name: 't', numPartitions: -1, replicationFactor: -1, assignments, configs }]
  const { metadata } = cluster.node(1)!.parts!
  const request = { topics, timeoutMs: 1000, validateOnly: false }
  expect(await after(() => metadata.call('createTopics', request, () => undefined))).toEqual(
    [1, 2].flatMap((id) => [
      `${id} Created topic t with 4 partitions and replication factor 2, led by broker 2`,
      `${id} Topic t now has retention.ms=5`,
    ]),
  )
  const listed = [0, 1, 2, 3]
    .map((index) => `t-${index} (leader 2 -> 1, ISR [2,1] -> [1])`)
    .join(', ')
  expect(await after(() => cluster.killNow(2))).toEqual([
    `1 4 partitions changed, because broker 2 stopped sending heartbeats: ${listed}`,
  ])
  const restart = (await after(() => cluster.boot(2))).join('\n')
  expect(restart).toContain('because broker 2 caught up')
  expect(restart.match(/^1 Broker.*/gm)).toEqual(['1 Broker 2 joined the cluster'])
  expect(restart).not.toMatch(/leader|topic/i)
  expect((await after(() => cluster.stopLater(2)))[0]).toContain('broker 2 is shutting down')
})

test('reports one request that shrinks many ISRs in one line for each follower', async () => {
  const cluster = new Cluster({ nodes: 3, voters: 1 })
  for (const id of [1, 2, 3]) cluster.boot(id)
  await cluster.pass(5000)
  const { metadata } = cluster.node(1)!.parts!
  const assignments = [2, 3, 2, 3, 2, 3].map((id, partitionIndex) => ({
    partitionIndex,
    brokerIds: [1, id],
  }))
  const topics = [{ name: 't', numPartitions: -1, replicationFactor: -1, assignments, configs: [] }]
  metadata.call('createTopics', { topics, timeoutMs: 1000, validateOnly: false }, () => undefined)
  await cluster.pass(5000)
  const lines: string[] = []
  cluster.eventListeners.push((id, event) => id === 1 && lines.push(eventText(event)))
  const { brokers, topicsByName } = metadata.image()
  const before = topicsByName.get('t')!.partitions
  const partitions = before.map((one) => ({
    ...one,
    partitionIndex: one.index,
    newIsr: [1],
    newIsrWithEpochs: [],
  }))
  const request = {
    brokerId: 1,
    brokerEpoch: brokers.get(1)!.epoch,
    topics: [{ topicId: before[0]!.topicId, partitions }],
  }
  metadata.call('alterPartition', request, () => undefined)
  await cluster.pass(100)
  expect(lines.flatMap((line) => /.* fell behind/.exec(line) ?? [])).toEqual(
    [2, 3].map((id) => `3 partitions changed, because broker ${id} fell behind`),
  )
})

const moved = (topic: string, count: number, leader: number) =>
  Array.from({ length: count }, (_, index) => {
    const before = { leader: 0, isr: [0, 1], partitionEpoch: 0 }
    return {
      topic,
      topicId: topic,
      index,
      before,
      after: { ...before, leader },
      election: undefined,
    }
  })
const changed = (...changes: ReturnType<typeof moved>[]) =>
  ({ kind: 'partitions-changed', isController: true, changes: changes.flat() }) as const

test('lists new leaders first, with a partition of each topic', () => {
  const text = eventText(
    changed(
      moved('__consumer_offsets', 50, 1),
      moved('alone', 1, -1),
      moved('big', 20, 1),
      moved('small', 1, 1),
    ),
  )
  expect(text).toMatch(
    /^72 partitions changed: big-0 \(leader 0 -> 1\), small-0 .*, alone-0 \(leader 0 -> none\) and 59 more$/,
  )
})

test('prints internal topics as text only at debug, unless a partition loses its leader', () => {
  const topic = '__consumer_offsets'
  const report = ({ events, lines }: ReturnType<typeof setUp>) => {
    events.onEvent({ kind: 'topic-created', topic, leaders: [0], replicas: 1, isController: true })
    events.onEvent({
      kind: 'segment-rolled',
      partition: `${topic}-7`,
      offset: 1,
      cause: 'requested',
    })
    events.onEvent(changed(moved(topic, 2, 1)))
    events.onEvent(changed(moved(topic, 2, -1)))
    return lines.splice(0)
  }
  const text = setUp()
  expect(report(text)).toEqual([
    expect.stringContaining('(leader 0 -> none) and 1 more in internal topics'),
  ])
  text.log.setLevel!('debug')
  expect(report(text)).toHaveLength(4)
  expect(report(setUp('samsa.log.format=json'))).toHaveLength(4)
})

test('tells members with one client ID apart, and lists a short assignment', () => {
  const rebalanced = (partitions: number[]) =>
    eventText({
      kind: 'rebalanced',
      group: 'g',
      members: 2,
      generation: 2,
      causes: [{ group: 'g', cause: 'metadata' }],
      assignment: [
        {
          clientId: 'app',
          memberId: 'app-52d1a6f0-0000-4000-8000-000000000000',
          assigned: [{ topic: 'jobs', partitions }],
        },
        { clientId: 'app', memberId: 'bWVtYmVyLW9mLWJpbGxpbg', assigned: [] },
      ],
    })
  expect(rebalanced([1, 0])).toMatch(
    /: app\/52d1a6f0 has jobs \[0,1\], app\/bWVtYmVy has no partitions$/,
  )
  expect(rebalanced([...Array(100).keys()])).toMatch(/settings changed$/)
})

test('each surviving node names the new controller once', async () => {
  const cluster = new Cluster({ nodes: 3, voters: 3 })
  const elected: number[][] = []
  cluster.eventListeners.push(
    (id, event) => event.kind === 'controller-elected' && elected.push([id, event.node]),
  )
  for (const id of [1, 2, 3]) cluster.boot(id)
  await cluster.pass(10_000)
  const first = elected.splice(0).at(-1)![1]!
  cluster.killNow(first)
  await cluster.pass(10_000)
  const survivors = [1, 2, 3].filter((id) => id !== first)
  const [next, other] = [elected[0]![0], elected[1]![0]]
  expect(elected).toEqual([
    [next, next],
    [other, next],
  ])
  expect(new Set([next, other])).toEqual(new Set(survivors))
})
