// Implements `npm run bench -- --libraries`, which compares samsa/streams, the client and the schema
// formats with other libraries.
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { compiled } from '../compile.ts'
import { stealReading } from '../method/usage.ts'
import { growthLines } from '../report/growth.ts'
import { tableLines } from '../report/table.ts'
import type { Results, StoredWorkload } from '../results.ts'
import { Session } from '../session.ts'
import { Environment } from './environment.ts'
import { LIBRARIES_USAGE, type LibraryOptions } from './options.ts'
import { KAFKA_STREAMS_POM, kafkaStreamsClassPath } from './programs.ts'
import { rowsOf, scaled, takeTurns, WARM_UP_SECONDS } from './turns.ts'
import { type LibraryWorkload, type Side, SIDES, type Size } from './workload.ts'
import { missingPrerequisite } from '../../test/support/prerequisite.ts'

const GROWTH_FACTOR = 10

interface Options extends Pick<LibraryOptions, 'rounds' | 'scale'> {
  readonly isGrowth: boolean
}

interface Context extends Options {
  readonly session: Session
  readonly environment: Environment
  /** The group whose workers are running and warm. */
  warmGroup: string | undefined
}

/** Returns the exit code. */
export async function compareLibraries(
  args: readonly string[],
  options: LibraryOptions,
): Promise<number> {
  const { mode, workloads, isJson } = options
  if (mode === 'help') process.stdout.write(LIBRARIES_USAGE)
  else if (mode === 'list') {
    for (const one of workloads) process.stdout.write(`${one.name.padEnd(31)} ${one.label}\n`)
  } else if (mode === 'prepare') installLibraries(workloads)
  else {
    if (!existsSync('dist/streams.js'))
      throw missingPrerequisite('dist/ is missing: run `npm run build` first')
    if (mode === 'run') installLibraries(workloads)
    const session = new Session({ args, isJson })
    await measureLibraries(session, workloads, { ...options, isGrowth: mode === 'growth' })
    return session.end()
  }
  return 0
}

/** Compiles in advance, so that this work does not count as warm-up. */
export function installLibraries(workloads: readonly LibraryWorkload[]): void {
  const peers = workloads.flatMap((one) => one.peers)
  if (peers.includes('kafka-streams')) kafkaStreamsClassPath()
  if (peers.includes('librdkafka')) compiled('clients')
}

export async function measureLibraries(
  session: Session,
  workloads: readonly LibraryWorkload[],
  options: Options,
): Promise<void> {
  if (workloads.length === 0) return
  const environment = await Environment.start()
  const context: Context = { ...options, session, environment, warmGroup: undefined }
  const step = options.isGrowth ? measureGrowth : compare
  try {
    for (const one of workloads) {
      const hasPassed = await session.attempt(one.name, one.label, () => step(context, one))
      if (!hasPassed) context.warmGroup = undefined
    }
  } finally {
    await environment.close()
  }
}

async function compare(context: Context, workload: LibraryWorkload): Promise<void> {
  const size = scaled(workload.size, context.scale)
  const measured = await measure(context, workload, size, ['samsa', ...workload.peers])
  context.session.add([measured], tableLines(measured, { note: workload.note, hasGoals: false }))
}

/** Uses a new process for each workload, so that no earlier workload hides its memory growth. */
async function measureGrowth(context: Context, workload: LibraryWorkload): Promise<void> {
  const size = scaled(workload.size, context.scale)
  context.warmGroup = undefined
  const small = await measure(context, workload, size, ['samsa'])
  const large = await measure(context, workload, scaled(size, GROWTH_FACTOR, GROWTH_FACTOR), [
    'samsa',
  ])
  context.session.add([small, large], growthLines(small, large))
}

async function measure(
  context: Context,
  workload: LibraryWorkload,
  size: Size,
  sides: readonly Side[],
): Promise<StoredWorkload> {
  const { environment, session } = context
  const { name, area, label, group } = workload
  const fromMs = performance.now()
  const isNew = context.warmGroup !== group
  if (isNew) await environment.killWorkers()
  context.warmGroup = group
  const run = await workload.prepare(environment, size)
  const peers = await takeTurns((side) => run(side).catch(rethrowFor(side)), {
    sides,
    rounds: context.rounds,
    warmUpSeconds: isNew ? WARM_UP_SECONDS[area] * Math.min(1, context.scale) : 0,
    nowMs: () => performance.now(),
    steal: stealReading,
  })
  await environment.removeTopics()
  const others = sides.filter((side) => side !== 'samsa')
  const versions = Object.fromEntries(
    others.map((side) => [SIDES[side], versionOf(side, session.results)]),
  )
  const seconds = (performance.now() - fromMs) / 1000
  return { name, size: { ...size }, rows: rowsOf(label), seconds, versions, peers }
}

function rethrowFor(side: Side): (error: Error) => never {
  return (error) => {
    throw new Error(`${side}: ${error.message}`, { cause: error })
  }
}

function versionOf(side: Side, { machine }: Results): string {
  if (side === 'before') return 'of BENCH_BEFORE'
  if (side === 'librdkafka') return /^[\d.]+/.exec(machine.librdkafka)![0]
  if (side === 'kafka-streams') {
    const pom = readFileSync(KAFKA_STREAMS_POM, 'utf8')
    return /kafka-streams<\/artifactId>\s*<version>([^<]+)/.exec(pom)![1]!
  }
  const manifest = readFileSync(path.join('node_modules', side, 'package.json'), 'utf8')
  return (JSON.parse(manifest) as { version: string }).version
}
