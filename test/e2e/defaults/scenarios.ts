// The scenarios, each with the clients that run it. The full product would be too slow.
import { sleep, until } from '../../support/until.ts'
import type { Cell, Outcome } from './cell.ts'
import type { Client } from './clients.ts'
import { describeCluster } from './describe-cluster.ts'
import type { Host } from './host.ts'

export interface Scenario {
  readonly clients: readonly Client[]
  readonly play: (cell: Cell) => Promise<Outcome>
}

/** Well above every heartbeat interval, and well below the session timeouts of 30 and 45 s. */
const PROMPT_MS = 18_000

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'reset-before-commit': {
    clients: ['kafkajs', 'confluent', 'aiokafka', 'java-share', 'streams', 'streams-classic'],
    async play(cell) {
      await cell.topic.create()
      cell.run()
      await cell.nextRequest(/^(Share)?Fetch$/)
      await sleep(cell.options.phaseMs)
      cell.wire.reset()
      // Some clients commit after every batch, so the first batch must follow the reset.
      await sleep(1500)
      cell.topic.feed()
      return cell.observe()
    },
  },
  'reset-after-commit': {
    clients: [
      'kafkajs',
      'confluent',
      'confluent-consumer',
      'kafka-python',
      'kafka-go',
      'franz-go',
      'java',
    ],
    async play(cell) {
      await consume(cell)
      await cell.nextRequest(/OffsetCommit/)
      await afterHeartbeat(cell)
      cell.wire.reset()
      return cell.observe()
    },
  },
  outage: {
    clients: [
      'kafkajs',
      'confluent',
      'confluent-consumer',
      'aiokafka',
      'franz-go',
      'java',
      'java-consumer',
      'java-share',
      'streams',
    ],
    play: (cell) => interrupt(cell, 'refusing', 3000),
  },
  delay: {
    clients: ['confluent-consumer', 'kafka-python', 'java-share'],
    play: (cell) => interrupt(cell, 'silent', 2500),
  },
  pause: {
    clients: ['kafkajs', 'confluent-consumer', 'franz-share'],
    async play(cell) {
      const host = await cell.ownHost()
      await consume(cell, { host })
      await afterHeartbeat(cell)
      host.process.signal('SIGSTOP')
      await sleep(4000)
      host.process.signal('SIGCONT')
      return cell.observe()
    },
  },
  'late-topic': {
    clients: ['kafkajs', 'confluent-consumer', 'aiokafka', 'kafka-go', 'java', 'streams'],
    async play(cell) {
      cell.run()
      await cell.nextRequest(/Metadata|FindCoordinator/)
      await cell.reaches(() => cell.wire.count(/JoinGroup|Heartbeat/) > 0, PROMPT_MS)
      await sleep(4000)
      await cell.topic.create()
      cell.topic.feed()
      return cell.observe(PROMPT_MS)
    },
  },
  'two-consumers': {
    clients: ['kafkajs', 'confluent-consumer', 'kafka-python', 'kafka-go', 'streams'],
    async play(cell) {
      await cell.topic.create(2)
      cell.topic.feed()
      const first = cell.run()
      await cell.nextRequest(/JoinGroup|Heartbeat/)
      await sleep(500)
      const both = [first, cell.run()]
      const shared = await cell.reaches(() => both.every(({ records }) => records.length > 0))
      return { ...(await cell.observe(0)), shared, joinedAlone: cell.wire.joinedAlone }
    },
  },
  // These clients have a constant default client ID.
  'sibling-joins': {
    clients: ['kafkajs', 'confluent', 'confluent-consumer'],
    async play(cell) {
      await consume(cell, { partitions: 2 })
      await cell.nextRequest(/OffsetCommit/)
      await afterHeartbeat(cell)
      cell.wire.reset()
      cell.run()
      await cell.reaches(() => cell.wire.memberships > 1)
      return cell.observe()
    },
  },
  'broker-restart': {
    clients: ['confluent', 'confluent-consumer', 'franz-go'],
    async play(cell) {
      await consume(cell)
      await cell.nextRequest(/OffsetCommit/)
      // The relay makes the outage equally long on every target.
      await cell.options.restartBrokers(() => cell.wire.set('refusing'))
      cell.wire.set('open')
      await cell.catchUp()
      return cell.observe()
    },
  },
  'consumer-restart': {
    clients: ['kafkajs', 'confluent-consumer', 'franz-share'],
    async play(cell) {
      // Behind the relay, the broker could not see the consumer's process.
      const { ports } = cell.options.target
      const host = await cell.ownHost()
      await consume(cell, { host, ports, partitions: 2 })
      // Wait for an automatic commit. Loading the replacement must not use up the session.
      const [replacement] = await Promise.all([cell.ownHost(), sleep(6500)])
      await host.kill()
      cell.run('consume', replacement, ports)
      const resumedPromptly = await cell.catchUp(PROMPT_MS)
      return { resumedPromptly, crashed: cell.crash !== undefined, lost: cell.hasLost() }
    },
  },
  'first-send': {
    clients: ['kafkajs', 'confluent', 'aiokafka', 'kafka-python', 'kafka-go', 'franz-go', 'java'],
    play: async (cell) => ({ sent: await cell.send('send') }),
  },
  'old-timestamps': {
    clients: ['kafkajs'],
    async play(cell) {
      await cell.topic.create()
      const sent = await cell.send('send-old')
      await sleep(10_000)
      return { sent, kept: (await cell.topic.read()).errorCode === 0 }
    },
  },
  'future-timestamps': {
    clients: ['kafkajs'],
    async play(cell) {
      await cell.topic.create()
      return { sent: await cell.send('send-future') }
    },
  },
  batching: {
    clients: ['kafkajs', 'confluent'],
    async play(cell) {
      await consume(cell, { action: 'consume-batches' })
      await sleep(8000)
      // The consumer asks the broker to wait 5 s, and a batch is written every second.
      const times = cell.records.map(({ at }) => at)
      return { deliveredEarly: !times.some((at, i) => at - times[i - 1]! > 4000) }
    },
  },
  'short-session': {
    clients: ['kafkajs'],
    async play(cell) {
      await cell.topic.create()
      cell.topic.feed()
      cell.run('consume-short-session')
      return { started: await cell.reaches(() => cell.records.length > 0) }
    },
  },
  'producer-restart': {
    clients: ['kafkajs', 'confluent'],
    async play(cell) {
      await cell.topic.create()
      const host = await cell.ownHost()
      const first = cell.run('begin', host)
      await cell.requires('an open transaction', () => first.isDone)
      await host.kill()
      const sent = await cell.send('commit')
      // Each transaction has one record and one marker.
      const isStable = async () => (await cell.topic.read()).lastStableOffset >= 4
      if (sent) await until('both transaction markers', PROMPT_MS, isStable, 200)
      const aborted = (await cell.topic.read()).abortedTransactions?.length ?? 0
      return { sent, aborted, retriedInit: cell.wire.retriedInit }
    },
  },
  // This scenario sends its own requests, and only joins the batch of this client.
  'describe-cluster': { clients: ['kafkajs'], play: describeCluster },
}

/** Starts a consumer, and waits until it has received records from every partition. */
async function consume(
  cell: Cell,
  options: { action?: string; host?: Host; ports?: readonly number[]; partitions?: number } = {},
): Promise<void> {
  const { action, host, ports, partitions = 1 } = options
  await cell.topic.create(partitions)
  const { records } = cell.run(action, host, ports)
  cell.topic.feed()
  const seen = () => new Set(records.map(({ partition }) => partition)).size
  await cell.requires('the first records', () => seen() === partitions)
}

async function afterHeartbeat(cell: Cell): Promise<void> {
  await cell.nextRequest(/Heartbeat/)
  await sleep(cell.options.phaseMs)
}

async function interrupt(cell: Cell, how: 'refusing' | 'silent', ms: number): Promise<Outcome> {
  await consume(cell)
  await afterHeartbeat(cell)
  cell.wire.set(how)
  await sleep(ms)
  cell.wire.set('open')
  return cell.observe()
}
