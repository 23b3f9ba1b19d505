// Measures how loading a CSV table scales from 100,000 to 1,000,000 rows, in a seed and in `samsa
// produce`, how the memory of `samsa export` scales, and how quickly input past the limits is
// rejected. Requires Linux and a build. Usage:
// `npx tsx bench/seed/main.ts`. With `--cpu`, the bounds apply to CPU time, for a busy machine.
// `--publish` also compares `samsa produce` with kcat, for docs/performance.md.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { grouped } from '../../base/number-text.ts'
import { stablePort } from '../../test/support/port.ts'
import { runProgram } from '../../test/support/program.ts'
import { publishTask } from '../report/report.ts'

const { values: options } = parseArgs({
  options: { cpu: { type: 'boolean' }, publish: { type: 'boolean' } },
})
const [SMALL, LARGE] = [100_000, 1_000_000]
const MAX_SECONDS = 20
const MAX_TIME_RATIO = 12
/** Ten times the rows may grow the heap's young generation, but not hold on to the input. */
const MAX_MEMORY_RATIO = 1.5
const MAX_REJECTION_SECONDS = 1
const PUBLISHED_ROUNDS = 5
const TABLE = '--format table --key-field id --numbers price --booleans paid'.split(' ')

interface Run {
  readonly output: string
  readonly seconds: number
  readonly megabytes: number
}

const home = mkdtempSync(path.join(tmpdir(), 'samsa-bench-seed-'))
const usageFile = path.join(home, 'usage.json')
const probe = path.join(home, 'probe.cjs')
writeFileSync(
  probe,
  `process.on('exit', () => require('node:fs').writeFileSync(${JSON.stringify(usageFile)}, JSON.stringify(process.resourceUsage())))`,
)
const port = await stablePort()
const start = ['bin/samsa', 'start', '--port', `${port}`, '--data-dir', path.join(home, 'data')]
const broker = spawn(process.execPath, start, { stdio: 'ignore' })
try {
  await samsa(['ready', '--wait', '60'])
  await measureLoads()
  await measureExports()
  await measureRejections()
  if (options.publish) await compareWithKcat(path.join(home, `table-${LARGE}`, 'data'))
} finally {
  broker.kill()
  await once(broker, 'exit')
  rmSync(home, { recursive: true, force: true })
}

async function measureLoads(): Promise<void> {
  const runs = { seed: [] as Run[], produce: [] as Run[] }
  for (const rows of [SMALL, LARGE]) {
    const form = 'format: table, keyField: id, numbers: price, booleans: paid'
    const file = writeSeed(`table-${rows}`, form, 'id,name,city,price,paid\n')
    for (let from = 0; from < rows; from += SMALL) {
      const row = (i: number) =>
        `${String(i).padStart(8, '0')},"Doe, ${i}",Zürich,${i % 997}.50,true\n`
      appendFileSync(file, Array.from({ length: SMALL }, (_, i) => row(from + i)).join(''))
    }
    runs.seed.push(await samsa(['seed', path.dirname(file)]))
    assert.match(runs.seed.at(-1)!.output, new RegExp(`wrote ${grouped(rows)} records`))
    runs.produce.push(await samsa(['produce', `produced-${rows}`, ...TABLE], file))
    assert.match(runs.produce.at(-1)!.output, new RegExp(`^${rows} records sent to`, 'm'))
  }
  for (const [name, [small, large]] of Object.entries(runs)) {
    report(`${name}, ${LARGE} rows (s)`, large!.seconds, MAX_SECONDS)
    report(
      `${name}, time compared with ${SMALL} rows`,
      large!.seconds / small!.seconds,
      MAX_TIME_RATIO,
    )
  }
  const [small, large] = runs.produce.map(({ megabytes }) => Math.round(megabytes))
  report(
    `produce, peak memory of ${large} MB compared with ${small} MB`,
    large! / small!,
    MAX_MEMORY_RATIO,
  )
}

