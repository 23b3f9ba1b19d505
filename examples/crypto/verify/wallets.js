// Sends 10,000 transfers between 50 users, in three parts. main.js kills a process between `send` and `audit`.
import { check } from '../../lib/checks.js'
import { seededRandom } from '../../lib/random.ts'
import { readTopic, samsa } from '../../lib/samsa.js'
import { connectProducer, createServiceClient } from '../../lib/service.ts'
import { COINS } from '../src/market.ts'
import { TOPICS } from '../src/topics.ts'
import { BANK } from '../src/transfer.ts'

const USERS = Array.from({ length: 50 }, (_, i) => `user-${i}`)
const DEPOSIT = 1000
const { below, pick } = seededRandom(1)
const deposits = COINS.flatMap((coin) => USERS.map((to) => ({ id: `for-${to}`, coin, from: BANK, to, amount: DEPOSIT })))
const payments = Array.from({ length: 10_000 }, (_, i) => {
  const from = pick(USERS)
  return { id: `payment-${i}`, coin: pick(COINS), from, to: pick(USERS.filter((user) => user !== from)), amount: 1 + below(400) }
})
const PARTS = [[...deposits, ...payments.slice(0, 3000)], payments.slice(3000, 6500), payments.slice(6500)]

let abortedBefore = 0

/** Sends a request to the broker's control port. */
async function control(path, body) {
  const options = body && { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  const response = await fetch(`http://127.0.0.1:${process.env.CONTROL_PORT}${path}`, options)
  if (!response.ok) throw new Error(await response.text())
  return response.text()
}

/** Sends one part, and leaves the wallet service in the middle of a transaction. */
export async function send(part) {
  // Make the wallet service's next commit of decided transfers hang, so that its transaction stays open after writing all
  // its records.
  await control('/faults', { api: 'TxnOffsetCommit', topic: 'wallets-by-coin-repartition', times: 1, then: 'hang' })

  // Resend the last transfers of the previous part, as a sender would after getting no response.
  const retries = (PARTS[part - 1] ?? []).slice(-100)
  const messages = [...PARTS[part], ...retries].map(({ coin, ...transfer }) => ({ key: coin, value: JSON.stringify(transfer) }))
  const producer = await connectProducer(createServiceClient('verify'))
  while (messages.length > 0) await producer.send({ topic: TOPICS.transfers, messages: messages.splice(0, 200) })
  await producer.disconnect()

  const isOpen = ({ transactionalId, transactionState }) => transactionalId.startsWith('wallets-') && transactionState === 'Ongoing'
  await check('a commit hangs', () => control('/faults'), (rules) => !rules.includes('"fired":0'))
  await check('the wallet service has an open transaction', () => samsa('transactions'), (all) => all.some(isOpen))
}

/** Computes the expected balances and results by applying the transfers in order. */
function computeExpected(transfers) {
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

/** Compares the ledger and the receipts with independently computed results. */
export async function audit(part, victims) {
  await control('/groups/wallets/wait', { timeoutMs: 180_000 }) // Wait until the service has consumed all transfers.
  const transfers = PARTS.slice(0, part + 1).flat()
  const expected = computeExpected(transfers)
  const done = expected.results.filter((result) => result.endsWith('done')).length
  const results = async () => (await readTopic(TOPICS.receipts)).map(({ value }) => `${value.coin} ${value.id} ${value.result}`).toSorted()
  await check('each transfer is processed once, with the expected result', results, expected.results)
  const ledger = await check('each successful transfer has two ledger entries', () => readTopic(TOPICS.ledger), (lines) => lines.length === 2 * done)

  // Event sourcing: each balance must equal the sum of its ledger entries.
  const [replayed, recorded] = [{}, {}]
  for (const { key, value } of ledger) {
    replayed[key] = (replayed[key] ?? 0) + value.change
    recorded[key] = value.balance
  }
  await check('the ledger adds up to the expected balances', () => replayed, expected.balances)
  await check('the last entry of each account has its balance', () => recorded, expected.balances)
  const sums = COINS.map((coin) => USERS.reduce((sum, user) => sum + recorded[`${user} ${coin}`], 0))
  await check('the total of each coin is unchanged', () => sums, COINS.map(() => USERS.length * DEPOSIT))

  const aborted = (await samsa('consume', TOPICS.ledger, '--from-beginning')).length - ledger.length
  // If only the broker was killed, the service can still finish its transaction.
  if (victims.includes('wallets')) await check('the kill has aborted ledger entries', () => aborted > abortedBefore, true, 0)
  abortedBefore = aborted
  console.log(`  ${transfers.length - deposits.length} transfers, ${transfers.length - done} rejected; ${aborted} aborted records in the ledger`)
  console.log(`  ${COINS.map((coin, i) => `${coin} ${sums[i]}`).join('  ')}`)
}
