// Writes each car's trips and alerts to compacted topics for devices.js. A trip is a session window: a series of
// readings without a long gap. Each reading rewrites its trip under the same key, and compaction keeps the latest
// version.
import { SessionWindows, StreamsBuilder } from 'samsa/streams'
import { JSON_RECORDS, run } from '../shared/kafka.js'
import { avroRecords, DAY_S } from '../shared/obd.js'

const INACTIVITY_GAP_MS = 30_000
/** A car that is offline sends its readings later. intake.js accepts readings that are up to a day old. */
const GRACE_MS = (DAY_S + 60) * 1000

const emptyTrip = () => ({ fromKm: Infinity, toKm: 0, topSpeed: 0 })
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
  .windowedBy(SessionWindows.ofInactivityGapAndGrace(INACTIVITY_GAP_MS, GRACE_MS))
  .aggregate(emptyTrip, add, merge, { as: 'sessions', value: JSON_RECORDS.value })
  .toStream()
  // When a session grows, the old session is deleted and a new one is emitted. Skip the deletions: a car's readings
  // arrive in order, so the session's start time, and therefore the trip's key, stays the same.
  .filter((_session, trip) => trip !== null)
  .map(toTrip)
  .to('trips', JSON_RECORDS)

builder
  .stream('alerts', JSON_RECORDS)
  .selectKey((car, { time, kind }) => `${car}/${time}/${kind}`)
  .to('alert-history', JSON_RECORDS)

await run(builder)
