// The gateway's routes. They use no database and call no other service. They write commands to topics and read the
// results from other topics, keeping the latest value for each key in memory.
import { setTimeout as sleep } from 'node:timers/promises'
import { Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { checked, readBody, HttpError } from '../lib/http.js'
import { connectProducer } from '../lib/kafka.js'
import { BANK, checkTransfer, COINS, isName, receiptKey, TOPICS } from './market.js'
import { newUser } from './users.js'

const RESULT_TIMEOUT_MS = 5000
const TABLES = ['users', 'best', 'predictions', 'ledger', 'receipts', 'inboxes']

const builder = new StreamsBuilder()
for (const name of TABLES) builder.globalTable(TOPICS[name], { key: Serdes.string, value: Serdes.json(), as: name })
const streams = await runTopology(builder.build(), 'gateway')
export const tables = Object.fromEntries(
  TABLES.map((name) => [name, streams.getKeyValueStore(name, Serdes.string, Serdes.json())]),
)

const producer = await connectProducer()
const send = (topic, key, value) => producer.send({ topic, messages: [{ key, value: value && JSON.stringify(value) }] })

/** Polls until `condition` is true or the timeout expires, and returns the final result. */
async function waitUntil(condition) {
  for (const deadline = Date.now() + RESULT_TIMEOUT_MS; !condition() && Date.now() < deadline; ) await sleep(10)
  return condition()
}

function checkCoin(coin) {
  if (!COINS.includes(coin)) throw new HttpError(400, `"coin" must be one of ${COINS.join(', ')}`)
}
function checkUser(name) {
  if (!isName(name) || tables.users.get(name) === null) throw new HttpError(404, `unknown user ${JSON.stringify(name)}`)
}

function prices() {
  const all = Array.from(tables.best.all(), ([pair, best]) => {
    const { predicted, error, naiveError } = tables.predictions.get(pair) ?? {}
    return [pair, { ...best, predicted, error, naiveError }]
  })
  return [200, Object.fromEntries(all)]
}

/** Returns the user's balances. The latest ledger entry of an account contains its balance. */
function wallet({ name }) {
  return [200, Object.fromEntries(COINS.map((coin) => [coin, tables.ledger.get(`${name} ${coin}`)?.balance ?? 0]))]
}

async function transfer(from, { id, to, coin, amount }) {
  const command = checked(checkTransfer, { id, from, to, amount })
  checkCoin(coin)
  checkUser(to)
  await send(TOPICS.transfers, coin, command)
  const key = receiptKey(coin, command)
  if (!(await waitUntil(() => tables.receipts.get(key) !== null))) {
    return [202, { id, result: 'still pending; retry with the same id' }]
  }
  // The receipt also contains the recipient's balance, which must not be returned to the sender.
  const receipt = tables.receipts.get(key)
  if (receipt.to !== to || receipt.amount !== amount) throw new HttpError(409, `the id ${id} was already used for a different transfer`)
  return [receipt.result === 'done' ? 200 : 422, { id, result: receipt.result, balance: receipt.fromBalance }]
}

async function setAlarm({ name }, { coin, below }) {
  checkCoin(coin)
  if (!Number.isFinite(below) || below <= 0) throw new HttpError(400, '"below" must be a price greater than 0')
  await send(TOPICS.alarms, `${coin}/USD`, { user: name, below })
  return [202, { coin, below }]
}

/** Creates a user. If the user already exists, the API key is replaced and the wallet is kept. */
async function putUser(body) {
  const { key, user } = checked(newUser, body)
  await send(TOPICS.users, user.name, user)
  const isKnown = await waitUntil(() => tables.users.get(user.name)?.keyHash === user.keyHash)
  return [isKnown ? 200 : 202, { key }]
}

async function deleteUser({ name }) {
  checkUser(name)
  await send(TOPICS.users, name, null)
  return [(await waitUntil(() => tables.users.get(name) === null)) ? 200 : 202, { name }]
}

const withBody = (handle) => async (user, request) => handle(user, await readBody(request))
export const ROUTES = {
  'GET /prices': { role: 'viewer', handle: prices },
  'POST /alarms': { role: 'viewer', handle: withBody(setAlarm) },
  'GET /inbox': { role: 'viewer', handle: ({ name }) => [200, tables.inboxes.get(name) ?? []] },
  'GET /wallet': { role: 'trader', handle: wallet },
  'POST /transfers': { role: 'trader', handle: withBody(({ name }, body) => transfer(name, body)) },
  'POST /deposits': { role: 'admin', handle: withBody((_admin, body) => transfer(BANK, body)) },
  'POST /users': { role: 'admin', handle: withBody((_admin, body) => putUser(body)) },
  'DELETE /users': { role: 'admin', handle: withBody((_admin, body) => deleteUser(body)) },
}
