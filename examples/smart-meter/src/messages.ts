// The messages of the application, and their routes between MQTT and Kafka.

export const ROUTES = [
  // All meters publish to one MQTT topic. The record key keeps each meter's readings in order.
  'sma => sma-kafka key=$.name',
  // A command goes to the meter that its record key names.
  'sma/{key}/relay <= sma-commands',
]

export interface Reading {
  /** The meter's serial number. Default: the key of the record. */
  name?: string
  /** The meter's clock, in seconds since the epoch. */
  time: number
  /** The meter's counter: all energy used so far. */
  wattHours: number
  watts: number
  /** Whether the water heater's relay is on. Only the simulated meters have one. */
  relay?: boolean
}

export interface Quarter {
  /** The start of the quarter hour, in seconds since the epoch. */
  from: number
  kWh: number
}

export const QUARTER_S = 15 * 60
/** As seconds, this is in the year 2286. A larger time is probably in milliseconds. */
const MAX_TIME = 1e10
const MAX_NAME_LENGTH = 1000

// Meters identify their values by OBIS codes.
const ENERGY = '1-0:1.8.0'
const POWER = '1-0:1.7.0'

/** Returns the JSON message that a smart meter adapter publishes. */
export function formatReading(name: string, { time, wattHours, watts, relay }: Reading): string {
  const values = { [ENERGY]: { value: wattHours, time }, [POWER]: { value: watts, time } }
  return JSON.stringify({ ...values, api_version: 'v1', name, relay })
}

/** Converts a parsed JSON message. Throws if the message is not a valid reading. */
export function parseReading(message: unknown): Reading {
  const number = (code: string, part: string) => {
    const value = field(field(message, code), part)
    if (typeof value === 'number' && Number.isFinite(value)) return value
    throw new Error(`Invalid reading: expected a number as the ${part} of ${code}`)
  }
  const time = number(ENERGY, 'time')
  if (time < 0 || time > MAX_TIME) throw new Error('Invalid reading: expected a time in seconds')
  const name = field(message, 'name')
  const relay = field(message, 'relay')
  return {
    ...((typeof name === 'string' || typeof name === 'number') && { name: String(name) }),
    time,
    wattHours: number(ENERGY, 'value'),
    watts: number(POWER, 'value'),
    ...(typeof relay === 'boolean' && { relay }),
  }
}

/** Returns the meter of a reading. Only the MQTT route is sure to write it as the key. */
export function meterOf(key: Uint8Array | null, reading: Reading): string {
  const name = reading.name ?? new TextDecoder().decode(key ?? undefined)
  if (name !== '' && name.length <= MAX_NAME_LENGTH) return name
  throw new Error(`Invalid reading: expected a name of 1 to ${MAX_NAME_LENGTH} characters`)
}

export function parseQuarter(message: unknown): Quarter {
  const from = field(message, 'from')
  const kWh = field(message, 'kWh')
  if (typeof from === 'number' && Math.abs(from) <= MAX_TIME && typeof kWh === 'number') {
    return { from, kWh }
  }
  throw new Error('Invalid quarter: expected numbers as "from" and "kWh"')
}

function field(object: unknown, name: string): unknown {
  return typeof object === 'object' && object !== null ? Reflect.get(object, name) : undefined
}
