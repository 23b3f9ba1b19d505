// Trips and alerts of each car, as compacted topics for devices.js. A trip is a session: readings without a longer
// silence between them. Each reading writes its trip again under the same key, and compaction keeps the last record.
import { SessionWindows, StreamsBuilder } from 'samsa/streams'
import { JSON_RECORDS, run } from '../shared/kafka.js'
import { avroRecords, DAY_S } from '../shared/obd.js'

const SILENCE_MS = 30_000
/** A car without a network sends its readings later. intake.js admits them for a day. */
const GRACE_MS = (DAY_S + 60) * 1000

const nothing = () => ({ fromKm: Infinity, toKm: 0, topSpeed: 0 })
const merge = (_car, a, b) => ({
  fromKm: Math.min(a.fromKm, b.fromKm),
  toKm: Math.max(a.toKm, b.toKm),
  topSpeed: Math.max(a.topSpeed, b.topSpeed),
})
const add = (car, { km, speed }, trip) => merge(car, trip, { fromKm: km, toKm: km, topSpeed: speed })

function toTrip({ key: car, window }, { fromKm, toKm, topSpeed }) {
  const [time, seconds] = [window.start / 1000, (window.end - window.start) / 1000]
  return [`${car}/${time}`, { time, seconds, km: Number((toKm - fromKm).toFixed(1)), topSpeed }]
}

const builder = new StreamsBuilder()
builder
  .stream('readings', { ...(await avroRecords('readings')), timestamp: (_car, { time }) => time * 1000 })
  .groupByKey()
  .windowedBy(SessionWindows.ofInactivityGapAndGrace(SILENCE_MS, GRACE_MS))
  .aggregate(nothing, add, merge, { as: 'sessions', value: JSON_RECORDS.value })
  .toStream()
  // A session that grows is deleted and made anew. Its start stays, because a car's readings come in order.
  .filter((_session, trip) => trip !== null)
  .map(toTrip)
  .to('trips', JSON_RECORDS)

builder
  .stream('alerts', JSON_RECORDS)
  .selectKey((car, { time, kind }) => `${car}/${time}/${kind}`)
  .to('alert-history', JSON_RECORDS)

await run(builder)
