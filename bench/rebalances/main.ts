// Compares how long real consumers wait for records under `samsa start`, in this checkout and in
// the one at BENCH_BEFORE. The consumers connect directly, so the broker can see their processes.
import { type Client, CLIENTS } from '../../test/e2e/defaults/clients.ts'
import { createInternalTopics } from '../../test/e2e/defaults/describe-cluster.ts'
import { type Application, Host } from '../../test/e2e/defaults/host.ts'
import { addressesOf, startSamsa, type Target } from '../../test/e2e/defaults/targets.ts'
import { Topic } from '../../test/e2e/defaults/topic.ts'
import {
  exitWithUsageError,
  integerOption,
  parseOptions,
} from '../../test/support/script-options.ts'
import { reached, sleep } from '../../test/support/until.ts'
import { median } from '../method/statistics.ts'

const USAGE = 'Usage: BENCH_BEFORE=DIR npx tsx bench/rebalances/main.ts [--rounds N] [--only TEXT]'
const MAX_RATIO = 1.2
const FEED_INTERVAL_MS = 40
/** A longer delay is reported as Infinity. */
const TIMEOUT_MS = 20_000
/** Lets a group commit, and reach its steady heartbeat interval. */
const SETTLE_MS = 7000
/** The rounds spread their events over this time. It is not a multiple of a heartbeat interval. */
const PHASES_MS = 4700

interface Trial {
  readonly client: Client
  readonly settleMs: number
  readonly topic: Topic
  readonly consume: (host: Host) => Application
}

const MEASUREMENTS = [
  ...(['kafkajs', 'confluent', 'confluent-consumer'] as const).flatMap((client) => [
    { client, measure: restart },
    { client, measure: survive },
  ]),
  ...(['confluent-consumer', 'java-consumer', 'java-share', 'streams'] as const).map((client) => ({
    client,
    measure: handOver,
  })),
]

const { values } = parseOptions({
  options: {
    rounds: { type: 'string', default: '7' },
    only: { type: 'string', default: '' },
    help: { type: 'boolean' },
  },
})
if (values.help) {
  console.log(USAGE)
  process.exit(0)
}
const before = process.env['BENCH_BEFORE'] ?? exitWithUsageError('Set BENCH_BEFORE to a checkout.')
const rounds = integerOption('rounds', values.rounds, 1)
const selected = MEASUREMENTS.filter((one) =>
  `${one.measure.name} ${one.client}`.includes(values.only),
)
if (selected.length === 0) exitWithUsageError(`No measurement matches '${values.only}'.`)
for (const { client } of selected) CLIENTS[client]()
const targets = [await startSamsa(before, 'start'), await startSamsa('.', 'start')]
for (const { client } of targets) await createInternalTopics(client)
const sharedHosts = new Map<Client, Host>()
const samples = new Map<string, number[][]>()

await Promise.all(
  selected.map(async (measurement, index) => {
    await sleep(index * 1300)
    const { client, measure } = measurement
    if (measure === handOver) {
      sharedHosts.set(client, await new Host(client).ready())
      // The first run loads the client's classes.
      await runTrial(measurement, targets[0]!, 0)
    }
    for (let round = 0; round < rounds; round++) {
      const settleMs = SETTLE_MS + (PHASES_MS * round) / rounds
      for (const side of round % 2 === 0 ? [0, 1] : [1, 0])
        record(client, side, await runTrial(measurement, targets[side]!, settleMs))
    }
  }),
)
await Promise.all([...sharedHosts.values()].map((host) => host.kill()))
await Promise.all(targets.map((target) => target.stop()))

console.log('Median delay in ms (range): before, now, ratio')
for (const name of [...samples.keys()].sort()) {
  const sides = samples.get(name)!.map((delays) => delays.sort((a, b) => a - b))
  const ratio = median(sides[1]!) / median(sides[0]!)
  const columns = sides.map((all) => `${median(all)} (${all[0]}-${all.at(-1)})`.padEnd(22))
  console.log(name.padEnd(34), columns.join(''), ratio.toFixed(2))
  if (!(ratio <= MAX_RATIO)) process.exitCode = 1
}

function record(client: Client, side: number, delays: Record<string, number>): void {
  for (const [event, ms] of Object.entries(delays)) {
    const name = `${event}, ${client}`
    if (!samples.has(name)) samples.set(name, [[], []])
    samples.get(name)![side]!.push(Math.round(ms))
  }
}

async function runTrial(
  { client, measure }: (typeof MEASUREMENTS)[number],
  target: Target,
  settleMs: number,
) {
  const topic = new Topic(target.client)
  await topic.create(2)
  const consume = (host: Host) => host.run('consume', addressesOf(target.ports), topic.name)
  return measure({ client, settleMs, consume, topic })
}

/** The delay includes the start of the new process. */
async function restart({ client, settleMs, consume, topic }: Trial) {
  const first = await new Host(client).ready()
  await delayUntil(topic, consume(first), 2)
  await sleep(settleMs)
  await first.kill()
  const second = new Host(client)
  const delay = await delayUntil(topic, consume(second), 2)
  await second.kill()
  return { restart: delay }
}

async function survive({ client, settleMs, consume, topic }: Trial) {
  const hosts = await Promise.all([new Host(client).ready(), new Host(client).ready()])
  const survivor = consume(hosts[0])
  await delayUntil(topic, survivor, 2)
  await delayUntil(topic, consume(hosts[1]), 1)
  await sleep(settleMs)
  await hosts[1].kill()
  const delay = await delayUntil(topic, survivor, 2)
  await hosts[0].kill()
  return { survivor: delay }
}

async function handOver({ client, settleMs, consume, topic }: Trial) {
  const host = sharedHosts.get(client)!
  const first = await delayUntil(topic, consume(host), 1)
  await sleep(settleMs)
  return { 'first record': first, handover: await delayUntil(topic, consume(host), 1) }
}

/** Feeds the topic until the consumer receives records from this many partitions. */
async function delayUntil(topic: Topic, { records }: Application, partitions: number) {
  const start = performance.now()
  records.length = 0
  topic.feed(FEED_INTERVAL_MS)
  const seen = () => new Set(records.map(({ partition }) => partition)).size
  const hasArrived = await reached(TIMEOUT_MS, () => seen() >= partitions)
  const delay = hasArrived ? performance.now() - start : Infinity
  topic.stopFeeding()
  await sleep(2 * FEED_INTERVAL_MS)
  return delay
}
