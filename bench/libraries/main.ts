// Implements `npm run bench -- --libraries`, which compares samsa/streams, the client and the schema
// formats with other libraries.
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { compiled } from '../compile.ts'
import { currentCommit, describeMachine } from '../machine.ts'
import { stealReading } from '../method/usage.ts'
import { UsageError } from '../options.ts'
import { comparisonLines, growthLines } from '../report/libraries.ts'
import { type Results, type StoredComparison, writeResults } from '../results.ts'
import { Environment } from './environment.ts'
import { LIBRARIES_USAGE, type LibraryOptions, parseLibraryOptions } from './options.ts'
import { KAFKA_STREAMS_POM, kafkaStreamsClassPath } from './programs.ts'
import { scaled, takeTurns, WARM_UP_SECONDS } from './turns.ts'
import type { LibraryWorkload, Side, Size } from './workload.ts'
import { missingPrerequisite } from '../../test/support/prerequisite.ts'

const GROWTH_FACTOR = 10

interface Session {
  readonly options: LibraryOptions
  readonly environment: Environment
  readonly results: Results
  readonly print: (line: string) => void
  /** The group whose workers are running and warm. */
  warmGroup: string | undefined
}

/** Returns the exit code. */
export async function compareLibraries(args: readonly string[]): Promise<number> {
  let options: LibraryOptions
  try {
    options = parseLibraryOptions(args)
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    process.stderr.write(`${error.message}\n\n${LIBRARIES_USAGE}`)
    return 2
  }
  if (options.mode === 'help') process.stdout.write(LIBRARIES_USAGE)
  else if (options.mode === 'list') {
    for (const one of options.workloads)
      process.stdout.write(`${one.name.padEnd(31)} ${one.label}\n`)
  } else {
    // Compile first, so that this work does not count as warm-up.
    const peers = options.mode === 'growth' ? [] : options.workloads.flatMap((one) => one.peers)
    if (peers.includes('kafka-streams')) kafkaStreamsClassPath()
    if (peers.includes('librdkafka')) compiled('clients')
    if (options.mode !== 'prepare') return runAll(options)
  }
  return 0
}

async function runAll(options: LibraryOptions): Promise<number> {
  if (!existsSync('dist/streams.js'))
    throw missingPrerequisite('dist/ is missing: run `npm run build` first')
  const output = options.isJson ? process.stderr : process.stdout
  const print = (line: string) => void output.write(`${line}\n`)
  const results = emptyResults()
  // The name includes the time, so that a run of one workload does not replace a complete run.
  const time = results.date.slice(0, 19).replace('T', '-').replaceAll(':', '')
  const file = path.join('bench', 'results', `${time}-${results.commit.hash}-part.json`)
  const fromMs = performance.now()
  const environment = await Environment.start()
  const session: Session = { options, environment, results, print, warmGroup: undefined }
  try {
    for (const [i, workload] of options.workloads.entries()) {
      print(`\n${i + 1}/${options.workloads.length} ${workload.name}: ${workload.label}`)
      await runOne(session, workload)
      if (options.mode === 'run') writeResults(file, results)
    }
  } finally {
    await environment.close()
  }
  if (options.isJson) process.stdout.write(`${JSON.stringify(results, null, 2)}\n`)
  const where = options.mode === 'run' ? `; results in ${file}` : ''
  print(`\n${((performance.now() - fromMs) / 1000).toFixed(0)} s${where}`)
  for (const { workload, why } of results.failures) print(`FAILED ${workload}: ${why}`)
  return results.failures.length > 0 ? 1 : 0
}

async function runOne(session: Session, workload: LibraryWorkload): Promise<void> {
  const { options, results, print } = session
  const fromMs = performance.now()
  try {
    if (options.mode === 'growth') await measureGrowth(session, workload)
    else {
      const size = scaled(workload.size, options.scale)
      const comparison = await measure(session, workload, size, ['samsa', ...workload.peers])
      results.libraries!.push(comparison)
      for (const line of comparisonLines(comparison)) print(line)
    }
    print(`  ${((performance.now() - fromMs) / 1000).toFixed(0)} s`)
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    print(`FAILED ${workload.name}: ${why}`)
    results.failures.push({ workload: workload.name, why: why.split('\n')[0]! })
    session.warmGroup = undefined
    await session.environment.killWorkers()
  }
}

/** Uses a new process for each workload, so that no earlier workload hides its memory growth. */
async function measureGrowth(session: Session, workload: LibraryWorkload): Promise<void> {
  const size = scaled(workload.size, session.options.scale)
  session.warmGroup = undefined
  const small = await measure(session, workload, size, ['samsa'])
  const largeSize = scaled(size, GROWTH_FACTOR, GROWTH_FACTOR)
  const large = await measure(session, workload, largeSize, ['samsa'], true)
  session.results.libraries!.push(small, large)
  for (const line of growthLines(small, large)) session.print(line)
}

async function measure(
  session: Session,
  workload: LibraryWorkload,
  size: Size,
  sides: readonly Side[],
  isWarm = false,
): Promise<StoredComparison> {
  const { options, environment, results } = session
  const { name, area, label, group } = workload
  const isNew = session.warmGroup !== group
  if (isNew) await environment.killWorkers()
  session.warmGroup = group
  const run = await workload.prepare(environment, size)
  const runs = await takeTurns((side) => run(side).catch(rethrowFor(side)), {
    sides,
    rounds: options.rounds,
    warmUpSeconds(side) {
      if (isWarm || side === 'librdkafka') return undefined
      if (!isNew) return 0
      const kind = area === 'schemas' ? area : side === 'kafka-streams' ? 'java' : 'node'
      return WARM_UP_SECONDS[kind] * Math.min(1, options.scale)
    },
    nowMs: () => performance.now(),
    steal: stealReading,
  })
  await environment.removeTopics()
  const { date, commit, machine } = results
  const peers = sides.filter((side) => side !== 'samsa')
  const versions = Object.fromEntries(peers.map((side) => [side, versionOf(side, results)]))
  return { name, area, label, size, date, commit, machine, versions, runs }
}

function rethrowFor(side: Side): (error: Error) => never {
  return (error) => {
    throw new Error(`${side}: ${error.message}`, { cause: error })
  }
}

function versionOf(side: Side, { machine }: Results): string {
  if (side === 'librdkafka') return /^[\d.]+/.exec(machine.librdkafka)![0]
  if (side === 'kafka-streams') {
    const pom = readFileSync(KAFKA_STREAMS_POM, 'utf8')
    return /kafka-streams<\/artifactId>\s*<version>([^<]+)/.exec(pom)![1]!
  }
  const manifest = readFileSync(path.join('node_modules', side, 'package.json'), 'utf8')
  return (JSON.parse(manifest) as { version: string }).version
}

function emptyResults(): Results {
  return {
    format: 1,
    date: new Date().toISOString(),
    form: 'full',
    isPart: true,
    commit: currentCommit(),
    machine: describeMachine(),
    workloads: [],
    libraries: [],
    failures: [],
  }
}
