// Writes each car's trips and alerts to compacted topics, keyed by CAR/TIME. A trip is a session
// window: a series of readings without a long gap. Each reading rewrites its trip under the same
// key, and compaction keeps the latest version.
import {
  type Serde,
  Serdes,
  SessionWindows,
  StreamsBuilder,
  type Topology,
  type Windowed,
} from 'samsa/streams'
import { required } from '../../lib/dead-letters.ts'
import { checkDevice } from './device.ts'
import { jsonRecords } from './kafka.ts'
import { DAY_S, type Reading } from './obd.ts'
import { type Alert, checkAlert } from './rules.ts'

const INACTIVITY_GAP_MS = 30_000
/** No car gets this far within that gap. */
const MAX_STEP_KM = 3
/** A car that is offline sends its readings later. The intake accepts them for a day. */
const GRACE_MS = (DAY_S + 60) * 1000

export interface Trip {
  time: number
  seconds: number
  km: number
  topSpeed: number
}

interface Extremes {
  fromKm: number
  toKm: number
  topSpeed: number
}

export function buildHistory(readings: Serde<Reading>): Topology {
  const builder = new StreamsBuilder()
  const devices = builder.table('devices-valid', { ...jsonRecords(checkDevice), as: 'devices' })
  builder
    .stream<string, Reading>('readings', {
      key: Serdes.string,
      value: readings,
      timestamp: (_car, reading) => reading && reading.time * 1000,
    })
    .leftJoin(devices, (reading, device) => ({ ...reading, since: device?.since ?? 0 }))
    // A car's new user may not see the past, so a reassignment starts a new trip.
    .groupBy((car, { time, since }) => `${car}/${time < since ? 0 : since}`, {
      name: 'by-user',
      ...jsonRecords<Reading & { since: number }>(),
    })
    .windowedBy(SessionWindows.ofInactivityGapAndGrace(INACTIVITY_GAP_MS, GRACE_MS))
    .aggregate(noReadings, add, merge, { as: 'sessions', value: Serdes.json<Extremes>() })
    .toStream()
    // When a session grows, the old session is deleted and a new one is emitted. The deletions are
    // skipped: readings arrive in order, so the session's start and the trip's key stay the same.
    .flatMap((session, extremes) => (extremes === null ? [] : [toTrip(session, extremes)]))
    .to('trips', jsonRecords<Trip>())

  builder
    .stream('alerts', jsonRecords(checkAlert))
    .mapValues(required)
    .selectKey((_key, { car, time, kind }) => `${car}/${time}/${kind}`)
    .to('alert-history', jsonRecords<Alert>())
  return builder.build()
}

function noReadings(): Extremes {
  return { fromKm: Infinity, toKm: 0, topSpeed: 0 }
}

function add(key: string, { km, speed }: Reading, trip: Extremes): Extremes {
  const step = km - trip.toKm
  // The odometer has jumped, so count on from its new value.
  const isJump = trip.fromKm !== Infinity && (step < 0 || step > MAX_STEP_KM)
  const before = isJump ? { ...trip, fromKm: trip.fromKm + step, toKm: km } : trip
  return merge(key, before, { fromKm: km, toKm: km, topSpeed: speed })
}

function merge(_key: string, a: Extremes, b: Extremes): Extremes {
  return {
    fromKm: Math.min(a.fromKm, b.fromKm),
    toKm: Math.max(a.toKm, b.toKm),
    topSpeed: Math.max(a.topSpeed, b.topSpeed),
  }
}

function toTrip({ key, window }: Windowed<string>, extremes: Extremes): [string, Trip] {
  const [car] = key.split('/')
  const time = window.start / 1000
  const seconds = (window.end - window.start) / 1000
  const km = Number((extremes.toKm - extremes.fromKm).toFixed(1))
  return [`${car}/${time}`, { time, seconds, km, topSpeed: extremes.topSpeed }]
}
