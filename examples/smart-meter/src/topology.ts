// The stream processor. It turns the meters' counters into kWh per quarter hour.
import {
  keyValueStoreBuilder,
  type ProcessorSupplier,
  Serdes,
  StreamsBuilder,
  type Topology,
} from 'samsa/streams'
import { required } from '../../lib/dead-letters.ts'
import { meterOf, parseReading, type Quarter, QUARTER_S, type Reading } from './messages.ts'

const RETENTION_S = 7 * 24 * 3600

/** The first and the last reading of each meter in each quarter hour. */
const ends = keyValueStoreBuilder('ends', {
  key: Serdes.string,
  value: Serdes.json<{ first: Reading; last: Reading }>(),
})

export function buildTopology(): Topology {
  const builder = new StreamsBuilder()
  const readings = builder
    .stream('sma-kafka', { key: Serdes.bytes, value: Serdes.json(parseReading) })
    // One task must see all readings of a meter, whatever key and partition their sender chose.
    .selectKey((key, reading) => meterOf(key, required(reading)))
    .repartition({ name: 'by-meter', key: Serdes.string, value: Serdes.json<Reading>() })

  readings
    .process(toQuarters, { key: Serdes.string, value: Serdes.json<Quarter>(), stores: [ends] })
    .to('sma-quarters')

  return builder.build()
}

// MQTT can deliver a reading twice, and a meter can skip one. Either would falsify a sum of
// readings, so this subtracts the counter at the start of a quarter from the counter at its end.
const toQuarters: ProcessorSupplier<string, Reading, string, Quarter> = (context) => {
  const store = context.getStateStore(ends)
  return (record) => {
    const { key: meter, value: reading } = record
    const keyOf = (start: number) => `${meter}/${start}`
    const quarter = reading.time - (reading.time % QUARTER_S)
    const { first, last } = store.get(keyOf(quarter)) ?? { first: reading, last: reading }
    const isFirst = reading.time <= first.time
    const isLast = reading.time > last.time
    store.put(keyOf(quarter), { first: isFirst ? reading : first, last: isLast ? reading : last })

    // The first reading of a quarter completes the previous quarter.
    if (!isFirst) return
    store.delete(keyOf(quarter - RETENTION_S))
    const from = quarter - QUARTER_S
    const previous = store.get(keyOf(from))
    if (previous === null) return
    const before =
      previous.first.time === from ? previous.first : store.get(keyOf(from - QUARTER_S))?.last
    if (before === undefined) return
    const used =
      counterAt(quarter, previous.last, reading) - counterAt(from, before, previous.first)
    context.forward({ ...record, value: { from, kWh: Math.round(used) / 1000 } })
  }
}

/** Interpolates the counter, because meters do not report exactly on the quarter hour. */
function counterAt(time: number, before: Reading, after: Reading): number {
  if (after.time === time) return after.wattHours
  const fraction = (time - before.time) / (after.time - before.time)
  return before.wattHours + fraction * (after.wattHours - before.wattHours)
}
