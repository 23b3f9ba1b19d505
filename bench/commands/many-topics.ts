// Compares `samsa seed`, `mirror` and `export` of many small topics with the built checkout that
// BENCH_BEFORE names. A CPU time is that of the command and its broker together. Requires a build.
//
//   BENCH_BEFORE=../samsa-0.10.0 npx tsx bench/commands/many-topics.ts [TOPICS] [ROUNDS] [RECORDS]
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { report, type Run, startCommandBroker } from '../method/commands.ts'
import { median } from '../method/statistics.ts'
import { turnsOf } from '../method/turns.ts'

const [topics = 1000, rounds = 3, recordsPerTopic = 1] = process.argv.slice(2).map(Number)
const records = topics * recordsPerTopic
/** The goals apply to the default shape. No other shape may be slower, beyond the noise. */
const hasGoals = topics === 1000 && recordsPerTopic === 1
const MAX_RATIO = 1.1
const GOALS = { seed: 1 / 5, mirror: 1 / 3, export: 1 / 3 }
const JOBS = ['seed', 'seed again', 'mirror', 'mirror again', 'export'] as const

type Runs = Record<(typeof JOBS)[number], Run>

const names = Array.from({ length: topics }, (_, index) => `topic-${index}`)
const valuesOf = (name: string): string[] =>
  Array.from({ length: recordsPerTopic }, (_, index) => `${name} record ${index}`)

function writeSeed(folder: string): void {
  mkdirSync(folder)
  for (const name of names) {
    const lines = valuesOf(name).map((value) => `${JSON.stringify({ key: 'k', value })}\n`)
    writeFileSync(path.join(folder, `${name}.jsonl`), lines.join(''))
  }
  const lines = names.map((name) => `  ${name}: { records: ${name}.jsonl }\n`)
  writeFileSync(path.join(folder, 'seed.yaml'), `topics:\n${lines.join('')}`)
}

function jsonLines(text: string): Record<string, unknown>[] {
  const lines = text.split('\n').filter((line) => line.startsWith('{'))
  return lines.map((line) => JSON.parse(line) as Record<string, unknown>)
}

/** Runs every job against a new broker, and checks the results. */
async function runJobs(checkout: string): Promise<Runs> {
  const { home, samsa, stop } = await startCommandBroker(checkout)
  try {
    const folder = path.join(home, 'seed')
    const exported = path.join(home, 'exported')
    writeSeed(folder)
    const seed = ['seed', folder, '--json']
    const mirror = ['mirror', '--once', '--json', '--data-dir', path.join(home, 'mirror')]
    const runs = {
      seed: await samsa(seed),
      'seed again': await samsa(seed),
      mirror: await samsa(mirror),
      'mirror again': await samsa(mirror),
      export: await samsa(['export', exported, '--max', `${recordsPerTopic}`]),
    }
    const check = (job: keyof Runs, expected: Record<string, unknown>): void => {
      const { output } = runs[job]
      const result = jsonLines(output).at(-1)
      assert.deepEqual(result, { ...result, ...expected }, `${job} printed: ${output}`)
    }
    check('seed', { createdTopics: topics, writtenRecords: records })
    check('seed again', { writtenRecords: 0, keptTopics: names })
    check('mirror', { topics, records })
    check('mirror again', { topics, records: 0 })
    for (const name of names) {
      const text = readFileSync(path.join(exported, 'records', `${name}.jsonl`), 'utf8')
      const values = jsonLines(text).map(({ value }) => value)
      assert.deepEqual(values, valuesOf(name))
    }
    return runs
  } finally {
    await stop()
  }
}

const before = process.env['BENCH_BEFORE']
assert(before !== undefined, 'Set BENCH_BEFORE to a built checkout of the version to compare with.')
const sides = [before, '.'].map((checkout) => ({ checkout, results: [] as Runs[] }))
for (const { side, round } of turnsOf(sides, rounds)) {
  const runs = await runJobs(side.checkout)
  if (round > 0 || rounds === 0) side.results.push(runs)
}
for (const job of JOBS) {
  const mediansOf = (measure: (run: Run) => number): number[] =>
    sides.map(({ results }) => median(results.map((runs) => measure(runs[job]))))
  const [oldCpu, newCpu] = mediansOf((run) => run.cpuSeconds + run.brokerCpuSeconds)
  const [oldWall, newWall] = mediansOf((run) => run.seconds)
  const brokers = mediansOf((run) => run.brokerCpuSeconds).map((cpu) => cpu.toFixed(2))
  const bound = hasGoals && job in GOALS ? GOALS[job as keyof typeof GOALS] : MAX_RATIO
  const what = `${job}, ${newCpu!.toFixed(2)} s of CPU compared with ${oldCpu!.toFixed(2)} s`
  report(what, newCpu! / oldCpu!, Number(bound.toFixed(2)))
  console.log(
    `  of which the broker ${brokers[1]} s and ${brokers[0]} s; wall time ` +
      `${newWall!.toFixed(2)} s and ${oldWall!.toFixed(2)} s, ratio ${(newWall! / oldWall!).toFixed(2)}`,
  )
}