async function measureExports(): Promise<void> {
  const peaks: number[] = []
  for (const rows of [SMALL, LARGE]) {
    const selection = ['--topic', `produced-${rows}`, '--max', `${rows}`]
    const run = await samsa(['export', path.join(home, `export-${rows}`), ...selection])
    assert.match(run.output, new RegExp(`: ${rows} records$`, 'm'))
    peaks.push(Math.round(run.megabytes))
  }
  const [small, large] = peaks
  report(
    `export, peak memory of ${large} MB compared with ${small} MB`,
    large! / small!,
    MAX_MEMORY_RATIO,
  )
}

async function compareWithKcat(file: string): Promise<void> {
  const durations = { samsa: [] as number[], peer: [] as number[] }
  for (let round = 0; round < PUBLISHED_ROUNDS; round++) {
    const startedAt = performance.now()
    const { output } = await samsa(['produce', `ours-${round}`, ...TABLE], file)
    assert.match(output, new RegExp(`^${LARGE} records sent to`, 'm'))
    const switchedAt = performance.now()
    runProgram('kcat', ['-b', `127.0.0.1:${port}`, '-P', '-t', `theirs-${round}`, '-l', file])
    durations.samsa.push(switchedAt - startedAt)
    durations.peer.push(performance.now() - switchedAt)
  }
  publishTask('csv', durations)
}

async function measureRejections(): Promise<void> {
  const line = writeSeed('line', 'format: lines', Buffer.alloc(120_000_000, 'x'))
  const deep = writeSeed('deep', 'format: values', `{"value":${'['.repeat(5_000_000)}`)
  const cases = [
    ['produce, a line of 120 MB', ['produce', 't'], line, /longer than the limit/],
    [
      'produce --format lines, the same',
      ['produce', 't', '--format', 'lines'],
      line,
      /longer than the limit/,
    ],
    ['produce --json, deep nesting', ['produce', 't', '--json'], deep, /levels deep/],
    ['seed, deep nesting', ['seed', path.dirname(deep)], undefined, /levels deep/],
  ] as const
  for (const [name, words, input, message] of cases) {
    const { output, seconds } = await samsa(words, input)
    assert.match(output, message)
    report(`${name}: rejected after (s)`, seconds, MAX_REJECTION_SECONDS)
  }
}

/** Returns the path of the record file. */
function writeSeed(topic: string, form: string, content: string | Buffer): string {
  const folder = path.join(home, topic)
  mkdirSync(folder)
  writeFileSync(
    path.join(folder, 'seed.yaml'),
    `topics: {${topic}: {records: {file: data, ${form}}}}`,
  )
  writeFileSync(path.join(folder, 'data'), content)
  return path.join(folder, 'data')
}

async function samsa(words: readonly string[], inputFile?: string): Promise<Run> {
  const input = inputFile === undefined ? 'ignore' : openSync(inputFile, 'r')
  const startedAt = performance.now()
  const command = ['--require', probe, 'bin/samsa', ...words, '-b', `localhost:${port}`]
  const child = spawn(process.execPath, command, { stdio: [input, 'pipe', 'pipe'] })
  let output = ''
  for (const stream of [child.stdout!, child.stderr!])
    stream.on('data', (chunk) => (output += chunk))
  await once(child, 'close')
  const wallSeconds = (performance.now() - startedAt) / 1000
  if (input !== 'ignore') closeSync(input)
  const usage = JSON.parse(readFileSync(usageFile, 'utf8')) as NodeJS.ResourceUsage
  const cpuSeconds = (usage.userCPUTime + usage.systemCPUTime) / 1e6
  return { output, seconds: options.cpu ? cpuSeconds : wallSeconds, megabytes: usage.maxRSS / 1024 }
}

function report(name: string, value: number, bound: number): void {
  if (value > bound) process.exitCode = 1
  console.log(
    `${name.padEnd(58)}${value.toFixed(2).padStart(7)}  ${value > bound ? 'ABOVE' : 'within'} ${bound}`,
  )
}
