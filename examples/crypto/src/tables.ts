// Reads topics as tables, which keep the latest value of each key in memory.
import {
  type KafkaStreamsOptions,
  type ReadOnlyKeyValueStore,
  Serdes,
  StreamsBuilder,
} from 'samsa/streams'
import { runTopology } from '../../lib/service.ts'
import type { Notification } from './alarms.ts'
import type { BestPrices } from './best.ts'
import type { Listing } from './collector.ts'
import type { Prediction } from './prediction.ts'
import { TOPICS } from './topics.ts'
import type { LedgerEntry, Receipt } from './transfer.ts'
import type { User } from './users.ts'

/** The type of each table's values, by its name in TOPICS. */
interface Values {
  best: BestPrices
  inboxes: Notification[]
  ledger: LedgerEntry
  listings: Listing
  predictions: Prediction
  receipts: Receipt
  users: User
}

export type Tables<Name extends keyof Values> = {
  [Each in Name]: ReadOnlyKeyValueStore<string, Values[Each]>
}

/** Resolves when the tables are up to date. They follow their topics until `close` is called. */
export async function openTables<Name extends keyof Values>(
  applicationId: string,
  names: readonly Name[],
  options: Partial<KafkaStreamsOptions> = {},
): Promise<{ tables: Tables<Name>; close: () => Promise<void> }> {
  const key = Serdes.string
  const value = Serdes.json()
  const builder = new StreamsBuilder()
  for (const name of names) builder.globalTable(TOPICS[name], { key, value, as: name })
  const streams = await runTopology(builder.build(), applicationId, {
    unreadableRecords: 'skip',
    ...options,
  })
  const stores = names.map((name) => [name, streams.getKeyValueStore(name, key, value)])
  return { tables: Object.fromEntries(stores) as Tables<Name>, close: () => streams.close() }
}
