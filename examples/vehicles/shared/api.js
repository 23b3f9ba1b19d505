// The REST side of a service: each request needs a token of login.js, which is checked with that server's public key.
import { createRemoteJWKSet, errors, jwtVerify } from 'jose'
import { readBody, Refusal, serveJson } from '../../lib/http.js'
import { log } from './log.js'

const issuer = process.env.LOGIN_URL
const keys = createRemoteJWKSet(new URL(`${issuer}/jwks`))

/**
 * `routes` is such as { 'GET /devices/:id': ({ caller, id, query, body }) => value }. With the table `users` the
 * caller has to be a person, who is refused from the moment of being locked. Without it any valid token will do.
 */
export function serveApi(address, routes, users) {
  let lastChange = Promise.resolve()
  // A change looks at a table and then writes to it. The next change waits, so that it sees this one.
  const inTurn = (change) => (lastChange = lastChange.then(change, change))

  serveJson('the API', new URL(address).port, async (request) => {
    const { pathname, searchParams: query } = new URL(request.url, address)
    const [, kind, id, ...rest] = pathname.split('/')
    const route = routes[`${request.method} /${[kind, ...(id === undefined ? [] : [':id']), ...rest].join('/')}`]
    let caller = { name: 'somebody' }
    try {
      caller = await callerOf(request, users)
      if (route === undefined) throw new Refusal(404, `there are ${Object.keys(routes).join(', ')}`)
      if (request.method === 'GET') return [200, await route({ caller, id, query })]
      const body = await readBody(request)
      const value = await inTurn(() => route({ caller, id, body }))
      return [request.method === 'POST' ? 201 : 200, value]
    } catch (error) {
      const tell = error instanceof Refusal ? log.warn : log.error
      tell(`refused ${request.method} ${pathname} of ${caller.name}: ${error.message}`)
      throw error
    }
  })
}

async function callerOf(request, users) {
  const token = /^Bearer (.+)$/i.exec(request.headers.authorization)?.[1] ?? ''
  const { payload } = await jwtVerify(token, keys, { issuer, audience: 'vehicles' }).catch((error) => {
    // Keys that cannot be fetched are no fault of the token.
    if (!(error instanceof errors.JOSEError) || error instanceof errors.JWKSTimeout) throw error
    throw new Refusal(401, `no valid token: ${error.message}`, { 'www-authenticate': 'Bearer' })
  })
  if (users === undefined) return { name: payload.sub }
  const user = users.get(payload.sub)
  if (!user?.isActive) throw new Refusal(403, `${payload.sub} is no active user`)
  return user
}

/** Throws a Refusal with the sentence unless the caller's input is right. */
export function demand(isRight, sentence) {
  if (!isRight) throw new Refusal(400, sentence)
}

export const isName = (value) => typeof value === 'string' && /^[a-z][a-z0-9-]{1,29}$/.test(value)
export const isText = (value) => typeof value === 'string' && value.trim() !== '' && value.length <= 100
