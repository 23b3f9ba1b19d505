// Entry point of `npm run bench`. Runs the same workloads on Samsa and its peers in turns. Compiled
// programs generate the load. The broker's CPU time comes from /proc and is more stable than
// wall-clock time. `--help` lists the options.
import { existsSync } from 'node:fs'
import { missingPrerequisite } from '../test/support/prerequisite.ts'
import { runProgram } from '../test/support/program.ts'
import { breachesOf } from './bounds.ts'
import { compareLibraries, installLibraries, measureLibraries } from './libraries/main.ts'
import { LIBRARIES_USAGE, parseLibraryOptions, ROUNDS } from './libraries/options.ts'
import { install, measureAll } from './measure.ts'
import { parseOptions, USAGE, UsageError, type Options } from './options.ts'
import { publishedWorkloads } from './published.ts'
import { PUBLISHED_RESULTS, writeReport } from './report/report.ts'
import { readResults, type Results, writeResults } from './results.ts'
import { compareSerializers } from './serializers/main.ts'
import { printerOf, Session } from './session.ts'
import { compareFindingsWork, compareWork } from './work/main.ts'
import { WORKLOADS } from './workloads/index.ts'

const args = process.argv.slice(2)
const isLibraries = args.includes('--libraries')
try {
  if (args.includes('--serializers')) await compareSerializers(args)
  else
    process.exitCode = isLibraries
      ? await compareLibraries(args, parseLibraryOptions(args))
      : await main(parseOptions(args, WORKLOADS))
} catch (error) {
  if (!(error instanceof UsageError)) throw error
  process.stderr.write(`${error.message}\n\n${isLibraries ? LIBRARIES_USAGE : USAGE}`)
  process.exitCode = 2
}

async function main(options: Options): Promise<number> {
  const { mode } = options
  if (mode === 'help') process.stdout.write(USAGE)
  else if (mode === 'list') list()
  else if (mode === 'report') report(readResults(PUBLISHED_RESULTS), printerOf(options))
  else if (mode === 'prepare') await install(options.workloads, runOptionsOf(options))
  else if (mode === 'publish') return publish(options)
  else if (!existsSync('dist/cli.cjs')) {
    throw missingPrerequisite('dist/ is missing: run `npm run build` first')
  } else if (mode === 'run') return run(options)
  else await countWork(options)
  return 0
}

function list(): void {
  for (const { name, answers, full, quick } of WORKLOADS) {
    const also = quick === undefined ? '' : ' [quick]'
    const seconds = String(full.seconds).padStart(4)
    process.stdout.write(`${name.padEnd(18)} ${seconds} s  ${answers}${also}\n`)
  }
}

async function run(options: Options): Promise<number> {
  const { isQuick, isJson, workloads, peers } = options
  const session = new Session({ args, isJson, hasBefore: peers?.includes('samsa-before') === true })
  await measureAll(session, workloads, runOptionsOf(options))
  if (options.includesWork) await compareWork(session.print)
  const code = session.end()
  const breaches = isQuick ? breachesOf(session.results.workloads) : []
  for (const breach of breaches) session.print(`slow   ${breach}`)
  return code
}

async function publish(options: Options): Promise<number> {
  const { isJson, rounds, scale } = options
  const { workloads, libraries } = publishedWorkloads(options.isShort)
  // The results name a commit, so they must not come from an older build.
  runProgram(process.execPath, ['scripts/build.mjs', '--if-changed'])
  installLibraries(libraries)
  const session = new Session({ args, isJson })
  await measureAll(session, workloads, runOptionsOf(options))
  await measureLibraries(session, libraries, { rounds: rounds ?? ROUNDS, scale, isGrowth: false })
  const code = session.end()
  if (code !== 0) session.print('Nothing was published, because a workload failed.')
  else if (rounds !== undefined || scale !== 1) session.print('This trial was not published.')
  else {
    writeResults(PUBLISHED_RESULTS, session.results)
    report(session.results, session.print)
  }
  return code
}

function runOptionsOf({ isQuick, peers, rounds, scale }: Options) {
  return { isFull: !isQuick, peers, rounds, scale }
}

function report(results: Results, print: (line: string) => void): void {
  for (const written of writeReport(results)) print(`written: ${written}`)
}

async function countWork(options: Options): Promise<void> {
  const print = printerOf(options)
  const counts =
    options.mode === 'findings-work'
      ? await compareFindingsWork(print)
      : await compareWork(print, options.mode === 'keep-work')
  if (options.isJson) process.stdout.write(`${JSON.stringify(counts, null, 2)}\n`)
}
