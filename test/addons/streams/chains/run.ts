// Runs a plan on Samsa's TopologyTestDriver, and records what each step emits.
import {
  JoinWindows,
  Serdes,
  SessionWindows,
  SlidingWindows,
  StreamsBuilder,
  Suppressed,
  TimeWindows,
  TopologyTestDriver,
} from '../../../../src/addons/streams/index.ts'
import { callbacksOf, GRACE_MS, JOIN_MS, type Plan, textOf } from './plan.ts'

export interface Emitted {
  /** The index of the input record that was being processed. */
  input: number
  step: number
  timestamp: number
  key: string | null
  value: string | null
}

const { string } = Serdes
const text = { key: string, value: string }
const NEAR = JoinWindows.ofTimeDifferenceAndGrace(JOIN_MS, GRACE_MS)
const WINDOWS = {
  tumbling: TimeWindows.ofSizeWithNoGrace(10),
  hopping: TimeWindows.ofSizeAndGrace(10, GRACE_MS).advanceBy(4),
  sliding: SlidingWindows.ofTimeDifferenceAndGrace(10, GRACE_MS),
  session: SessionWindows.ofInactivityGapAndGrace(5, GRACE_MS),
}

const grouped = (stream, variant) =>
  variant === 'table' ? stream.groupByKey() : stream.groupByKey().windowedBy(WINDOWS[variant])
/** Samsa has no default serdes, so the result of a stream join has to name one. */
const typed = (stream) => stream.mapValues((value) => value, string)
const zero = () => '0'

const OPERATORS = {
  stream: ({ builder, variant }) => builder.stream(variant, text),
  table: ({ builder, variant }) => builder.table(variant, text),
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
  merge: ({ from, other }) => from.merge(other),
  joinStream: ({ from, other, variant, f }) => typed(from[variant](other, f.value, NEAR)),
  joinTable: ({ from, other, variant, f }) => typed(from[variant](other, f.value)),
  joinGlobal: ({ from, global, variant, f }) => typed(from[variant](global, f.key, f.value)),
  toTable: ({ from }) => from.toTable(),
  count: ({ from, variant }) => grouped(from, variant).count().mapValues(textOf, string),
  reduce: ({ from, variant, f }) => grouped(from, variant).reduce(f.value),
  aggregate: ({ from, variant, f }) =>
    grouped(from, variant).aggregate(
      zero,
      f.value,
      ...(variant === 'session' ? [f.value] : []),
      text,
    ),
  cogroup: ({ from, other, f }) =>
    from.groupByKey().cogroup(f.value).cogroup(other.groupByKey(), f.value).aggregate(zero, text),
  toStream: ({ from, variant }) =>
    variant in WINDOWS ? from.toStream().selectKey(({ key }) => key, string) : from.toStream(),
  filterRows: ({ from, f }) => from.filter(f.test),
  mapRows: ({ from, f }) => from.mapValues((v, k) => f.value(k, v), string),
  suppress: ({ from, variant }) =>
    from.suppress(
      variant in WINDOWS ? Suppressed.untilWindowCloses() : Suppressed.untilTimeLimit(5),
    ),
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

/** The callbacks return `missing` where those in Java return null. */
export function runInSamsa({ steps, input }: Plan, missing: null | undefined): Emitted[] {
  const builder = new StreamsBuilder()
  const global = builder.globalTable('global', text)
  const [nodes, emitted] = [[], []]
  let index = 0
  for (const step of steps) {
    const [from, other] = step.parents.map((id) => nodes[id])
    const f = callbacksOf(step, missing)
    const node = OPERATORS[step.operator]({ ...step, builder, global, from, other, f })
    nodes.push(node)
    const records = step.yields === 'stream' ? node : node.toStream()
    records.process(() => ({ timestamp, key, value }) => {
      emitted.push({
        input: index,
        step: step.id,
        timestamp,
        key: textOf(key),
        value: textOf(value),
      })
    })
  }
  const driver = new TopologyTestDriver(builder.build())
  for (const { topic, key, value, timestamp } of input) {
    driver.createInputTopic(topic, string, string).pipeInput(key, value, timestamp)
    index++
  }
  return emitted
}
