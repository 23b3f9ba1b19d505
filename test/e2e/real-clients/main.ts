// Runs the interoperability checks, which test real clients and tools against a broker built from
// this checkout.
//
// Usage: npm run interop [-- NAME... OPTION...]
//
//   --list             List the checks
//   --prepare          Only fetch what the checks need
//   --full             Run every combination instead of a selection
//   --keep             Keep the logs and directories of failed checks
//   --development      Use samsa.profile=development (default: kafka, which behaves like Apache
//                      Kafka)
//   --client=NAME,...  Run only these clients in matrix and security
//   --scenario=TEXT    Run only part of matrix, directories, security, groups, mqtt, limits,
//                      cut-off or hand-over
//   --write            Regenerate the files of the matrix
//   --kills=FROM-TO    Run only this range of kills in crash
//   --kills=N          Set the number of kills in streams-kills
//   --minutes=N        Set the duration of cluster, limits, full-load, share-kills, exactly-once,
//                      streams-cluster and hand-over
//   --seed=N           Set the first seed of logs and cleaners, and select the faults of cluster,
//                      share-groups, streams-cluster and streams-kills
//   --seeds=N          Set the number of seeds in logs and cleaners
//   --secure           Require TLS and authentication on every listener in cluster and full-load
import { existsSync } from 'node:fs'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { exitOnHelp } from '../../../scripts/help.mjs'
import { confluent } from './confluent.ts'
import { cluster } from './cluster.ts'
import { crash } from './crash.ts'
import { cutOff } from './cut-off.ts'
import { disturbances } from './disturbances.ts'
import { exactlyOnce, exactlyOnceCluster, exactlyOnceStreams } from './exactly-once.ts'
import { retried } from './fetched.ts'
import { fullDisk } from './full-disk.ts'
import { fullLoad } from './full-load.ts'
import { groups } from './groups/check.ts'
import { descriptors } from './descriptors.ts'
import { directories } from './directories/check.ts'
import { handOver } from './hand-over/check.ts'
import { java } from './java.ts'
import { kafkajs } from './kafkajs.ts'
import { kcat } from './kcat.ts'
import { limits } from './limits.ts'
import { applications } from './matrix/applications/index.ts'
import { clients } from './matrix/clients/index.ts'
import { many } from './many-partitions.ts'
import { cleaners } from './log-files/cleaners.ts'
import { internalTopics } from './log-files/internal-topics.ts'
import { logs } from './log-files/check.ts'
import { matrix } from './matrix/matrix.ts'
import { mirror } from './mirror.ts'
import { mqtt } from './mqtt/check.ts'
import { oldBrokers } from './old-brokers.ts'
import { prepare } from './prepare.ts'
import { recreatedTopic } from './recreated-topic.ts'
import { security } from './security/check.ts'
import { shareCutOff, shareKills } from './share-cluster.ts'
import { shareGroups } from './share-groups.ts'
import { storedRecords } from './stored-records.ts'
import { streamsCluster } from './streams-cluster.ts'
import { streamsFailures } from './streams-failures.ts'
import { streamsCost, streamsKills, streamsState, streamsUpgrade } from './streams-instances.ts'
import { taxi } from './taxi.ts'
import { transactions } from './transactions.ts'
import { Trial, type Check } from './trial.ts'
import { missingPrerequisite } from '../../support/prerequisite.ts'

exitOnHelp(import.meta.url)

const checks: readonly Check[] = [
  matrix,
  kcat,
  kafkajs,
  taxi,
  confluent,
  java,
  transactions,
  shareGroups,
  groups,
  crash,
  storedRecords,
  cluster,
  cutOff,
  shareKills,
  shareCutOff,
  fullLoad,
  fullDisk,
  directories,
  logs,
  cleaners,
  internalTopics,
  limits,
  descriptors,
  many,
  mqtt,
  security,
  exactlyOnce,
  exactlyOnceCluster,
  exactlyOnceStreams,
  streamsCluster,
  streamsUpgrade,
  streamsKills,
  streamsFailures,
  streamsCost,
  streamsState,
  handOver,
  mirror,
  recreatedTopic,
  oldBrokers,
  disturbances,
]

