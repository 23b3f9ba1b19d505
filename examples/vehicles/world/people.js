// The example's users. When run as a program, it has each superior add their users and has the support user register
// the cars, using the same API requests as the web page.
import { createHash, randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { isMain } from '../../lib/is-main.js'
import { CARS } from './driving.js'

const { LOGIN_URL, PAGE_URL, PASSWORD } = process.env

// users.js creates the first admin, ada.
export const PEOPLE = [
  { name: 'sam', fullName: 'Sam', role: 'support', superior: 'ada', place: 'AT-9' },
  { name: 'olga', fullName: 'Olga', role: 'owner', superior: 'sam', place: 'AT-3' },
  { name: 'omar', fullName: "Omar's rental cars", role: 'owner', superior: 'sam', place: 'AT-9' },
  { name: 'dan', fullName: 'Dan', role: 'driver', superior: 'olga', place: 'AT-3' },
  { name: 'dora', fullName: 'Dora', role: 'driver', superior: 'olga', place: 'DE-BY' },
]
const userOf = (car) => ({ 'car-01': 'olga', 'car-02': 'dan', 'car-03': 'dora' })[car] ?? 'omar'

export const PAGE_CLIENT = { client_id: 'page', redirect_uri: `${PAGE_URL}/` }

/** Step 1 of a login: submits the form. The response redirects to the page with an authorization code. */
export async function authorize(name, password, client = PAGE_CLIENT) {
  const verifier = randomUUID() + randomUUID()
  const challenge = {
    code_challenge: createHash('sha256').update(verifier).digest('base64url'),
    code_challenge_method: 'S256',
  }
  const url = `${LOGIN_URL}/authorize?${new URLSearchParams({ ...client, response_type: 'code', scope: 'openid', ...challenge })}`
  const { status, headers } = await fetch(url, {
    method: 'POST',
    body: new URLSearchParams({ name, password }),
    redirect: 'manual',
  })
  return { status, verifier, code: new URL(headers.get('location') ?? PAGE_URL).searchParams.get('code') }
}

/** Step 2 of a login: exchanges the authorization code for tokens. */
export async function redeem({ code, verifier }) {
  const body = new URLSearchParams({ ...PAGE_CLIENT, grant_type: 'authorization_code', code, code_verifier: verifier })
  return (await fetch(`${LOGIN_URL}/token`, { method: 'POST', body })).json()
}

/** Sends a request such as 'GET /devices', and returns { status, value }. */
export async function call(token, request, body) {
  const [method, path] = request.split(' ')
  const options = { method, headers: { authorization: `Bearer ${token}` }, body: JSON.stringify(body) }
  const response = await fetch(`${PAGE_URL}/api${path}`, options)
  return { status: response.status, value: await response.json() }
}

/**
 * Retries `attempt` until `isDone` accepts the result. Each service has its own table of users, so a new user may
 * become visible in one service later than in another.
 */
async function retry(attempt, isDone) {
  for (let left = 50; ; left--) {
    const result = await attempt()
    if (isDone(result)) return result
    if (left === 0) throw new Error(`the request still fails after retrying: ${JSON.stringify(result)}`)
    await sleep(200)
  }
}

export async function logIn(name) {
  const login = await retry(
    () => authorize(name, PASSWORD),
    ({ code }) => code !== null,
  )
  return (await redeem(login)).access_token
}

if (isMain(import.meta)) {
  const add = (token, path, body) =>
    retry(
      () => call(token, `POST ${path}`, body),
      ({ status }) => status === 201,
    )
  for (const person of PEOPLE) await add(await logIn(person.superior), '/users', { ...person, password: PASSWORD })
  const sam = await logIn('sam')
  for (const [i, id] of CARS.entries()) {
    await add(sam, '/devices', { id, model: ['Hatchback', 'Estate', 'Van'][i % 3], user: userOf(id) })
  }
}
