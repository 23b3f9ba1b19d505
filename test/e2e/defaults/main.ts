// Compares Samsa's defaults with Apache Kafka's, with real clients. See README.md.
import { createHash } from 'node:crypto'
import { inLanes } from '../real-clients/lanes.ts'
import { type Job, runBatch } from './batch.ts'
import type { Outcome } from './cell.ts'
import { CLIENTS } from './clients.ts'
import { createInternalTopics } from './describe-cluster.ts'
import { warningOf } from './known-differences.ts'
import { readOptions } from './options.ts'
import { startKafka, startSamsa, type Target } from './targets.ts'
import { judge, variationOf } from './verdict.ts'

/** One round, one to repeat the differences, and two to replace discarded cells. */
const MAX_ROUNDS = 4
/** The shortest default heartbeat interval of the clients. */
const HEARTBEAT_MS = 3000

const options = readOptions()
const clients = [...new Set(options.pairs.map(({ client }) => client))]
for (const client of clients) CLIENTS[client]()

const pairs = options.pairs.map((pair) => {
  const title = `${pair.scenario} ${pair.client}`
  const hash = createHash('sha256').update(`${options.seed} ${title}`).digest()
  return { ...pair, title, phaseMs: hash.readUInt32BE() % HEARTBEAT_MS, kafka: [] as Outcome[] }
})
const [kafka, ...sides] = await Promise.all([
  startKafka(),
  ...options.checkouts.flatMap((checkout) =>
    options.modes.map(async (mode) => {
      const name = options.checkouts.length > 1 ? `${mode} of ${checkout}` : mode
      return { name, checkout, mode, target: await startSamsa(checkout, mode) }
    }),
  ),
])
const targets = [kafka, ...sides.map(({ target }) => target)]
const comparisons = sides.flatMap((side) =>
  pairs.map((pair) => ({ ...pair, ...side, samsa: [] as Outcome[], unwarned: [] as string[] })),
)
type Pair = (typeof pairs)[number]
type Comparison = (typeof comparisons)[number]

try {
  await Promise.all(targets.map(({ client }) => createInternalTopics(client)))
  // Restarts come last, so that they cannot affect the other scenarios.
  await decide(
    comparisons.filter(({ scenario }) => scenario !== 'broker-restart'),
    runByClient,
  )
  await decide(
    comparisons.filter(({ scenario }) => scenario === 'broker-restart'),
    (jobs) => runBatch(jobs, restartBrokers),
  )
} finally {
  await Promise.all(targets.map((target) => target.stop()))
}
await inLanes(
  comparisons.map((one) => () => checkWarnings(one)),
  2 * options.lanes,
)
process.exit(report() ? 0 : 1)

/** Runs the comparisons, and repeats those with an unexplained difference or a discarded cell. */
async function decide(all: readonly Comparison[], run: (jobs: Job[]) => Promise<void>) {
  for (let round = 1; round <= MAX_ROUNDS; round++) {
    const open = all.filter((one) => judge(one).kind === 'undecided')
    if (open.length === 0) return
    const references = pairs
      .filter((pair) => open.some(({ title }) => title === pair.title))
      .map((pair) => jobOf(pair, 'Kafka', kafka, pair.kafka))
    console.log(`Round ${round} at ${Math.round(process.uptime())} s: ${open.length} comparisons`)
    const tested = open.map((one) => jobOf(one, one.name, one.target, one.samsa))
    await run([...references, ...tested, ...references])
  }
}

function jobOf(pair: Pair, name: string, target: Target, outcomes: Outcome[]): Job {
  const label = `${pair.title} on ${name}`
  const onOutcome = (outcome: Outcome, crash = '') => {
    outcomes.push(outcome)
    if (options.isVerbose) console.log(`  ${label}: ${JSON.stringify(outcome)} ${crash}`)
  }
  return { ...pair, label, target, onOutcome }
}

function runByClient(jobs: readonly Job[]): Promise<void> {
  const batches = clients.map((client) => jobs.filter((job) => job.client === client))
  return inLanes(
    batches.map((batch) => () => runBatch(batch)),
    options.lanes,
  )
}

/** Apache Kafka goes first, because sessions would expire on Samsa while Kafka is starting. */
async function restartBrokers(): Promise<void> {
  await kafka.restart()
  await Promise.all(sides.map(({ target }) => target.restart()))
}

/** A broker prints each warning only once, so this repeats the cell on a broker of its own. */
async function checkWarnings(comparison: Comparison): Promise<void> {
  const expected = judge(comparison).known.flatMap(
    (known) => warningOf(known, comparison.mode) ?? [],
  )
  if (expected.length === 0) return
  const target = await startSamsa(comparison.checkout, comparison.mode)
  await runBatch([jobOf(comparison, `${comparison.name}, alone`, target, [])])
  const output = await target.stop()
  comparison.unwarned = expected.filter((warning) => !output.includes(warning))
}

/** Prints the results, and returns whether the comparison passed. */
function report(): boolean {
  let passed = true
  for (const side of sides) {
    console.log(`\n${side.name}`)
    const counts = new Map<string, number>()
    for (const one of comparisons.filter(({ name }) => name === side.name)) {
      const verdict = judge(one)
      const fails = ['different', 'undecided'].includes(verdict.kind)
      const kind = !fails && one.unwarned.length > 0 ? 'unwarned' : verdict.kind
      counts.set(kind, (counts.get(kind) ?? 0) + 1)
      if (kind === 'same') continue
      const shortcuts = [...new Set(verdict.known.map(({ shortcut }) => ` [${shortcut}]`))].join('')
      console.log(`  ${kind.padEnd(10)} ${one.title}: ${verdict.details}${shortcuts}`)
      for (const warning of one.unwarned) console.log(`    Expected the warning ${warning}`)
      if (!fails && kind !== 'unwarned') continue
      passed = false
      console.log(
        `    FAILED: npx tsx test/e2e/defaults/main.ts --samsa ${one.checkout} --target ${one.mode}`,
        `--client ${one.client} --scenario ${one.scenario} --seed ${options.seed} --verbose`,
      )
    }
    console.log(`  Total: ${[...counts].map(([kind, count]) => `${count} ${kind}`).join(', ')}`)
  }
  const noisy = pairs.filter((pair) => variationOf(pair.kafka) !== '')
  console.log(`\nApache Kafka differed from itself in ${noisy.length} of ${pairs.length} pairs`)
  for (const pair of noisy) console.log(`  ${pair.title}: ${variationOf(pair.kafka)}`)
  return passed
}
