// Checks that the login server, the services and the broker allow authorized requests and reject all others.
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { iso31661 } from 'iso-3166'
import {
  createRemoteJWKSet,
  decodeJwt,
  decodeProtectedHeader,
  generateKeyPair,
  jwtVerify,
  SignJWT,
  UnsecuredJWT,
} from 'jose'
import { check } from '../../lib/checks.js'
import { samsa } from '../../lib/samsa.js'
import { connectProducer } from '../../lib/service.ts'
import { CLIENT_SECRET, clientToken, readClient } from '../src/clients.ts'
import { kafkaOf } from '../src/kafka.ts'
import { authorize, call, logIn, pageClient, redeem } from '../src/simulation/browser.ts'
import { CARS } from '../src/simulation/driving.ts'
import { checkNow, get, sorted } from './tools.js'

const { PASSWORD, LOGIN_URL, CLIENTS_DIRECTORY, LOG_DIRECTORY } = process.env
const statusOf = async (...request) => (await call(...request)).status
const clientOf = (service) => readClient(`${CLIENTS_DIRECTORY}/${service}.properties`)
const person = (name, role, more) => ({ name, fullName: name, role, place: 'AT-9', password: PASSWORD, ...more })

export async function checkLogin({ dan }) {
  const login = await authorize('olga', PASSWORD)
  const { id_token: idToken } = await redeem(login)
  const { issuer, jwks_uri: keys } = await (await fetch(`${LOGIN_URL}/.well-known/openid-configuration`)).json()
  const { payload } = await jwtVerify(idToken, createRemoteJWKSet(new URL(keys)), { issuer, audience: 'page' })
  await checkNow('the id token names the user', payload.sub, 'olga')

  const about = await fetch(`${LOGIN_URL}/userinfo`, { headers: { authorization: `Bearer ${dan}` } })
  await checkNow('/userinfo returns the user of a token', await about.json(), {
    sub: 'dan',
    name: 'Dan',
    role: 'driver',
  })

  const invalid = { error: 'invalid_grant' }
  await checkNow('a code can be used only once', await redeem(login), invalid)
  await checkNow(
    'a code needs its verifier',
    await redeem({ ...(await authorize('olga', PASSWORD)), verifier: 'other' }),
    invalid,
  )
  await checkNow('rejects a wrong password', (await authorize('olga', 'wrong')).status, 403)
  await checkNow('rejects an unknown user name', (await authorize('nobody', PASSWORD)).status, 403)
  const elsewhere = { ...pageClient(), redirect_uri: `${pageClient().redirect_uri}other` }
  await checkNow('rejects an unknown redirect URI', (await authorize('olga', PASSWORD, elsewhere)).status, 400)
  const mixed = { ...clientOf('admin'), [CLIENT_SECRET]: clientOf('sink')[CLIENT_SECRET] }
  await checkNow(
    'rejects the secret of another service',
    await clientToken(mixed).catch(({ message }) => message),
    'the login server responded with 401',
  )

  // Forge tokens in which dan claims to be an admin.
  const claims = { ...decodeJwt(dan), sub: 'ada', role: 'admin' }
  const { privateKey } = await generateKeyPair('RS256')
  const bad = {
    'an id token': idToken,
    'a token without a signature': new UnsecuredJWT(claims).encode(),
    'a token that another key has signed': await new SignJWT(claims)
      .setProtectedHeader(decodeProtectedHeader(dan))
      .sign(privateKey),
  }
  for (const [what, token] of Object.entries(bad)) await checkRejected(what, token)
  for (const path of ['/users', '/devices', '/countries'])
    await checkNow(`rejects ${path} without a token`, await statusOf('', `GET ${path}`), 401)
}

export const checkExpired = (token) => checkRejected('a token that has expired', token)

async function checkRejected(what, token) {
  await checkNow(`a service rejects ${what}`, await statusOf(token, 'GET /countries'), 401)
  await checkNow(`the broker rejects ${what}`, await readWith(token, 'alerts'), 'invalid_token')
}

