// Reads topics as tables, which keep the latest value of each key in memory.
import {
  type KafkaStreamsOptions,
  type ReadOnlyKeyValueStore,
  Serdes,
  StreamsBuilder,
} from 'samsa/streams'
import { runTopology } from '../../lib/service.ts'
import { checkInbox } from './alarms.ts'
import { checkBestPrices } from './best.ts'
import { checkListing } from './collector.ts'
import { checkPrediction } from './prediction.ts'
import { TOPICS } from './topics.ts'
import { checkBalance, checkReceipt } from './transfer.ts'
import { checkUser } from './users.ts'

/** The check of each table's values, by its name in TOPICS. A table skips an invalid record. */
const CHECKS = {
  balances: checkBalance,
  best: checkBestPrices,
  inboxes: checkInbox,
  listings: checkListing,
  predictions: checkPrediction,
  receipts: checkReceipt,
  validUsers: checkUser,
}

export type Tables<Name extends keyof typeof CHECKS> = {
  [Each in Name]: ReadOnlyKeyValueStore<string, ReturnType<(typeof CHECKS)[Each]>>
}

/** Resolves when the tables are up to date. They follow their topics until `close` is called. */
export async function openTables<Name extends keyof typeof CHECKS>(
  applicationId: string,
  names: readonly Name[],
  options: Partial<KafkaStreamsOptions> = {},
): Promise<{ tables: Tables<Name>; close: () => Promise<void> }> {
  const key = Serdes.string
  const builder = new StreamsBuilder()
  for (const name of names) {
    builder.globalTable(TOPICS[name], { key, value: Serdes.json<unknown>(CHECKS[name]), as: name })
  }
  const streams = await runTopology(builder.build(), applicationId, {
    unreadableRecords: 'skip',
    ...options,
  })
  const stores = names.map((name) => [name, streams.getKeyValueStore(name, key, Serdes.json())])
  return { tables: Object.fromEntries(stores) as Tables<Name>, close: () => streams.close() }
}
