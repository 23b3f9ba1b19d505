// The contract between the cars and the services. A moving car sends JSON with its OBD-II values in
// hexadecimal, keyed by parameter ID (PID). Each car also sends a daily checkup. The services read
// both as Avro. The key of every record is the car, and all times are in seconds since 1970.
import { schemaSerde, type Serde } from 'samsa/streams'
import { fieldsOf } from '../../lib/fields.ts'
import { readTextFile } from '../../lib/text-file.ts'
import { isPosition, type Position } from './city.ts'
import { setting } from './settings.ts'

export const DAY_S = 86_400
/** The intake refuses a message that is further ahead of its arrival. */
export const MAX_CLOCK_SKEW_S = 60

/** See reading.avsc for the units. */
export interface Reading extends Position {
  time: number
  speed: number
  rpm: number
  coolant: number
  km: number
}

/** See checkup.avsc for the units. */
export interface Checkup {
  time: number
  oilLife: number
  oilLevel: number
  coolantLevel: number
  tyres: number[]
}

export function encodeReading({ time, lat, lon, speed, rpm, coolant, km }: Reading) {
  const obd = {
    '05': hex(coolant + 40, 1),
    '0C': hex(rpm * 4, 2),
    '0D': hex(speed, 1),
    A6: hex(Math.round(km * 10), 4),
  }
  return { time, lat, lon, obd }
}

/** Throws if the message is not a complete reading. */
export function decodeReading(message: unknown): Reading {
  const { time, lat, lon, obd } = fieldsOf(message)
  const parameter = (pid: string, bytes: number): number => {
    const text = fieldsOf(obd)[pid]
    return typeof text === 'string' && text.length === bytes * 2 ? Number(`0x${text}`) : NaN
  }
  if (!isPosition({ lat, lon })) throw new TypeError('"lat" and "lon" must be numbers of degrees')
  return requireNumbers({
    time,
    lat,
    lon,
    speed: parameter('0D', 1),
    rpm: parameter('0C', 2) / 4,
    coolant: parameter('05', 1) - 40,
    km: parameter('A6', 4) / 10,
  })
}

/** Throws if the message is not a complete checkup. */
export function decodeCheckup(message: unknown): Checkup {
  const { time, oilLife, oilLevel, coolantLevel, tyres } = fieldsOf(message)
  if (!Array.isArray(tyres) || tyres.length !== 4 || !tyres.every(Number.isFinite)) {
    throw new TypeError('"tyres" must be an array of four numbers')
  }
  return { ...requireNumbers({ time, oilLife, oilLevel, coolantLevel }), tyres: tyres as number[] }
}

export function readingSerde(): Promise<Serde<Reading>> {
  return avroSerde('readings', 'reading.avsc')
}

export function checkupSerde(): Promise<Serde<Checkup>> {
  return avroSerde('checkups', 'checkup.avsc')
}

/** Registers the schema for a topic, and returns a serde that reads all its versions. */
function avroSerde<Value>(topic: string, file: string): Promise<Serde<Value>> {
  const schema = readTextFile(new URL(`../${file}`, import.meta.url))
  const check = (value: unknown): Value => {
    const time = Number(fieldsOf(value)['time'])
    // One reading from the future would close the trips of all cars.
    if (time > 0 && time < Date.now() / 1000 + 2 * MAX_CLOCK_SKEW_S) return value as Value
    throw new RangeError('"time" must be in seconds since 1970, and not in the future')
  }
  return schemaSerde({ url: setting('REGISTRY_URL'), subject: `${topic}-value`, schema, check })
}

function hex(value: number, bytes: number): string {
  const digits = value.toString(16).toUpperCase()
  return digits.padStart(bytes * 2, '0')
}

function requireNumbers<Field extends string>(
  fields: Record<Field, unknown> & { time: unknown },
): Record<Field, number> {
  const missing = Object.entries(fields).find(([, value]) => !Number.isFinite(value))
  if (missing !== undefined) throw new TypeError(`"${missing[0]}" must be a number`)
  if (!Number.isInteger(fields.time)) {
    throw new TypeError('"time" must be an integer number of seconds')
  }
  return fields as Record<Field, number>
}
