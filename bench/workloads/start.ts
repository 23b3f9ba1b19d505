// Measures the time from process start to the first acknowledged record, in a first start and in a
// repeated one.
import { readFileSync } from 'node:fs'
import { firstAndRepeated, timeStart, withEmptyCache } from '../method/startup.ts'
import type { PeerName, Row, Variables, Workload } from '../workload.ts'
import { unknownSteal } from './shapes.ts'

export const start: Workload = {
  name: 'start',
  answers: 'How long after process start is the first record acknowledged?',
  note: `The clock runs from the start of the process until the broker has created a topic and acknowledged a record. Each start
has a new data directory, and the programs are in the page cache. In a first start, Samsa has no code cache, like the npm package in CI.
A repeated start uses the cache that the first one wrote. The other brokers write no such cache, so one start counts as both.

Apache Kafka always has a class data archive, as in its Docker image. It runs on the Java that is installed, which can be
older than the image's. The time to format its data directory is not counted, whereas Samsa's is. "Tuned" Apache Kafka has
a 128 MB heap, the serial collector, only the C1 compiler, and a 2 MB buffer for the log cleaner.`,
  peers: ['samsa-development', 'samsa', 'apache', 'apache-small', 'kfake', 'samsa-prebuilt'],
  isFresh: true,
  rows: [
    ...rowsOf('samsa-development', '', 1 / 20),
    rowsOf('samsa-prebuilt', ' from a clone, the image or a platform package')[0]!,
    ...rowsOf('samsa', ' with `samsa.profile=kafka`', 1 / 13),
  ],
  quick: { peers: ['samsa', 'apache'], rounds: 2, size: {}, seconds: 15 },
  full: { rounds: 9, size: {}, seconds: 90 },
  install() {
    const modules = readFileSync('bench/peers/kfake/go.mod', 'utf8')
    return { kfake: /\/pkg\/kfake (\S+)/.exec(modules)![1]! }
  },
  async measure(target) {
    const run = async (variables: Variables) => timeStart(await target.place(), variables)
    if (target.peer === 'samsa-prebuilt') {
      return { figures: { firstMs: await withEmptyCache(run) }, steal: unknownSteal }
    }
    const { first, repeated } = await firstAndRepeated(target.peer, run)
    return { figures: { firstMs: first, ms: repeated }, steal: unknownSteal }
  },
}

/** `ratioAtMost` is the goal of the repeated start. */
function rowsOf(side: PeerName, variant: string, ratioAtMost?: number): Row[] {
  const time = { unit: 'ms', better: 'less', digits: 0, side } as const
  const goal = ratioAtMost !== undefined && { goal: { ratioAtMost } }
  return [
    { ...time, figure: 'firstMs', what: `First start${variant}` },
    { ...time, figure: 'ms', what: `Repeated start${variant}`, ...goal },
  ]
}
