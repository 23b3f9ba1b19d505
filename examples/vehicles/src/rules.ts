// Raises an alert for the first reading of each incident. The rules use only the readings and the
// speed limits, and have no access to the simulation.
import {
  keyValueStoreBuilder,
  type ProcessorContext,
  type Serde,
  Serdes,
  type StreamRecord,
  StreamsBuilder,
  type Topology,
} from 'samsa/streams'
import { AREA, contains, type Position } from './city.ts'
import { jsonRecords } from './kafka.ts'
import type { Device, Reading } from './obd.ts'

export type AlertKind = keyof typeof RULES

export interface Alert extends Position {
  car: string
  kind: AlertKind
  time: number
  speed: number
  speedLimit: number
}

type Motion = Pick<Reading, 'time' | 'speed'>
type LimitedReading = Reading & { speedLimit: number }
/** `isOpen` says whether the previous reading broke the rule too. */
type Rule = (now: LimitedReading, last: Motion, isOpen: boolean) => boolean

const RULES = {
  // The threshold is lower during an incident, so that a car near it raises only one alert.
  speeding: (now, _last, isOpen) => now.speed > now.speedLimit + (isOpen ? 5 : 10),
  'harsh braking': (now, last) => acceleration(now, last) <= -15,
  'sudden acceleration': (now, last) => acceleration(now, last) >= 15,
  'left the area': (now) => !contains(AREA, now),
} satisfies Record<string, Rule>

const KINDS = Object.keys(RULES) as AlertKind[]
const carStore = keyValueStoreBuilder('cars', jsonRecords<{ last: Motion; open: AlertKind[] }>())

export function buildRules(readings: Serde<Reading>): Topology {
  const builder = new StreamsBuilder()
  const devices = builder.table('devices', { ...jsonRecords<Device>(), as: 'devices' })
  builder
    .stream('readings', { key: Serdes.string, value: readings })
    .join(devices, (reading, { speedLimit }): LimitedReading => ({ ...reading, speedLimit }))
    .process(watch, { ...jsonRecords<Alert>(), stores: [carStore] })
    .to('alerts')
  return builder.build()
}

function watch(context: ProcessorContext<string, Alert>) {
  const cars = context.getStateStore(carStore)
  return (record: StreamRecord<string, LimitedReading>): void => {
    const { key: car, value: now } = record
    const { time, lat, lon, speed, speedLimit } = now
    const before = cars.get(car)
    const last = before?.last ?? { time: time - 1, speed }
    const open = before?.open ?? []
    const broken = KINDS.filter((kind) => RULES[kind](now, last, open.includes(kind)))
    cars.put(car, { last: { time, speed }, open: broken })
    for (const kind of broken.filter((each) => !open.includes(each))) {
      context.forward({ ...record, value: { car, kind, time, lat, lon, speed, speedLimit } })
    }
  }
}

/** In km/h per second. */
function acceleration(now: Motion, last: Motion): number {
  return (now.speed - last.speed) / (now.time - last.time)
}
