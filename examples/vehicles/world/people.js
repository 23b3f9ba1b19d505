// The people of the demo. As a program it lets each superior add the next users, and support register the cars, all by
// the requests that the page makes.
import { createHash, randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { CARS } from './driving.js'

const { LOGIN_URL, PAGE_URL, PASSWORD } = process.env

// users.js begins with the admin ada.
export const PEOPLE = [
  { name: 'sam', fullName: 'Sam', role: 'support', superior: 'ada', place: 'AT-9' },
  { name: 'olga', fullName: 'Olga', role: 'owner', superior: 'sam', place: 'AT-3' },
  { name: 'omar', fullName: "Omar's rental cars", role: 'owner', superior: 'sam', place: 'AT-9' },
  { name: 'dan', fullName: 'Dan', role: 'driver', superior: 'olga', place: 'AT-3' },
  { name: 'dora', fullName: 'Dora', role: 'driver', superior: 'olga', place: 'DE-BY' },
]
const userOf = (car) => ({ 'car-01': 'olga', 'car-02': 'dan', 'car-03': 'dora' })[car] ?? 'omar'

export const PAGE_CLIENT = { client_id: 'page', redirect_uri: `${PAGE_URL}/` }

/** The first half of a login: the form is sent, and the answer leads back to the page with a code. */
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

/** The second half: the code is exchanged for tokens. */
export async function redeem({ code, verifier }) {
  const body = new URLSearchParams({ ...PAGE_CLIENT, grant_type: 'authorization_code', code, code_verifier: verifier })
  return (await fetch(`${LOGIN_URL}/token`, { method: 'POST', body })).json()
}

/** A request such as 'GET /devices'. Resolves with { status, value }. */
export async function call(token, request, body) {
  const [method, path] = request.split(' ')
  const options = { method, headers: { authorization: `Bearer ${token}` }, body: JSON.stringify(body) }
  const answer = await fetch(`${PAGE_URL}/api${path}`, options)
  return { status: answer.status, value: await answer.json() }
}

/** Each service has its own table of the users, so one may hear of a new user a moment after another. */
async function soon(attempt, isDone) {
  for (let left = 50; ; left--) {
    const result = await attempt()
    if (isDone(result)) return result
    if (left === 0) throw new Error(`refused: ${JSON.stringify(result)}`)
    await sleep(200)
  }
}

export async function logIn(name) {
  const login = await soon(
    () => authorize(name, PASSWORD),
    ({ code }) => code !== null,
  )
  return (await redeem(login)).access_token
}

if (import.meta.filename === process.argv[1]) {
  const add = (token, path, body) =>
    soon(
      () => call(token, `POST ${path}`, body),
      ({ status }) => status === 201,
    )
  for (const person of PEOPLE) await add(await logIn(person.superior), '/users', { ...person, password: PASSWORD })
  const sam = await logIn('sam')
  for (const [i, id] of CARS.entries()) {
    await add(sam, '/devices', { id, model: ['Hatchback', 'Estate', 'Van'][i % 3], user: userOf(id) })
  }
}
