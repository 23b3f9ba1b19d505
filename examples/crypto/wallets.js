// Keeps the balances and decides each transfer. One Kafka transaction holds all that a transfer changes: both
// balances, both lines of the ledger, the receipt, and the offset that says "this transfer was read". So a crash at
// any moment leaves a transfer done or not begun. That is `exactly_once_v2`, which runTopology asks for.
//
// The key of a transfer is its coin. All balances of a coin are then in one task, which takes one transfer after the
// other: two transfers cannot spend the same money.
import { keyValueStoreBuilder, Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { BANK, checkTransfer, COINS, receiptKey, TOPICS } from './market.js'

const HOUR_MS = 3_600_000
/** A transfer that is sent again within this time is recognised. */
const REMEMBERED_MS = 7 * 24 * HOUR_MS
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
      if (time > now - REMEMBERED_MS) continue
      decidedAt.delete(key)
      context.forward({ key, value: null, timestamp: now, headers: [] })
    }
  })

  return (record) => {
    const { key: coin, value: transfer } = record
    if (!COINS.includes(coin) || transfer === null) throw new TypeError('no transfer of a coin')
    // A transaction does not help a sender who got no answer and sends again. The transfer's id does.
    const key = receiptKey(coin, transfer)
    if (decidedAt.putIfAbsent(key, context.currentSystemTimeMs()) !== null) return
    context.forward({ ...record, key, value: { ...transfer, coin, ...move(coin, transfer) } })
  }
}

const ledgerLines = (_key, { id, coin, from, to, amount, fromBalance, toBalance }) => [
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
  .flatMap(ledgerLines, json)
  .to(TOPICS.ledger)

const aside = { deadLetterTopic: TOPICS.unreadable }
await runTopology(builder.build(), 'wallets', { unreadableRecords: aside, failedRecords: aside })
