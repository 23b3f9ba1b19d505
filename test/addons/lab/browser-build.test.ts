// The lab's worker is built with replacements for Node's modules, so code that works in Node can
// fail there. This test runs samsa/streams as that build compiles it.
import { runInThisContext } from 'node:vm'
import { build } from 'esbuild'
import { expect, test } from 'vitest'
import { WORKER_OPTIONS } from '../../../scripts/pages.mjs'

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

test('a stream aggregation works in the build for browsers', async () => {
  const { outputFiles } = await build({
    ...WORKER_OPTIONS,
    stdin: { contents: PROGRAM, resolveDir: process.cwd() },
    bundle: true,
    platform: 'browser',
    format: 'iife',
    globalName: 'program',
    write: false,
  })
  const results: unknown = runInThisContext(`(() => {${outputFiles![0]!.text}
    return program.results })()`)
  expect(results).toEqual([
    ['anna', 'tea'],
    ['anna', 'tea für zwei'],
  ])
})
