// The single entry point to the system. Before a request reaches routes.js, the gateway checks the API key (401), the
// user's rate limit (429) and the user's role (403).
import { HttpError, serveJson } from '../lib/http.js'
import { ROUTES, tables } from './routes.js'
import { hasRole, isKeyOf } from './users.js'

function userOf(request) {
  const key = request.headers['x-api-key'] ?? ''
  const user = tables.users.get(key.split('.')[0])
  if (user === null || !isKeyOf(user, key)) throw new HttpError(401, 'the X-Api-Key header is missing or invalid')
  return user
}

/** One token bucket per user. Each request takes a token, and an empty bucket refills in one minute. */
const buckets = new Map()
function takeToken({ name, perMinute }) {
  const now = performance.now()
  const last = buckets.get(name) ?? { tokens: perMinute, time: now }
  const tokens = Math.min(perMinute, last.tokens + ((now - last.time) * perMinute) / 60_000)
  if (tokens < 1) {
    const seconds = Math.ceil(((1 - tokens) * 60) / perMinute)
    throw new HttpError(429, `rate limit exceeded: ${name} may send ${perMinute} requests per minute`, { 'retry-after': seconds })
  }
  buckets.set(name, { tokens: tokens - 1, time: now })
}

serveJson('the HTTP server', process.env.GATEWAY_PORT ?? 8081, (request) => {
  const user = userOf(request)
  takeToken(user)
  const route = ROUTES[`${request.method} ${request.url}`]
  if (route === undefined) throw new HttpError(404, `unknown route; expected one of ${Object.keys(ROUTES).join(', ')}`)
  if (!hasRole(user, route.role)) throw new HttpError(403, `this request requires the role ${route.role}, but ${user.name} has the role ${user.role}`)
  return route.handle(user, request)
})
