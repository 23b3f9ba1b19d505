// Times the commands and the calls of the three fixtures at a usual size and at ten times that, to
// find work that grows too fast or costs far more than its siblings. Each row is a single run.
// Requires a build, Linux, kcat, Python, a JDK and Maven.
//
//   npx tsx bench/commands/shapes.ts [PATTERN]
//
// PATTERN is a regular expression that selects rows by name. BENCH_CHECKOUT selects another build.
// The table goes to standard output, and the progress to standard error.
import { adminShapes } from './shapes/admin.ts'
import { fixtureShapes } from './shapes/fixtures.ts'
import { processShapes } from './shapes/processes.ts'
import { recordShapes } from './shapes/records.ts'
import { scriptShapes } from './shapes/scripts.ts'
import { type Cost, type Shape, Stage } from './shapes/stage.ts'

type Suite = (stage: Stage) => readonly Shape[]
type Result = { readonly size: string | undefined; readonly cost: Cost | Error }

const SUITES: readonly Suite[] = [
  adminShapes,
  scriptShapes,
  recordShapes,
  processShapes,
  fixtureShapes('Node.js'),
  fixtureShapes('Python'),
  fixtureShapes('Java'),
]
const NAME_WIDTH = 54
const SIZE_WIDTH = 28
const NUMBER_WIDTH = 8

const pattern = new RegExp(process.argv[2] ?? '')
const checkout = process.env['BENCH_CHECKOUT'] ?? '.'
// The broker runs in the background, so an interrupted run must still close its stage.
const interruption = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => interruption.abort())

console.log('Milliseconds of wall time, and of CPU time in the caller and in the broker.')
printRow('', 'usual size', ['wall', 'caller', 'broker', '10x wall', 'caller', 'broker', 'growth'])
for (const suite of SUITES) {
  const usual = await runSuite(suite, 1)
  const large = await runSuite(suite, 10)
  for (const [name, result] of usual) printResults(name, result, large.get(name))
}
if (interruption.signal.aborted) process.exitCode = 1

async function runSuite(suite: Suite, scale: number): Promise<Map<string, Result>> {
  const stage = await Stage.create(checkout, scale)
  const results = new Map<string, Result>()
  try {
    for (const { name, size, given, measure } of suite(stage)) {
      if (interruption.signal.aborted) break
      if (!pattern.test(name) || (size === undefined && scale > 1)) continue
      await stage.prepare(given)
      const cost = await measure().catch((error: Error) => error)
      results.set(name, { size, cost })
      console.error(`${name} (${size ?? 'no size'}): ${cellsOf(cost).join(' ')}`)
    }
  } finally {
    await stage.close()
  }
  return results
}

function printResults(name: string, usual: Result, large: Result | undefined): void {
  const costs = large === undefined ? [usual.cost] : [usual.cost, large.cost]
  const cells = costs.flatMap(cellsOf)
  const totals = costs.flatMap((cost) =>
    cost instanceof Error ? [] : [cost.cpuSeconds + cost.brokerCpuSeconds],
  )
  if (totals.length < costs.length) process.exitCode = 1
  if (totals.length === 2) cells.push((totals[1] / totals[0]).toFixed(1))
  printRow(name, usual.size, cells)
}

function cellsOf(cost: Cost | Error): string[] {
  if (cost instanceof Error) return [`FAILED: ${cost.message}`]
  const { seconds, cpuSeconds, brokerCpuSeconds } = cost
  return [seconds, cpuSeconds, brokerCpuSeconds].map((one) => (one * 1000).toFixed(0))
}

function printRow(name: string, size = '', cells: readonly string[]): void {
  const numbers = cells.map((cell) => cell.padStart(NUMBER_WIDTH))
  console.log([name.padEnd(NAME_WIDTH), size.padEnd(SIZE_WIDTH), ...numbers].join(' '))
}
