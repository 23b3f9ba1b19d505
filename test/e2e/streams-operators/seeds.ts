// Compares Samsa's stream operators with those of Kafka Streams on newly generated records, some of
// them late. It also compares the final results of the operators with and without the record cache.
//
//   npx tsx test/e2e/streams-operators/seeds.ts [--seed FIRST] [--seeds COUNT] [--only PATTERN]
import { parseArgs } from 'node:util'
import { CACHE_SIZES, COMPARABLE, finalResults } from '../../addons/streams/cached-results.ts'
import { transcriptFor } from '../../addons/streams/transcript.ts'
import { input, runInJava } from './main.ts'

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1000' },
    seeds: { type: 'string', default: '200' },
    only: {
      type: 'string',
      default: 'tumbling|hopping|session|sliding|suppress|cogroup|join|failures',
    },
  },
})
const seeds = Array.from({ length: Number(values.seeds) }, (_, i) => Number(values.seed) + i)
const results = runInJava((names) => {
  const chosen = names.filter((name) => new RegExp(values.only).test(name))
  process.stdout.write(`${chosen.length} topologies with ${seeds.length} seeds each, in Java\n`)
  return new Map(chosen.flatMap((name) => seeds.map((seed) => [`${name}.${seed}`, input(seed)])))
})

let [records, different] = [0, 0]
const shown = new Set<string>()
for (const [run, text] of results) {
  const name = run.slice(0, run.indexOf('.'))
  const expected = text.trimEnd().split('\n')
  const found = transcriptFor(name, expected)
  records += expected.filter((line) => line.startsWith('< ')).length
  const at = expected.findIndex((line, i) => line !== found[i])
  if (at < 0) continue
  different++
  if (shown.has(name)) continue
  shown.add(name)
  const before = expected.slice(Math.max(0, at - 15), at).join('\n')
  process.stdout.write(`FAILED: ${run}\n${before}\nJava:  ${expected[at]}\nSamsa: ${found[at]}\n\n`)
}
process.stdout.write(`${results.size} runs with ${records} results, ${different} runs differ\n`)

let [cachedRuns, cachedDifferent] = [0, 0]
for (const name of COMPARABLE) {
  for (const seed of seeds) {
    const [expected, ...cached] = [0, ...CACHE_SIZES].map((bytes) =>
      finalResults(name, input(seed), bytes, seed).results.join('\n'),
    )
    cachedRuns += cached.length
    if (cached.every((found) => found === expected)) continue
    cachedDifferent++
    process.stdout.write(`FAILED: ${name}.${seed} has other final results with a cache\n`)
  }
}
process.stdout.write(`${cachedRuns} runs with a cache, ${cachedDifferent} differ\n`)
process.exitCode = different + cachedDifferent === 0 && records > 0 ? 0 : 1
