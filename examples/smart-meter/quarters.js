// Computes the kWh for each 15-minute interval ("quarter") from cumulative meter counters. Processing a reading twice
// gives the same result, so the totals stay correct after a crash.
import { keyValueStoreBuilder, Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { QUARTER_S } from './meter.js'

const RETENTION_S = 7 * 86_400
const json = Serdes.json()
const reading = Serdes.json((value) => {
  const counter = value['1-0:1.8.0']
  if (!Number.isSafeInteger(counter?.time) || !Number.isFinite(counter.value)) throw new TypeError('the message has no valid 1-0:1.8.0 counter')
  return { time: counter.time, wh: counter.value }
})

// Stores the first and the last reading for each meter and quarter.
const ends = keyValueStoreBuilder('ends', { key: Serdes.string, value: json })

function toQuarters(context) {
  const store = context.getStateStore(ends)
  return ({ key: meter, value: now, timestamp, headers }) => {
    const at = (quarter) => `${meter}/${quarter}`
    const quarter = now.time - (now.time % QUARTER_S)
    const { first, last } = store.get(at(quarter)) ?? { first: now, last: now }
    const isFirst = now.time <= first.time
    store.put(at(quarter), { first: isFirst ? now : first, last: now.time > last.time ? now : last })
    // The first reading of a quarter completes the previous quarter.
    const before = store.get(at(quarter - QUARTER_S))
    if (!isFirst || before === null) return
    const from = quarter - QUARTER_S
    const start = counterAt(from, store.get(at(from - QUARTER_S))?.last, before.first)
    store.delete(at(quarter - RETENTION_S))
    if (start === null) return
    const kWh = Math.round(counterAt(quarter, before.last, now) - start) / 1000
    context.forward({ key: meter, value: { from, kWh }, timestamp, headers })
  }
}

/**
 * Interpolates the counter value at `time` between two readings. Returns null if the earlier reading is needed but
 * missing.
 */
function counterAt(time, before, after) {
  if (after.time === time) return after.wh
  if (before === undefined) return null
  return before.wh + ((after.wh - before.wh) * (time - before.time)) / (after.time - before.time)
}

const builder = new StreamsBuilder()
builder
  .stream('sma-kafka', { key: Serdes.string, value: reading })
  .process(toQuarters, { key: Serdes.string, value: json, stores: [ends] })
  .to('sma-quarters')

await runTopology(builder.build(), 'quarters', { unreadableRecords: { deadLetterTopic: 'sma-unreadable' } })
