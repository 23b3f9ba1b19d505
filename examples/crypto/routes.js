// What users can ask of the gateway. It has no database and calls no service: it writes wishes to topics, and reads
// the answers from other topics, of which it keeps the last value for each key in memory.
import { setTimeout as sleep } from 'node:timers/promises'
import { Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { checked, readBody, Refusal } from '../lib/http.js'
import { connectProducer } from '../lib/kafka.js'
import { BANK, checkTransfer, COINS, isName, receiptKey, TOPICS } from './market.js'
import { newUser } from './users.js'

const ANSWER_MS = 5000
const TABLES = ['users', 'best', 'predictions', 'ledger', 'receipts', 'inboxes']

const builder = new StreamsBuilder()
for (const name of TABLES) builder.globalTable(TOPICS[name], { key: Serdes.string, value: Serdes.json(), as: name })
const streams = await runTopology(builder.build(), 'gateway')
export const tables = Object.fromEntries(
  TABLES.map((name) => [name, streams.getKeyValueStore(name, Serdes.string, Serdes.json())]),
)

const producer = await connectProducer()
const send = (topic, key, value) => producer.send({ topic, messages: [{ key, value: value && JSON.stringify(value) }] })

/** Whether the tables show something in time. */
async function soon(isThere) {
  for (const deadline = Date.now() + ANSWER_MS; !isThere() && Date.now() < deadline; ) await sleep(10)
  return isThere()
}

function checkCoin(coin) {
  if (!COINS.includes(coin)) throw new Refusal(400, `coin is one of ${COINS.join(', ')}`)
}
function checkUser(name) {
  if (!isName(name) || tables.users.get(name) === null) throw new Refusal(404, `there is no user ${JSON.stringify(name)}`)
}

function prices() {
  const all = Array.from(tables.best.all(), ([pair, best]) => {
    const { predicted, error, naiveError } = tables.predictions.get(pair) ?? {}
    return [pair, { ...best, predicted, error, naiveError }]
  })
  return [200, Object.fromEntries(all)]
}

/** The last line of the ledger has the balance. */
function wallet({ name }) {
  return [200, Object.fromEntries(COINS.map((coin) => [coin, tables.ledger.get(`${name} ${coin}`)?.balance ?? 0]))]
}

async function transfer(from, { id, to, coin, amount }) {
  const wish = checked(checkTransfer, { id, from, to, amount })
  checkCoin(coin)
  checkUser(to)
  await send(TOPICS.transfers, coin, wish)
  const key = receiptKey(coin, wish)
  if (!(await soon(() => tables.receipts.get(key) !== null))) {
    return [202, { id, result: 'not decided yet: send it again, with the same id' }]
  }
  // The receipt has the balance of the receiver too, which is not the sender's business.
  const receipt = tables.receipts.get(key)
  if (receipt.to !== to || receipt.amount !== amount) throw new Refusal(409, `another transfer had the id ${id}`)
  return [receipt.result === 'done' ? 200 : 422, { id, result: receipt.result, balance: receipt.fromBalance }]
}

async function setAlarm({ name }, { coin, below }) {
  checkCoin(coin)
  if (!Number.isFinite(below) || below <= 0) throw new Refusal(400, 'below is a price above 0')
  await send(TOPICS.alarms, `${coin}/USD`, { user: name, below })
  return [202, { coin, below }]
}

/** A user who exists gets a new key, and keeps the wallet. */
async function putUser(body) {
  const { key, user } = checked(newUser, body)
  await send(TOPICS.users, user.name, user)
  const isKnown = await soon(() => tables.users.get(user.name)?.keyHash === user.keyHash)
  return [isKnown ? 200 : 202, { key }]
}

async function deleteUser({ name }) {
  checkUser(name)
  await send(TOPICS.users, name, null)
  return [(await soon(() => tables.users.get(name) === null)) ? 200 : 202, { name }]
}

const withBody = (answer) => async (user, request) => answer(user, await readBody(request))
export const ROUTES = {
  'GET /prices': { role: 'viewer', answer: prices },
  'POST /alarms': { role: 'viewer', answer: withBody(setAlarm) },
  'GET /inbox': { role: 'viewer', answer: ({ name }) => [200, tables.inboxes.get(name) ?? []] },
  'GET /wallet': { role: 'trader', answer: wallet },
  'POST /transfers': { role: 'trader', answer: withBody(({ name }, body) => transfer(name, body)) },
  'POST /deposits': { role: 'admin', answer: withBody((_admin, body) => transfer(BANK, body)) },
  'POST /users': { role: 'admin', answer: withBody((_admin, body) => putUser(body)) },
  'DELETE /users': { role: 'admin', answer: withBody((_admin, body) => deleteUser(body)) },
}
