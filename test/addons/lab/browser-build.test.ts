// The lab's worker is built with replacements for Node's modules, so code that works in Node can
// fail there. These tests run samsa/streams and the brokers as that build compiles them.
import { runInThisContext } from 'node:vm'
import { build } from 'esbuild'
import { expect, test } from 'vitest'
import { WORKER_OPTIONS } from '../../../scripts/pages.mjs'
import { playRandom } from '../../e2e/lab/random-acts.ts'
import { sampleOf } from '../../support/sample.ts'
import { fullTest } from '../../support/full-test.ts'

const PROGRAM = `
import { Serdes } from './src/addons/streams/serdes.ts'
import { StreamsBuilder } from './src/addons/streams/streams-builder.ts'
import { TopologyTestDriver } from './src/addons/streams/test-driver.ts'

const builder = new StreamsBuilder()
const text = { key: Serdes.string, value: Serdes.string }
builder.stream('in', text).groupByKey().reduce((all, one) => all + one).toStream().to('out', text)
const driver = new TopologyTestDriver(builder.build())
const input = driver.createInputTopic('in', text.key, text.value)
for (const value of ['tea', ' für zwei']) input.pipeInput('anna', value)
export const results = driver.createOutputTopic('out', text.key, text.value).readKeyValuesToList()
`

async function resultsOf(program: string): Promise<unknown> {
  const { outputFiles } = await build({
    ...WORKER_OPTIONS,
    stdin: { contents: program, resolveDir: process.cwd() },
    bundle: true,
    platform: 'browser',
    format: 'iife',
    define: { 'import.meta.url': '""' },
    globalName: 'program',
    write: false,
  })
  return runInThisContext(`(() => {${outputFiles![0]!.text}
    return program.results })()`)
}

test('a stream aggregation works in the build for browsers', async () => {
  expect(await resultsOf(PROGRAM)).toEqual([
    ['anna', 'tea'],
    ['anna', 'tea für zwei'],
  ])
})

fullTest(
  'random actions have the same events in the build for browsers',
  async () => {
    const play = (await resultsOf(
      "export { playRandom as results } from './test/e2e/lab/random-acts.ts'",
    )) as typeof playRandom
    for (const seed of sampleOf([1, 2, 3])) expect(await play(seed)).toEqual(await playRandom(seed))
  },
  120_000,
)

test('a Buffer copies to a plain Uint8Array in the build for browsers', async () => {
  const results = await resultsOf(`export const results = new Uint8Array(5)
    Buffer.from([7, 8, 9]).copy(results.subarray(1), 1, 1)`)
  expect(results).toEqual(Uint8Array.of(0, 0, 8, 9, 0))
})
