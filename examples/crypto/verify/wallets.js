// 10,000 transfers between 50 users, in three parts. run.sh kills something between these two commands:
//   wallets.js send PART     sends a part, and leaves the wallets in the middle of a transaction
//   wallets.js audit PART    compares ledger and receipts with books that are kept here
import { check, summary } from '../../lib/checks.js'
import { connectProducer } from '../../lib/kafka.js'
import { readTopic, samsa } from '../../lib/samsa.js'
import { seeded } from '../../lib/seeded.js'
import { BANK, COINS, TOPICS } from '../market.js'

const USERS = Array.from({ length: 50 }, (_, i) => `user-${i}`)
const DEPOSIT = 1000
const { below, pick } = seeded(1)
const deposits = COINS.flatMap((coin) => USERS.map((to) => ({ id: `for-${to}`, coin, from: BANK, to, amount: DEPOSIT })))
const payments = Array.from({ length: 10_000 }, (_, i) => {
  const from = pick(USERS)
  return { id: `payment-${i}`, coin: pick(COINS), from, to: pick(USERS.filter((user) => user !== from)), amount: 1 + below(400) }
})
const PARTS = [[...deposits, ...payments.slice(0, 3000)], payments.slice(3000, 6500), payments.slice(6500)]

/** Asks the broker's control port. */
async function control(path, body) {
  const options = body && { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  const answer = await fetch(`http://127.0.0.1:${process.env.CONTROL_PORT}${path}`, options)
  if (!answer.ok) throw new Error(await answer.text())
  return answer.text()
}

async function send(part) {
  // The broker lets the wallets' next commit hang, so their transaction has written everything and stays open.
  await control('/faults', { api: 'EndTxn', clientId: 'wallets', times: 1, then: 'hang' })

  // The last transfers of the part before come again, as from senders who got no answer.
  const again = (PARTS[part - 1] ?? []).slice(-100)
  const messages = [...PARTS[part], ...again].map(({ coin, ...transfer }) => ({ key: coin, value: JSON.stringify(transfer) }))
  const producer = await connectProducer()
  while (messages.length > 0) await producer.send({ topic: TOPICS.transfers, messages: messages.splice(0, 200) })
  await producer.disconnect()

  const isOpen = ({ transactionalId, transactionState }) => transactionalId.startsWith('wallets-') && transactionState === 'Ongoing'
  await check('a commit hangs', () => control('/faults'), (rules) => !rules.includes('"fired":0'))
  await check('the wallets are in a transaction', () => samsa('transactions'), (all) => all.some(isOpen))
}

/** What has to come of the transfers, one after the other. */
function keepBooks(transfers) {
  const balances = {}
  const results = transfers.map(({ id, coin, from, to, amount }) => {
    const [payer, payee] = [`${from} ${coin}`, `${to} ${coin}`]
    if (from !== BANK && balances[payer] < amount) return `${coin} ${id} not enough money`
    balances[payer] = (balances[payer] ?? 0) - amount
    balances[payee] = (balances[payee] ?? 0) + amount
    return `${coin} ${id} done`
  })
  return { balances, results: results.toSorted() }
}

async function audit(part) {
  await control('/groups/wallets/wait', { timeoutMs: 180_000 }) // until they have read all transfers
  const transfers = PARTS.slice(0, part + 1).flat()
  const books = keepBooks(transfers)
  const done = books.results.filter((result) => result.endsWith('done')).length
  const results = async () => (await readTopic(TOPICS.receipts)).map(({ value }) => `${value.coin} ${value.id} ${value.result}`).toSorted()
  await check('each transfer is decided once, as in the books', results, books.results)
  const ledger = await check('a transfer that is done has two lines', () => readTopic(TOPICS.ledger), (lines) => lines.length === 2 * done)

  // Event sourcing: the balances are nothing but the sum of the ledger.
  const [replayed, told] = [{}, {}]
  for (const { key, value } of ledger) {
    replayed[key] = (replayed[key] ?? 0) + value.change
    told[key] = value.balance
  }
  await check('the ledger adds up to the books', () => replayed, books.balances)
  await check('the last line of each account has its balance', () => told, books.balances)
  const sums = COINS.map((coin) => USERS.reduce((sum, user) => sum + told[`${user} ${coin}`], 0))
  await check('the sum of each coin stays', () => sums, COINS.map(() => USERS.length * DEPOSIT))

  const aborted = (await samsa('consume', TOPICS.ledger, '--from-beginning')).length - ledger.length
  console.log(`  ${transfers.length - deposits.length} transfers, ${transfers.length - done} refused; ${aborted} aborted lines in the ledger`)
  console.log(`  ${COINS.map((coin, i) => `${coin} ${sums[i]}`).join('  ')}`)
}

const [command, part] = process.argv.slice(2)
await { send, audit }[command](Number(part))
summary()
