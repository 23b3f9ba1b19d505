import { afterAll, beforeAll, expect, test } from 'vitest'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { run, sayings } from './run-tool.ts'

let bench: BrokerHarness
beforeAll(async () => {
  bench = await BrokerHarness.start({ set: ['num.partitions=1'] })
  for (const topic of ['a1', 'a1', 'a1', 'a2', 'b']) {
    await run(bench, `producer --topic ${topic}`, { input: 'x\n', takesTime: true })
  }
})
afterAll(() => bench.stop())

const read = (line: string) => sayings(bench, `consumer-perf ${line}`, { takesTime: true })
const counts = (out: string) => out.match(/^\d.*/gm)!.map((row) => row.split(', ')[4])

test.each(['', ' --group g'])(
  '--fetch-size%s limits the batches in a row of detailed statistics',
  async (group) => {
    const line = '--topic a1 --num-records 3 --show-detailed-stats --reporting-interval 0'
    expect(counts((await read(line)).out)).toEqual(['3'])
    const { out } = await read(`${line} --fetch-size 1${group}`)
    expect(out).toMatch(/^time, threadId, /)
    expect(counts(out)).toEqual(['1', '2', '3'])
  },
)

test('--include reads the matching topics', async () => {
  expect(counts((await read('--include a.* --num-records 5')).out)).toEqual(['4'])
})

test('--date-format applies, or warns of an unsupported field', async () => {
  const line = '--topic b --num-records 1 --hide-header --date-format'
  expect((await read(`${line} yyyy'T'HH.SSS`)).out).toMatch(/^\d{4}T\d\d\.\d{3}, /)
  expect((await read(`${line} EEE`)).error).toContain('no effect with the field EEE')
})
