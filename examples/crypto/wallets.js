// Maintains the balances and accepts or rejects each transfer. One Kafka transaction contains everything that a
// transfer changes: both balances, both ledger entries, the receipt and the consumer offset. After a crash, a transfer
// is therefore either fully applied or not applied at all. runTopology enables this with `exactly_once_v2`.
//
// Transfers are keyed by coin, so one task holds all balances of a coin and processes its transfers in order. This
// prevents two transfers from spending the same money.
import { keyValueStoreBuilder, Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { BANK, checkTransfer, COINS, receiptKey, TOPICS } from './market.js'

const HOUR_MS = 3_600_000
/** A transfer that is resent within this time is recognised as a duplicate. */
const DEDUPLICATION_WINDOW_MS = 7 * 24 * HOUR_MS
const balanceStore = keyValueStoreBuilder('balances', { key: Serdes.string, value: Serdes.long })
const decidedStore = keyValueStoreBuilder('decided', { key: Serdes.string, value: Serdes.long })

function decide(context) {
  const balances = context.getStateStore(balanceStore)
  const decidedAt = context.getStateStore(decidedStore)

  function move(coin, { from, to, amount }) {
    const fromBalance = (balances.get(`${from} ${coin}`) ?? 0) - amount
    const toBalance = (balances.get(`${to} ${coin}`) ?? 0) + amount
    if (fromBalance < 0 && from !== BANK) return { result: 'not enough money' }
    if (![fromBalance, toBalance].every(Number.isSafeInteger)) return { result: 'too much money' }
    balances.put(`${from} ${coin}`, fromBalance)
    balances.put(`${to} ${coin}`, toBalance)
    return { result: 'done', fromBalance, toBalance }
  }

  context.schedule(HOUR_MS, 'wall-clock-time', (now) => {
    for (const [key, time] of decidedAt.all()) {
      if (time > now - DEDUPLICATION_WINDOW_MS) continue
      decidedAt.delete(key)
      context.forward({ key, value: null, timestamp: now, headers: [] })
    }
  })

  return (record) => {
    const { key: coin, value: transfer } = record
    if (!COINS.includes(coin) || transfer === null) throw new TypeError('expected a transfer whose key is a known coin')
    // Transactions do not detect a sender who retries after getting no response, so deduplicate by transfer ID.
    const key = receiptKey(coin, transfer)
    if (decidedAt.putIfAbsent(key, context.currentSystemTimeMs()) !== null) return
    context.forward({ ...record, key, value: { ...transfer, coin, ...move(coin, transfer) } })
  }
}

const ledgerEntries = (_key, { id, coin, from, to, amount, fromBalance, toBalance }) => [
  [`${from} ${coin}`, { id, other: to, change: -amount, balance: fromBalance }],
  [`${to} ${coin}`, { id, other: from, change: amount, balance: toBalance }],
]

const json = { key: Serdes.string, value: Serdes.json() }
const builder = new StreamsBuilder()
const receipts = builder
  .stream(TOPICS.transfers, { key: Serdes.string, value: Serdes.json(checkTransfer) })
  .process(decide, { ...json, stores: [balanceStore, decidedStore] })
receipts.to(TOPICS.receipts)
receipts
  .filter((_key, receipt) => receipt?.result === 'done')
  .flatMap(ledgerEntries, json)
  .to(TOPICS.ledger)

const toDeadLetters = { deadLetterTopic: TOPICS.unreadable }
await runTopology(builder.build(), 'wallets', { unreadableRecords: toDeadLetters, failedRecords: toDeadLetters })
