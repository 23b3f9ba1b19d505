// The REST framework of the services. Every request needs a token from login.js, which is verified with that server's
// public key.
import { createRemoteJWKSet, errors, jwtVerify } from 'jose'
import { readBody, HttpError, serveJson } from '../../lib/http.js'
import { log } from './log.js'

const issuer = process.env.LOGIN_URL
const keys = createRemoteJWKSet(new URL(`${issuer}/jwks`))

/**
 * Serves `routes`, an object such as { 'GET /devices/:id': ({ caller, id, query, body }) => value }.
 * If the `users` table is given, the caller must be an active user, so locking a user takes effect immediately.
 * Otherwise, any valid token is accepted.
 */
export function serveApi(address, routes, users) {
  let lastChange = Promise.resolve()
  // Run changes one at a time. Each reads a table and then writes to it, so it must see the previous change.
  const serialize = (change) => (lastChange = lastChange.then(change, change))

  serveJson('the API', new URL(address).port, async (request) => {
    const { pathname, searchParams: query } = new URL(request.url, address)
    const [, kind, id, ...rest] = pathname.split('/')
    const route = routes[`${request.method} /${[kind, ...(id === undefined ? [] : [':id']), ...rest].join('/')}`]
    let caller = { name: 'anonymous' }
    try {
      caller = await callerOf(request, users)
      if (route === undefined) throw new HttpError(404, `unknown route; expected one of ${Object.keys(routes).join(', ')}`)
      if (request.method === 'GET') return [200, await route({ caller, id, query })]
      const body = await readBody(request)
      const value = await serialize(() => route({ caller, id, body }))
      return [request.method === 'POST' ? 201 : 200, value]
    } catch (error) {
      const report = error instanceof HttpError ? log.warn : log.error
      report(`rejected ${request.method} ${pathname} from ${caller.name}: ${error.message}`)
      throw error
    }
  })
}

async function callerOf(request, users) {
  const token = /^Bearer (.+)$/i.exec(request.headers.authorization)?.[1] ?? ''
  const { payload } = await jwtVerify(token, keys, { issuer, audience: 'vehicles' }).catch((error) => {
    // A failure to fetch the keys is a server error, and does not mean that the token is invalid.
    if (!(error instanceof errors.JOSEError) || error instanceof errors.JWKSTimeout) throw error
    throw new HttpError(401, `invalid token: ${error.message}`, { 'www-authenticate': 'Bearer' })
  })
  if (users === undefined) return { name: payload.sub }
  const user = users.get(payload.sub)
  if (!user?.isActive) throw new HttpError(403, `${payload.sub} is not an active user`)
  return user
}

/** Responds with 400 and the message unless the condition is true. */
export function validate(condition, message) {
  if (!condition) throw new HttpError(400, message)
}

export const isName = (value) => typeof value === 'string' && /^[a-z][a-z0-9-]{1,29}$/.test(value)
export const isText = (value) => typeof value === 'string' && value.trim() !== '' && value.length <= 100
