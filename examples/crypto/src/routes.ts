// The gateway's routes. They use no database and call no other service. They write commands to
// topics, and read the results from other topics.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Producer } from 'kafkajs'
import { checked, HttpError, type JsonResponse } from '../../lib/json-api.ts'
import { checkAlarm } from './alarms.ts'
import { quotesOf } from './board.ts'
import { isName } from './fields.ts'
import { COINS, firstPairOf } from './market.ts'
import type { Tables } from './tables.ts'
import { TOPICS } from './topics.ts'
import { accountKey, BANK, checkTransfer, receiptKey } from './transfer.ts'
import { createLogin, hasRole, type Role, saveUsers, type User } from './users.ts'

const RESULT_TIMEOUT_MS = 5000
const POLL_MS = 10

export const TABLES = [
  'validUsers',
  'best',
  'predictions',
  'balances',
  'receipts',
  'inboxes',
] as const

export interface Backend {
  tables: Tables<(typeof TABLES)[number]>
  producer: Producer
}

type Body = Record<string, unknown>

interface Route {
  /** The lowest role that may use the route. */
  role: Role
  handle: (backend: Backend, caller: User, body: Body) => JsonResponse | Promise<JsonResponse>
}

export const ROUTES: Record<string, Route> = {
  'GET /prices': { role: 'viewer', handle: getPrices },
  'POST /alarms': { role: 'viewer', handle: setAlarm },
  'GET /inbox': { role: 'viewer', handle: getInbox },
  'GET /account': { role: 'viewer', handle: getAccount },
  'GET /wallet': { role: 'trader', handle: getWallet },
  'POST /transfers': {
    role: 'trader',
    handle: (backend, { name }, body) => transfer(backend, name, body),
  },
  'POST /deposits': {
    role: 'admin',
    handle: (backend, _admin, body) => transfer(backend, BANK, body),
  },
  'POST /users': { role: 'admin', handle: putUser },
  'DELETE /users': { role: 'admin', handle: deleteUser },
}

function getPrices({ tables }: Backend): JsonResponse {
  return [200, Object.fromEntries(quotesOf(tables))]
}

async function setAlarm({ producer }: Backend, { name }: User, body: Body): Promise<JsonResponse> {
  const coin = knownCoin(body['coin'])
  const alarm = checked(checkAlarm, { ...body, user: name })
  await send(producer, TOPICS.alarms, firstPairOf(coin), alarm)
  return [202, { coin, below: alarm.below }]
}

function getInbox({ tables }: Backend, { name }: User): JsonResponse {
  return [200, tables.inboxes.get(name) ?? []]
}

function getWallet({ tables }: Backend, { name }: User): JsonResponse {
  const balanceOf = (coin: string) => tables.balances.get(accountKey(name, coin))?.balance ?? 0
  return [200, Object.fromEntries(COINS.map((coin) => [coin, balanceOf(coin)]))]
}

/** Responds with all that the page shows, so that it spends one request of the rate limit. */
function getAccount(backend: Backend, user: User): JsonResponse {
  const wallet = hasRole(user, 'trader') ? getWallet(backend, user)[1] : null
  const [, inbox] = getInbox(backend, user)
  return [200, { name: user.name, role: user.role, coins: COINS, wallet, inbox }]
}

async function transfer(backend: Backend, from: string, body: Body): Promise<JsonResponse> {
  const command = checked(checkTransfer, { ...body, from })
  const { id, to, amount } = command
  const coin = knownCoin(body['coin'])
  knownUser(backend, to)
  await send(backend.producer, TOPICS.transfers, coin, command)

  const receipt = await waitFor(() => backend.tables.receipts.get(receiptKey(coin, command)))
  if (receipt === null) return [202, { id, result: 'still pending; retry with the same id' }]
  if (receipt.to !== to || receipt.amount !== amount) {
    throw new HttpError(409, `the id ${id} was already used for a different transfer`)
  }
  if (receipt.result !== 'done') return [422, { id, result: receipt.result }]
  // The receipt also contains the recipient's balance, which the sender must not see.
  return [200, { id, result: receipt.result, balance: receipt.fromBalance }]
}

/** Creates a user. If the user already exists, the API key is replaced and the wallet is kept. */
async function putUser(backend: Backend, _admin: User, body: Body): Promise<JsonResponse> {
  const { key, user } = checked(createLogin, body)
  await saveUsers(backend.producer, [user])
  const isKnown = await waitFor(
    () => backend.tables.validUsers.get(user.name)?.keyHash === user.keyHash,
  )
  return [isKnown ? 200 : 202, { key }]
}

async function deleteUser(backend: Backend, _admin: User, body: Body): Promise<JsonResponse> {
  const name = knownUser(backend, body['name'])
  await send(backend.producer, TOPICS.users, name, null)
  const isDeleted = await waitFor(() => backend.tables.validUsers.get(name) === null)
  return [isDeleted ? 200 : 202, { name }]
}

function knownCoin(coin: unknown): string {
  if (typeof coin === 'string' && COINS.includes(coin)) return coin
  throw new HttpError(400, `"coin" must be one of ${COINS.join(', ')}`)
}

function knownUser({ tables }: Backend, name: unknown): string {
  if (isName(name) && tables.validUsers.get(name) !== null) return name
  throw new HttpError(404, `unknown user ${JSON.stringify(name)}`)
}

async function send(producer: Producer, topic: string, key: string, value: object | null) {
  await producer.send({ topic, messages: [{ key, value: value && JSON.stringify(value) }] })
}

/** Polls until the result is truthy or the timeout expires, and returns the last result. */
async function waitFor<Result>(read: () => Result): Promise<Result> {
  const deadline = performance.now() + RESULT_TIMEOUT_MS
  while (!read() && performance.now() < deadline) await sleep(POLL_MS)
  return read()
}
