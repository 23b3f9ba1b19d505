// Runs a plan on Samsa's TopologyTestDriver, and records what each step emits.
import * as samsa from '../../../../src/addons/streams/index.ts'
import { callbacksOf, GAP_MS, GRACE_MS, JOIN_MS, type Plan, type Step, textOf } from './plan.ts'

export type Library = typeof samsa

export interface Emitted {
  /** The index of the input record that was being processed. */
  input: number
  step: number
  timestamp: number
  key: string | null
  value: string | null
}

const { string } = samsa.Serdes
const text = { key: string, value: string }
const near = ({ JoinWindows }: Library) => JoinWindows.ofTimeDifferenceAndGrace(JOIN_MS, GRACE_MS)
const windowsOf = ({ SessionWindows, SlidingWindows, TimeWindows }: Library) => ({
  tumbling: TimeWindows.ofSizeWithNoGrace(10),
  hopping: TimeWindows.ofSizeAndGrace(10, GRACE_MS).advanceBy(4),
  sliding: SlidingWindows.ofTimeDifferenceAndGrace(10, GRACE_MS),
  session: SessionWindows.ofInactivityGapAndGrace(GAP_MS, GRACE_MS),
})

const grouped = (stream, windows) =>
  windows ? stream.groupByKey().windowedBy(windows) : stream.groupByKey()
/** Samsa has no default serdes, so the result of a stream join or merge has to name one. */
const typed = (stream) => stream.mapValues((value) => value, string)
const zero = () => '0'

const OPERATORS = {
  stream: ({ builder, variant, consumed }) => builder.stream(variant, consumed),
  table: ({ builder, variant, consumed }) => builder.table(variant, consumed),
  filter: ({ from, f }) => from.filter(f.test),
  map: ({ from, f }) => from.map(f.pair, text),
  mapValues: ({ from, f }) => from.mapValues((v, k) => f.value(k, v), string),
  flatMap: ({ from, f }) =>
    from.flatMap((k, v) => f.indexes(k, v).map((i) => f.pair(k, v, i)), text),
  flatMapValues: ({ from, f }) =>
    from.flatMapValues((v, k) => f.indexes(k, v).map((i) => f.value(k, v, i)), string),
  selectKey: ({ from, f }) => from.selectKey(f.key, string),
  process: ({ from, f }) =>
    from.process(
      (context) => (record) => {
        const [key, value] = f.pair(record.key, record.value)
        context.forward({ ...record, key, value })
      },
      text,
    ),
  split: ({ from, f }) =>
    from
      .split()
      .branch((k, v) => !f.test(k, v), 'first')
      .defaultBranch('rest').rest,
  repartition: ({ from }) => from.repartition(),
  merge: ({ from, other }) => typed(from.merge(other)),
  joinStream: ({ from, library, other, variant, f }) =>
    typed(from[variant](other, f.value, near(library))),
  joinTable: ({ from, other, variant, f }) => typed(from[variant](other, f.value)),
  joinGlobal: ({ from, global, variant, f }) => typed(from[variant](global, f.key, f.value)),
  toTable: ({ from }) => from.toTable(),
  count: ({ from, windows }) => grouped(from, windows).count().mapValues(textOf, string),
  reduce: ({ from, windows, f }) => grouped(from, windows).reduce(f.value),
  aggregate: ({ from, windows, variant, f }) =>
    grouped(from, windows).aggregate(
      zero,
      f.value,
      ...(variant === 'session' ? [f.value] : []),
      text,
    ),
  cogroup: ({ from, other, f }) =>
    from.groupByKey().cogroup(f.value).cogroup(other.groupByKey(), f.value).aggregate(zero, text),
  toStream: ({ from, windows }) =>
    windows ? from.toStream().selectKey(({ key }) => key, string) : from.toStream(),
  filterRows: ({ from, f }) => from.filter(f.test),
  mapRows: ({ from, f }) => from.mapValues((v, k) => f.value(k, v), string),
  suppress: ({ from, windows, library: { Suppressed } }) =>
    from.suppress(windows ? Suppressed.untilWindowCloses() : Suppressed.untilTimeLimit(5)),
  regroup({ from, variant, f }) {
    const groups = from.groupBy(f.pair, text)
    if (variant === 'count') return groups.count().mapValues(textOf, string)
    if (variant === 'reduce') return groups.reduce(f.plus, f.minus)
    return groups.aggregate(
      zero,
      (_, v, sum) => f.plus(sum, v),
      (_, v, sum) => f.minus(sum, v),
      text,
    )
  },
  joinRows: ({ from, other, variant, f }) => from[variant](other, f.value, string),
  joinForeign: ({ from, other, variant, f }) =>
    from[variant](other, (v) => f.key(v), f.value, text),
}

/** Adds a plan to a builder of `library`, and calls `watch` with the output of each step. */
export function addSteps(
  { steps }: Plan,
  { library, missing, ...sources },
  watch: (records, step: Step) => void,
): void {
  const nodes = []
  for (const step of steps) {
    const [from, other] = step.parents.map((id) => nodes[id])
    const [f, windows] = [callbacksOf(step, missing), windowsOf(library)[step.variant]]
    const node = OPERATORS[step.operator]({ ...step, ...sources, library, windows, from, other, f })
    nodes.push(node)
    watch(step.yields === 'stream' ? node : node.toStream(), step)
  }
}

/** The callbacks return `missing` where those in Java return null. */
export function runInSamsa(plan: Plan, missing: null | undefined): Emitted[] {
  const builder = new samsa.StreamsBuilder()
  const global = builder.globalTable('global', text)
  const emitted = []
  let index = 0
  addSteps(plan, { library: samsa, builder, global, consumed: text, missing }, (records, step) => {
    records.process(() => ({ timestamp, key, value }) => {
      emitted.push({
        input: index,
        step: step.id,
        timestamp,
        key: textOf(key),
        value: textOf(value),
      })
    })
  })
  const driver = new samsa.TopologyTestDriver(builder.build())
  for (const { topic, key, value, timestamp } of plan.input) {
    driver.createInputTopic(topic, string, string).pipeInput(key, value, timestamp)
    index++
  }
  return emitted
}
