// Recomputes the summaries from the samples, and checks that they reflect each service's workload.
import { check, summary } from '../lib/checks.js'
import { readTopic } from '../lib/samsa.js'

const of = (records, service) => records.filter(({ key }) => key === service)
const sum = (numbers) => numbers.reduce((total, each) => total + each, 0)
const sampled = (records, service) => sum(of(records, service).map(({ value }) => value.samples))
const SERVICES = ['idle', 'busy', 'hungry']

const isEnough = (records) => SERVICES.every((service) => sampled(records, service) >= 20)
const summaries = await check('each service has summaries of 20 samples', () => readTopic('metrics-summaries'), isEnough)
const samples = await readTopic('metrics')

for (const service of SERVICES) {
  const windows = new Map()
  for (const { timestamp, value } of of(samples, service)) {
    const from = new Date(timestamp - (timestamp % 2000)).toISOString()
    windows.set(from, [...(windows.get(from) ?? []), value])
  }
  const expected = Array.from(windows, ([from, all]) => ({
    from,
    samples: all.length,
    cpuMs: sum(all.map(({ cpuMs }) => cpuMs)),
    mostMb: Math.max(...all.map(({ memoryMb }) => memoryMb)),
  }))
  const found = of(summaries, service).map(({ value }) => value)
  await check(`${service} has one summary for each window`, () => found, expected.slice(0, found.length))
}

const cpuMs = (service) => sum(of(summaries, service).map(({ value }) => value.cpuMs)) / sampled(summaries, service)
const mostMb = (service) => of(summaries, service).at(-1).value.mostMb
await check('busy takes more CPU time than idle', () => cpuMs('busy') - cpuMs('idle'), (more) => more > 15)
await check('hungry takes more memory than idle', () => mostMb('hungry') - mostMb('idle'), (more) => more > 40)
summary()
