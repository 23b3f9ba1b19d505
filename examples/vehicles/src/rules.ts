// Raises an alert for the first reading of each incident. The rules use only the readings and the
// devices' limits, and have no access to the simulation.
import { isDeepStrictEqual } from 'node:util'
import {
  keyValueStoreBuilder,
  type ProcessorContext,
  type Serde,
  Serdes,
  type StreamRecord,
  StreamsBuilder,
  type Topology,
} from 'samsa/streams'
import { withFields } from '../../lib/fields.ts'
import { AREA, contains, type Position } from './city.ts'
import { checkDevice, type Device } from './device.ts'
import { jsonRecords } from './kafka.ts'
import type { Reading } from './obd.ts'

export type AlertKind = keyof typeof RULES

export interface Alert extends Position {
  car: string
  kind: AlertKind
  time: number
  speed: number
  speedLimit: number
}

type Motion = Pick<Reading, 'time' | 'speed'>
type LimitedReading = Reading & Pick<Device, 'speedLimit'> & { geofence: Position[] | undefined }

interface Car {
  last: Motion
  open: AlertKind[]
  geofence?: Position[] | undefined
  speedLimit?: number
}

/** `isOpen` says whether the previous reading broke the rule too. */
type Rule = (now: LimitedReading, last: Motion, isOpen: boolean) => boolean

const RULES = {
  // The threshold is lower during an incident, so that a car near it raises only one alert.
  speeding: (now, _last, isOpen) => now.speed > now.speedLimit + (isOpen ? 5 : 10),
  'harsh braking': (now, last) => acceleration(now, last) <= -15,
  'sudden acceleration': (now, last) => acceleration(now, last) >= 15,
  'left the area': (now) => !contains(now.geofence ?? AREA, now),
} satisfies Record<string, Rule>

const KINDS = Object.keys(RULES) as AlertKind[]
const carStore = keyValueStoreBuilder('cars', jsonRecords<Car>())

export function checkAlert(value: unknown): Alert {
  const numbers = { time: 'number', lat: 'number', lon: 'number', speed: 'number' } as const
  const alert = withFields<Alert>({ car: 'string', speedLimit: 'number', ...numbers })(value)
  if (!KINDS.includes(alert.kind)) throw new TypeError(`"kind" must be one of ${KINDS.join(', ')}`)
  return alert
}

export function buildRules(readings: Serde<Reading>): Topology {
  const builder = new StreamsBuilder()
  const devices = builder.table('devices-valid', { ...jsonRecords(checkDevice), as: 'devices' })
  builder
    .stream('readings', { key: Serdes.string, value: readings })
    .join(devices, (reading, { speedLimit, geofence }) => ({ ...reading, speedLimit, geofence }))
    .process(watch, { ...jsonRecords<Alert>(), stores: [carStore] })
    .to('alerts')
  return builder.build()
}

function watch(context: ProcessorContext<string, Alert>) {
  const cars = context.getStateStore(carStore)
  return (record: StreamRecord<string, LimitedReading>): void => {
    const { key: car, value: now } = record
    const { time, lat, lon, speed, speedLimit, geofence } = now
    const before = cars.get(car)
    const last = before?.last ?? { time: time - 1, speed }
    // A car that breaks a new limit gets an alert, even if it was breaking the old one too.
    const hasNewLimit: Partial<Record<AlertKind, boolean>> = {
      speeding: speedLimit !== (before?.speedLimit ?? speedLimit),
      'left the area': !isDeepStrictEqual(geofence, before?.geofence),
    }
    const open = (before?.open ?? []).filter((kind) => !hasNewLimit[kind])
    const broken = KINDS.filter((kind) => RULES[kind](now, last, open.includes(kind)))
    cars.put(car, { last: { time, speed }, open: broken, geofence, speedLimit })
    for (const kind of broken.filter((each) => !open.includes(each))) {
      context.forward({ ...record, value: { car, kind, time, lat, lon, speed, speedLimit } })
    }
  }
}

/** In km/h per second. */
function acceleration(now: Motion, last: Motion): number {
  return (now.speed - last.speed) / (now.time - last.time)
}
