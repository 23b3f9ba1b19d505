// Tests the gateway as a client uses it, with the wallet service and a real broker.
import assert from 'node:assert/strict'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import { useKafka } from 'samsa/testing/node'
import { createClient } from '../../lib/client.ts'
import { serveJson } from '../../lib/json-api.ts'
import { connectProducer, runTopology } from '../../lib/service.ts'
import { createGateway } from '../src/gateway.ts'
import { RateLimiter } from '../src/rate-limiter.ts'
import { type Backend, ROUTES, TABLES } from '../src/routes.ts'
import { openTables } from '../src/tables.ts'
import { buildValidUsers, createLogin, saveUsers } from '../src/users.ts'
import { buildWallets } from '../src/wallets.ts'

const ADMIN = createLogin({ name: 'admin', role: 'admin' })
const ANN = createLogin({ name: 'ann', role: 'trader' })
const VIC = createLogin({ name: 'vic', role: 'viewer', perMinute: 2 })

const kafka = useKafka({ seed: 'seed' })

/** Starts the services, and returns a function that sends a request to the gateway. */
async function startGateway(t: TestContext) {
  const { bootstrapServers } = kafka
  const producer = await connectProducer(createClient(bootstrapServers, { clientId: 'gateway' }))
  await saveUsers(producer, [ADMIN.user, ANN.user, VIC.user])
  const wallets = await runTopology(buildWallets(), 'wallets', { bootstrapServers })
  const users = await runTopology(buildValidUsers(), 'users', { bootstrapServers })
  await kafka.waitForNoLag('users')
  const { tables, close } = await openTables('gateway', TABLES, { bootstrapServers })
  const server = await serveJson(0, createGateway(tables, producer))
  t.after(async () => {
    await Promise.all([server[Symbol.asyncDispose](), close(), producer.disconnect()])
    await Promise.all([wallets.close(), users.close()])
  })
  const url = `http://localhost:${(server.address() as AddressInfo).port}`
  return async ({ key }: { key: string }, route: string, fields?: object) => {
    const [method, path] = route.split(' ')
    const request = { method: method!, headers: { 'x-api-key': key }, body: JSON.stringify(fields) }
    const response = await fetch(`${url}${path}`, request)
    return { status: response.status, body: await response.json() }
  }
}

test('checks the API key, the role and the rate limit', async (t) => {
  const send = await startGateway(t)
  assert.equal((await send({ key: '' }, 'GET /prices')).status, 401)
  assert.equal((await send({ key: VIC.key.replace('vic', 'ann') }, 'GET /prices')).status, 401)
  assert.equal((await send(VIC, 'GET /prices')).status, 200)
  assert.equal((await send(VIC, 'GET /wallet')).status, 403)
  assert.equal((await send(VIC, 'GET /prices')).status, 429)
})

test('names the request that matches no route', async (t) => {
  const send = await startGateway(t)
  const { status, body } = await send(ANN, 'GET /prices?coin=BTC')
  assert.equal(status, 404)
  assert.match(JSON.stringify(body), /unknown route GET \/prices\?coin=BTC; expected/)
})

test('pays from the wallet of the caller, and only once for each ID', async (t) => {
  const send = await startGateway(t)
  await send(ADMIN, 'POST /deposits', { id: 'start', to: 'ann', coin: 'BTC', amount: 100 })
  const rent = { id: 'rent', to: 'admin', coin: 'BTC', amount: 30 }
  const paid = { status: 200, body: { id: 'rent', result: 'done', balance: 70 } }
  assert.deepEqual(await send(ANN, 'POST /transfers', rent), paid)
  assert.deepEqual(await send(ANN, 'POST /transfers', rent), paid)
  assert.equal((await send(ANN, 'POST /transfers', { ...rent, amount: 31 })).status, 409)
  const theft = { ...rent, id: 'theft', from: 'bank', amount: 71 }
  assert.equal((await send(ANN, 'POST /transfers', theft)).status, 422)
})

test('shows the newest balance after an old ledger entry is written again', async (t) => {
  const send = await startGateway(t)
  const deposit = { to: 'ann', coin: 'BTC', amount: 100 }
  await send(ADMIN, 'POST /deposits', { ...deposit, id: 'first' })
  await send(ADMIN, 'POST /deposits', { ...deposit, id: 'second' })
  const first = (await kafka.records('ledger')).find(({ key }) => key === 'ann BTC')!
  await kafka.produce('ledger', { key: 'ann BTC', value: first.value, partition: first.partition })
  // A new gateway reads its topics to their ends before it starts.
  const { bootstrapServers } = kafka
  const { tables, close } = await openTables('late', TABLES, { bootstrapServers })
  t.after(close)
  const [, wallet] = await ROUTES['GET /wallet']!.handle({ tables } as Backend, ANN.user, {})
  assert.equal((wallet as { BTC: number }).BTC, 200)
})

test("shows the caller's own account, and a wallet only to a trader", async (t) => {
  const send = await startGateway(t)
  await send(ADMIN, 'POST /deposits', { id: 'start', to: 'vic', coin: 'BTC', amount: 100 })
  const walletOf = async (login: typeof ANN) =>
    ((await send(login, 'GET /account')).body as { wallet: { BTC: number } | null }).wallet
  assert.equal((await walletOf(ANN))?.BTC, 0)
  assert.equal(await walletOf(VIC), null)
})

test('revokes the API key of a user who is replaced or deleted', async (t) => {
  const send = await startGateway(t)
  await send(ADMIN, 'POST /users', { name: 'ann', role: 'trader' })
  await send(ADMIN, 'DELETE /users', { name: 'vic' })
  assert.equal((await send(ANN, 'GET /prices')).status, 401)
  assert.equal((await send(VIC, 'GET /prices')).status, 401)
})

test('the rate limit says how long to wait, and refills evenly', () => {
  const limiter = new RateLimiter()
  const waits = [0, 0, 0, 15_000, 30_000, 30_000].map((nowMs) => limiter.take('ann', 2, nowMs))
  assert.deepEqual(waits, [0, 0, 30, 15, 0, 30])
  assert.equal(limiter.take('bob', 2, 30_000), 0)
})
