// Compacted topics as the database of a service. A change is a record, and each service that needs
// the data reads the topic into its own table.
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import type { Producer } from 'kafkajs'
import { type ReadOnlyKeyValueStore, Serdes, StreamsBuilder } from 'samsa/streams'
import { fieldsOf, withFields } from '../../lib/fields.ts'
import { checkDevice } from './device.ts'
import { checkHealth } from './health.ts'
import type { Trip } from './history.ts'
import { jsonRecords, runAsService, sendJson } from './kafka.ts'
import type { PasswordHash } from './login/password.ts'
import type { Place } from './places.ts'
import type { Prediction } from './prediction.ts'
import { checkUser } from './roles.ts'
import { checkAlert } from './rules.ts'

const VISIBLE_TIMEOUT_MS = 30_000

/** The check of each compacted topic's values. A table skips an invalid record, with a warning. */
const CHECKS = {
  users: checkUser,
  passwords: withFields<PasswordHash>({ salt: 'string', hash: 'string' }),
  places: withFields<Place>({ code: 'string', name: 'string' }),
  'devices-valid': checkDevice,
  trips: withFields<Trip>({ time: 'number', seconds: 'number', km: 'number', topSpeed: 'number' }),
  'alert-history': checkAlert,
  health: checkHealth,
  predictions: withFields<Prediction>({ predicted: 'number', actual: 'number' }),
}
type Rows = { [Topic in keyof typeof CHECKS]: ReturnType<(typeof CHECKS)[Topic]> }

export type Table<Value> = ReadOnlyKeyValueStore<string, Value>
export type Tables<Topic extends keyof Rows> = { [Each in Topic]: Table<Rows[Each]> }
/** Writes rows to a table's topic, and resolves when the table shows them. Null deletes a row. */
export type Save<Value> = (...rows: [string, Value | null][]) => Promise<void>

/** Returns continuously updated tables, once they have all the records that exist now. */
export async function openTables<Topic extends keyof Rows>(
  ...topics: Topic[]
): Promise<Tables<Topic>> {
  const builder = new StreamsBuilder()
  for (const topic of topics) {
    builder.globalTable(topic, { ...jsonRecords<unknown>(CHECKS[topic]), as: topic })
  }
  const streams = await runAsService(builder.build(), {
    unreadableRecords: 'skip',
    failedRecords: 'fail',
  })
  const open = (topic: Topic) => streams.getKeyValueStore(topic, Serdes.string, Serdes.json())
  return Object.fromEntries(topics.map((topic) => [topic, open(topic)])) as Tables<Topic>
}

/** A service waits for its own change before it responds, so that later requests see it. */
export function saverOf<Value>(
  producer: Producer,
  topic: string,
  table: Table<Value>,
): Save<Value> {
  return async (...rows) => {
    await sendJson(producer, topic, rows)
    const deadline = Date.now() + VISIBLE_TIMEOUT_MS
    for (const [key, value] of rows) {
      while (!hasChange(table.get(key), value)) {
        if (Date.now() > deadline) {
          throw new Error(`the change was written to ${topic}, but is not visible in the table yet`)
        }
        await sleep(10)
      }
    }
  }
}

/** The copy of a device may have gained `since` on its way to the table. */
function hasChange(row: unknown, sent: unknown): boolean {
  const { since } = fieldsOf(row)
  if (sent === null || since === undefined) return isDeepStrictEqual(row, sent)
  return isDeepStrictEqual(row, { since, ...sent })
}

export function valuesOf<Value>(entries: Iterable<[string, Value]>): Value[] {
  return Array.from(entries, ([, value]) => value)
}

/** Tables are sorted by key, and "~" sorts after every character that the keys here contain. */
export function valuesWithPrefix<Value>(table: Table<Value>, prefix: string): Value[] {
  return valuesOf(table.range(prefix, `${prefix}~`))
}