const args = process.argv.slice(2)
const names = args.filter((arg) => !arg.startsWith('--'))
const settings = new Map(
  args
    .filter((arg) => /^--\w+=/.test(arg))
    .map((arg) => [arg.slice(2, arg.indexOf('=')), arg.slice(arg.indexOf('=') + 1)]),
)
const options = new Set(args.filter((arg) => arg.startsWith('--') && !arg.includes('=')))
const known = ['--full', '--keep', '--development', '--list', '--prepare', '--secure', '--write']
const chosen = checks.filter(({ name }) => names.length === 0 || names.includes(name))
const unknown = [
  ...names.filter((name) => !checks.some((check) => check.name === name)),
  ...[...options].filter((option) => !known.includes(option)),
  ...[...settings.keys()].filter(
    (name) =>
      ![
        'brokers',
        'cache',
        'client',
        'disturbances',
        'keys',
        'kills',
        'modes',
        'minutes',
        'protocol',
        'scenario',
        'seed',
        'seeds',
        'state',
      ].includes(name),
  ),
]
const profile = options.has('--development') ? 'development' : 'kafka'
let passed = 0
let failed = 0

if (unknown.length > 0) {
  const all = checks.map(({ name }) => name).join(', ')
  print(
    `no check or option is called ${unknown.join(', ')}; there are ${all} and ${known.join(' ')}`,
  )
  process.exitCode = 2
} else if (options.has('--list')) {
  for (const { name, about } of checks) print(`${name.padEnd(20)} ${about}`)
} else if (options.has('--prepare')) {
  await prepare()
  for (const client of clients) {
    print(`${client.name}: ${retried(() => client.prepare()).join(' ')}`)
  }
  for (const application of applications) {
    retried(() => application.prepare())
    print(`${application.name}: prepared`)
  }
} else {
  if (!existsSync('dist/cli.cjs'))
    throw missingPrerequisite('dist/ is missing: run `npm run build` first')
  const started = performance.now()
  await runAll()
  print(`\n${seconds(started)}: ${passed} passed, ${failed} failed`)
  process.exitCode = failed === 0 ? 0 : 1
}

/**
 * Runs the checks one at a time. Checks that mostly wait run in parallel with the others, and their
 * reports are printed at the end.
 */
async function runAll(): Promise<void> {
  const sleepers = chosen.length === 1 ? [] : chosen.filter(({ isMostlyAsleep }) => isMostlyAsleep)
  // Fetch the libraries first, because a download would block the checks that run in parallel.
  if (sleepers.length > 0) await prepare()
  const delay = monitorEventLoopDelay()
  delay.enable()
  const reports = sleepers.map(async (check) => {
    const lines: string[] = []
    await run(check, (line) => lines.push(line))
    return lines.join('\n')
  })
  for (const check of chosen) if (!sleepers.includes(check)) await run(check, print)
  for (const report of reports) print(await report)
  // Synchronous work in one check blocks the others. A delay of seconds would distort their
  // timings.
  print(`\nat most ${Math.round(delay.max / 1e6)} ms of the harness's own work at once`)
}

async function run(check: Check, report: (line: string) => void): Promise<void> {
  report(`\n${check.name}: ${check.about}`)
  const started = performance.now()
  const isFull = options.has('--full')
  const keepsFailed = options.has('--keep')
  const isSecure = options.has('--secure')
  const given = { settings, isSecure, isWriting: options.has('--write') }
  const trial = new Trial({ isFull, print: report, keepsFailed, profile, ...given })
  const crashed = await play(check, trial)
  if (crashed !== undefined) report(`  FAILED ${crashed}`)
  passed += trial.passed
  failed += trial.failures.length + (crashed === undefined ? 0 : 1)
  report(`  ${seconds(started)}`)
}

async function play(check: Check, trial: Trial): Promise<string | undefined> {
  let crashed: string | undefined
  try {
    await check.run(trial)
  } catch (error) {
    crashed = error instanceof Error ? String(error.stack) : String(error)
  }
  await trial.end(crashed !== undefined)
  return crashed
}

function seconds(started: number): string {
  return `${((performance.now() - started) / 1000).toFixed(1)} s`
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
