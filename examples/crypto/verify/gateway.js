// Tests the gateway as a client would use it: API keys, roles, rate limits, transfers and alarms.
import { check } from '../../lib/checks.js'
import { readTopic } from '../../lib/samsa.js'
import { TOPICS } from '../src/topics.ts'

export async function checkGateway(gatewayUrl, admin) {
  async function send(key, route, body) {
    const [method, path] = route.split(' ')
    const headers = key === null ? {} : { 'x-api-key': key }
    const response = await fetch(gatewayUrl + path, { method, headers, body: JSON.stringify(body) })
    return { status: response.status, retryAfter: Number(response.headers.get('retry-after')), body: await response.json() }
  }
  const expectStatus = (what, status, ...request) => check(what, () => send(...request), (found) => found.status === status)
  const addUser = async (name, role, perMinute = 6000) =>
    (await expectStatus(`an admin adds ${name}`, 200, admin, 'POST /users', { name, role, perMinute })).body.key

  const [ann, bob, vic] = [await addUser('ann', 'trader'), await addUser('bob', 'trader'), await addUser('vic', 'viewer')]
  await expectStatus('rejects a request without an API key', 401, null, 'GET /prices')
  await expectStatus("rejects a key with another user's secret", 401, bob.replace('bob', 'ann'), 'GET /prices')
  await expectStatus('a viewer cannot access a wallet', 403, vic, 'GET /wallet')
  await expectStatus('a trader cannot make a deposit', 403, ann, 'POST /deposits', { id: 'd', to: 'ann', coin: 'BTC', amount: 1 })
  await expectStatus('a trader cannot add a user', 403, ann, 'POST /users', { name: 'eve', role: 'admin' })
  await expectStatus('rejects the reserved user name "bank"', 400, admin, 'POST /users', { name: 'bank', role: 'trader' })
  await check('a viewer sees the prices', async () => Object.keys((await send(vic, 'GET /prices')).body).length, 6)
  await check('the users topic contains no plaintext API key', async () => JSON.stringify(await readTopic(TOPICS.users)).includes(ann.split('.')[1]), false)

  const hasty = await addUser('hasty', 'viewer', 5)
  const burst = await Promise.all(Array.from({ length: 8 }, () => send(hasty, 'GET /prices')))
  await check('5 of 8 requests pass a limit of 5', () => burst.map(({ status }) => status).toSorted((a, b) => a - b), [200, 200, 200, 200, 200, 429, 429, 429])
  await check('rate-limited responses have a Retry-After header', () => burst.filter(({ retryAfter }) => retryAfter >= 1 && retryAfter <= 12).length, 3)

  const pay = { id: 'rent', to: 'bob', coin: 'BTC', amount: 30 }
  await expectStatus('accepts a deposit', 200, admin, 'POST /deposits', { id: 'start', to: 'ann', coin: 'BTC', amount: 100 })
  await expectStatus('accepts a transfer', 200, ann, 'POST /transfers', pay)
  await expectStatus('accepts a retry of the same transfer', 200, ann, 'POST /transfers', pay)
  await expectStatus('rejects a different transfer with the same id', 409, ann, 'POST /transfers', { ...pay, amount: 31 })
  await expectStatus('rejects an overdraft, even if "from" names the bank', 422, bob, 'POST /transfers', { ...pay, from: 'bank', to: 'ann', amount: 31 })
  await expectStatus('rejects a negative amount', 400, ann, 'POST /transfers', { ...pay, id: 'take', amount: -5 })
  await expectStatus('rejects an unknown recipient', 404, ann, 'POST /transfers', { ...pay, id: 'lost', to: 'nobody' })
  const spend = (id) => check(`${id} is processed`, () => send(ann, 'POST /transfers', { ...pay, id, amount: 50 }), ({ status }) => status !== 202)
  const both = await Promise.all([spend('left'), spend('right')])
  await check('money cannot be spent twice', () => both.map(({ body }) => body.result).toSorted((a, b) => a.localeCompare(b)), ['done', 'not enough money'])
  const bitcoins = async (key) => (await send(key, 'GET /wallet')).body.BTC
  await check('both wallets have the correct balance', async () => [await bitcoins(ann), await bitcoins(bob)], [20, 80])

  await expectStatus('accepts an alarm that never triggers', 202, vic, 'POST /alarms', { coin: 'ETH', below: 1 })
  await expectStatus('accepts an alarm that triggers immediately', 202, vic, 'POST /alarms', { coin: 'BTC', below: 1e9 })
  const inbox = async (key) => (await send(key, 'GET /inbox')).body.map(({ pair }) => pair)
  await check('the alarm reaches the inbox', () => inbox(vic), ['BTC/USD'])

  const newKey = await addUser('ann', 'trader')
  await expectStatus('a new API key revokes the old one', 401, ann, 'GET /wallet')
  await check('the new API key accesses the same wallet', () => bitcoins(newKey), 20)
  await expectStatus('an admin deletes bob', 200, admin, 'DELETE /users', { name: 'bob' })
  await expectStatus('the API key of a deleted user is revoked', 401, bob, 'GET /wallet')
  await expectStatus('the rate limit allows requests again', 200, hasty, 'GET /prices')
  await check('the alarm fired once, and only for its own user', async () => [await inbox(vic), await inbox(newKey)], [['BTC/USD'], []])
}
