// The messages of the application, and their routes between MQTT and Kafka.

export const ROUTES = [
  // All meters publish to one MQTT topic. The record key keeps each meter's readings in order.
  'sma => sma-kafka key=$.name',
  // A command goes to the meter that its record key names.
  'sma/{key}/relay <= sma-commands',
]

export interface Reading {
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
  const number = (code: string, name: string) => {
    const value = field(field(message, code), name)
    if (typeof value === 'number' && Number.isFinite(value)) return value
    throw new Error(`Invalid reading: expected a number as the ${name} of ${code}`)
  }
  const relay = field(message, 'relay')
  return {
    time: number(ENERGY, 'time'),
    wattHours: number(ENERGY, 'value'),
    watts: number(POWER, 'value'),
    ...(typeof relay === 'boolean' && { relay }),
  }
}

function field(object: unknown, name: string): unknown {
  return typeof object === 'object' && object !== null ? Reflect.get(object, name) : undefined
}
