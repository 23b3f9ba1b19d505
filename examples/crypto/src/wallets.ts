// Maintains the balances and accepts or rejects each transfer. One Kafka transaction contains
// everything that a transfer changes: both balances, both ledger entries, the receipt and the
// consumer offset. After a crash, a transfer is therefore either fully applied or not applied at
// all.
//
// Transfers are repartitioned by coin, so one task holds all balances of a coin and processes its
// transfers in order. This prevents two transfers from spending the same money.
import {
  keyValueStoreBuilder,
  type ProcessorContext,
  Serdes,
  type StreamRecord,
  StreamsBuilder,
  type Topology,
} from 'samsa/streams'
import { required } from '../../lib/dead-letters.ts'
import { COINS } from './market.ts'
import { TOPICS } from './topics.ts'
import {
  accountKey,
  type Balance,
  BANK,
  checkTransfer,
  type LedgerEntry,
  type Outcome,
  type Receipt,
  receiptKey,
  type Transfer,
} from './transfer.ts'

const HOUR_MS = 3_600_000
/** A transfer that is resent within this time is recognized as a duplicate. */
export const DEDUPLICATION_WINDOW_MS = 7 * 24 * HOUR_MS

const key = Serdes.string
const balanceStore = keyValueStoreBuilder('balances', { key, value: Serdes.long })
/** The time of each decision, by the key of its receipt. */
const decidedStore = keyValueStoreBuilder('decided', { key, value: Serdes.long })

export function buildWallets(): Topology {
  const builder = new StreamsBuilder()
  const value = Serdes.json(checkTransfer)
  const receipts = builder
    .stream(TOPICS.transfers, { key: Serdes.bytes, value })
    .selectKey((ownKey, transfer) => coinOf(ownKey, required(transfer)))
    .repartition({ name: 'by-coin', key, value })
    .process(decide, {
      key,
      value: Serdes.json<Receipt | null>(),
      stores: [balanceStore, decidedStore],
    })
  receipts.to(TOPICS.receipts)
  const entries = receipts.flatMap((_key, receipt) => ledgerEntries(receipt), {
    key,
    value: Serdes.json<LedgerEntry>(),
  })
  entries.to(TOPICS.ledger)
  // The ledger is a history, in which a replayed entry would look like the newest one.
  entries.mapValues(({ balance }) => ({ balance }), Serdes.json<Balance>()).to(TOPICS.balances)
  return builder.build()
}

function coinOf(ownKey: Uint8Array | null, transfer: Transfer): string {
  const coin = transfer.coin ?? new TextDecoder().decode(ownKey ?? undefined)
  if (COINS.includes(coin)) return coin
  throw new TypeError(`"coin", or else the key, must be one of ${COINS.join(', ')}`)
}

function decide(context: ProcessorContext<string, Receipt | null>) {
  const balances = context.getStateStore(balanceStore)
  const decidedAt = context.getStateStore(decidedStore)

  function move(coin: string, { from, to, amount }: Transfer): Outcome {
    const fromBalance = (balances.get(accountKey(from, coin)) ?? 0) - amount
    const toBalance = (balances.get(accountKey(to, coin)) ?? 0) + amount
    if (fromBalance < 0 && from !== BANK) return { result: 'not enough money' }
    if (![fromBalance, toBalance].every(Number.isSafeInteger)) return { result: 'too much money' }
    balances.put(accountKey(from, coin), fromBalance)
    balances.put(accountKey(to, coin), toBalance)
    return { result: 'done', fromBalance, toBalance }
  }

  // A tombstone deletes the receipt of each transfer that leaves the window.
  context.schedule(HOUR_MS, 'wall-clock-time', (now) => {
    for (const [expired, time] of decidedAt.all()) {
      if (time > now - DEDUPLICATION_WINDOW_MS) continue
      decidedAt.delete(expired)
      context.forward({ key: expired, value: null, timestamp: now, headers: [] })
    }
  })

  return (record: StreamRecord<string, Transfer>): void => {
    const { key: coin, value: transfer } = record
    // A sender that gets no response sends its transfer again. Transactions cannot detect that.
    const id = receiptKey(coin, transfer)
    if (decidedAt.putIfAbsent(id, context.currentSystemTimeMs()) !== null) return
    context.forward({ ...record, key: id, value: { ...transfer, coin, ...move(coin, transfer) } })
  }
}

function ledgerEntries(receipt: Receipt | null): [string, LedgerEntry][] {
  if (receipt?.result !== 'done') return []
  const { id, coin, from, to, amount, fromBalance, toBalance } = receipt
  return [
    [accountKey(from, coin), { id, other: to, change: -amount, balance: fromBalance }],
    [accountKey(to, coin), { id, other: from, change: amount, balance: toBalance }],
  ]
}
