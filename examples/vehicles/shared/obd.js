// The contract between the cars and the services. A moving car sends JSON with its OBD-II values in hexadecimal, keyed
// by parameter ID (PID). Each car also sends a daily checkup. The services read both as Avro.
import { readFileSync } from 'node:fs'
import { schemaSerde, Serdes } from 'samsa/streams'

export const DAY_S = 86_400

const hex = (value, bytes) =>
  value
    .toString(16)
    .toUpperCase()
    .padStart(bytes * 2, '0')

export function encodeReading({ time, lat, lon, speed, rpm, coolant, km }) {
  const obd = {
    '05': hex(coolant + 40, 1),
    '0C': hex(rpm * 4, 2),
    '0D': hex(speed, 1),
    A6: hex(Math.round(km * 10), 4),
  }
  return { time, lat, lon, obd }
}

export function decodeReading({ time, lat, lon, obd }) {
  const number = (pid, bytes) => (obd?.[pid]?.length === bytes * 2 ? Number(`0x${obd[pid]}`) : NaN)
  const [speed, rpm, coolant, km] = [number('0D', 1), number('0C', 2) / 4, number('05', 1) - 40, number('A6', 4) / 10]
  return requireNumbers({ time, lat, lon, speed, rpm, coolant, km })
}

export function decodeCheckup({ time, oilLife, oilLevel, coolantLevel, tyres }) {
  if (!Array.isArray(tyres) || tyres.length !== 4 || !tyres.every(Number.isFinite))
    throw new TypeError('"tyres" must be an array of four numbers')
  return { ...requireNumbers({ time, oilLife, oilLevel, coolantLevel }), tyres }
}

function requireNumbers(message) {
  const missing = Object.keys(message).find((field) => !Number.isFinite(message[field]))
  if (missing !== undefined) throw new TypeError(`"${missing}" must be a number`)
  if (!Number.isInteger(message.time)) throw new TypeError('"time" must be an integer number of seconds')
  return message
}

/**
 * Returns the serdes for `readings` or `checkups`. It registers the schema, and each record value starts with the
 * schema ID.
 */
export async function avroRecords(topic) {
  const schema = readFileSync(new URL(`${topic.slice(0, -1)}.avsc`, import.meta.url), 'utf8')
  return {
    key: Serdes.string,
    value: await schemaSerde({ url: process.env.REGISTRY_URL, subject: `${topic}-value`, schema }),
  }
}