export async function checkRoles(tokens) {
  const names = async (who) => sorted((await get(tokens[who], '/users')).map(({ name }) => name))
  await checkNow('support sees all users', await names('sam'), ['ada', 'dan', 'dora', 'olga', 'omar', 'sam'])
  await checkNow('an owner sees the family', await names('olga'), ['dan', 'dora', 'olga'])
  await checkNow('a driver sees nobody else', await names('dan'), ['dan'])
  const cars = { ada: CARS, sam: CARS, olga: CARS.slice(0, 3), omar: CARS.slice(3), dan: ['car-02'] }
  for (const [who, own] of Object.entries(cars)) {
    await checkNow(
      `${who} sees the correct devices`,
      (await get(tokens[who], '/devices')).map(({ id }) => id),
      own,
    )
  }

  const REJECTED = [
    ['dan', 'POST /users', person('dick', 'driver'), 403],
    ['olga', 'POST /users', person('otto', 'owner'), 403],
    ['sam', 'POST /users', person('alf', 'admin'), 403],
    ['ada', 'POST /users', person('rudi', 'rules'), 403],
    ['omar', 'POST /users', person('dan', 'driver'), 409],
    ['olga', 'POST /users', person('client:admin', 'driver'), 400],
    ['olga', 'POST /users', person('dick', 'driver', { place: 'AT-10' }), 400],
    ['omar', 'PATCH /users/dan', { isActive: false }, 404],
    ['sam', 'PATCH /users/ada', { isActive: false }, 403],
    ['olga', 'POST /devices', { id: 'car-99', model: 'Van', user: 'olga' }, 403],
    ['sam', 'POST /devices', { id: 'car-02', model: 'Van', user: 'omar' }, 409],
    ['sam', 'POST /devices', { id: 'car-99', model: 'Van', user: 'nobody' }, 400],
    ['dan', 'PATCH /devices/car-02', { speedLimit: 130 }, 403],
    ['omar', 'PATCH /devices/car-02', { isActive: false }, 404],
    ['olga', 'PATCH /devices/car-02', { speedLimit: '30' }, 400],
    ['dan', 'GET /devices/car-01/trips', undefined, 404],
    ['omar', 'GET /devices/car-02/alerts', undefined, 404],
  ]
  for (const [who, request, body, status] of REJECTED) {
    await checkNow(
      `${who}: ${request} ${JSON.stringify(body) ?? ''}`,
      await statusOf(tokens[who], request, body),
      status,
    )
  }
  await checkNow('rejects a service token on a user route', await statusOf(await clientToken(clientOf('sink')), 'GET /devices'), 403)

  const both = await Promise.all(
    ['olga', 'omar'].map((who) => statusOf(tokens[who], 'POST /users', person('twin', 'driver'))),
  )
  await checkNow(
    'only one of two concurrent requests for the same name succeeds',
    both.toSorted((a, b) => a - b),
    [201, 409],
  )

  const dora = await logIn('dora', PASSWORD)
  await checkNow('an owner locks a driver', await statusOf(tokens.olga, 'PATCH /users/dora', { isActive: false }), 200)
  await check('the token of a locked user is rejected', () => statusOf(dora, 'GET /devices'), 403)
  await check('a locked user cannot log in', async () => (await authorize('dora', PASSWORD)).status, 403)
}

export async function checkPlaces({ dan }) {
  const countries = iso31661.map(({ alpha2 }) => alpha2)
  const codes = async (path) => sorted((await get(dan, path)).map(({ code }) => code))
  await checkNow('lists all countries', await codes('/countries'), sorted(countries))
  await checkNow(
    "lists Austria's states",
    await codes('/countries/AT/states'),
    Array.from({ length: 9 }, (_, i) => `AT-${i + 1}`),
  )
  await checkNow('returns 404 for an unknown country', await statusOf(dan, 'GET /countries/A/states'), 404)
  await checkNow('the user service gets the place name from the places service', (await get(dan, '/me')).place, 'Niederösterreich, Austria')
}

/** Reads one record with `samsa consume`, passing the token in a file. Returns 'read', 'empty' or the error. */
async function readWith(token, topic) {
  const [tokenFile, propertiesFile] = [`${LOG_DIRECTORY}/token`, `${LOG_DIRECTORY}/token.properties`]
  const properties = {
    ...clientOf('sink'),
    'sasl.oauthbearer.token.endpoint.url': pathToFileURL(tokenFile),
    [CLIENT_SECRET]: '',
  }
  writeFileSync(tokenFile, token, { mode: 0o600 })
  writeFileSync(
    propertiesFile,
    Object.entries(properties)
      .map((pair) => `${pair.join('=')}\n`)
      .join(''),
  )
  return samsa('consume', topic, '--from-beginning', '--max', '1', '--command-config', propertiesFile).then(
    (records) => (records.length === 1 ? 'read' : 'empty'),
    ({ message, stdout }) => /invalid_token|TOPIC_AUTHORIZATION_FAILED/.exec(message + stdout)?.[0] ?? message,
  )
}

/** Writes one record with kafkajs. Returns 'written' or the error. */
async function writeWith(token, topic) {
  const producer = await connectProducer(kafkaOf(readClient(), async () => token))
  const sending = producer.send({ topic, messages: [{ key: 'car-02', value: null }] })
  return sending
    .then(
      () => 'written',
      (error) => (error.cause ?? error).type ?? error.message,
    )
    .finally(() => producer.disconnect())
}

export async function checkBroker(tokens) {
  const DENIED = 'TOPIC_AUTHORIZATION_FAILED'
  const ATTEMPTS = [
    ['ada', writeWith, 'unreadable', 'written'],
    ['sam', readWith, 'alerts', 'read'],
    ['sam', writeWith, 'alerts', DENIED],
    ['sam', readWith, 'readings', DENIED],
    ['olga', readWith, 'alerts', DENIED],
    ['olga', writeWith, 'devices', DENIED],
    ['rules', writeWith, 'devices', DENIED],
    ['login', readWith, 'passwords', 'read'],
    ['users', readWith, 'passwords', DENIED],
  ]
  for (const [who, act, topic, result] of ATTEMPTS) {
    const token = tokens[who] ?? (await clientToken(clientOf(who)))
    await checkNow(`at the broker, ${who}: ${act === readWith ? 'read' : 'write'} ${topic}`, await act(token, topic), result)
  }
}
