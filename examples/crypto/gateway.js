// The one door to the system. It asks three questions of each request before routes.js sees it: whose key is this
// (401), is that user within the limit (429), and has the user the role (403).
import { Refusal, serveJson } from '../lib/http.js'
import { ROUTES, tables } from './routes.js'
import { hasRole, isKeyOf } from './users.js'

function userOf(request) {
  const key = request.headers['x-api-key'] ?? ''
  const user = tables.users.get(key.split('.')[0])
  if (user === null || !isKeyOf(user, key)) throw new Refusal(401, 'the header X-Api-Key has no valid key')
  return user
}

/** A bucket of tokens for each user. A request takes one, and an empty bucket fills up within a minute. */
const buckets = new Map()
function takeToken({ name, perMinute }) {
  const now = performance.now()
  const last = buckets.get(name) ?? { tokens: perMinute, time: now }
  const tokens = Math.min(perMinute, last.tokens + ((now - last.time) * perMinute) / 60_000)
  if (tokens < 1) {
    const seconds = Math.ceil(((1 - tokens) * 60) / perMinute)
    throw new Refusal(429, `${name} may send ${perMinute} requests a minute`, { 'retry-after': seconds })
  }
  buckets.set(name, { tokens: tokens - 1, time: now })
}

serveJson('the HTTP server', process.env.GATEWAY_PORT ?? 8081, (request) => {
  const user = userOf(request)
  takeToken(user)
  const route = ROUTES[`${request.method} ${request.url}`]
  if (route === undefined) throw new Refusal(404, `the routes are ${Object.keys(ROUTES).join(', ')}`)
  if (!hasRole(user, route.role)) throw new Refusal(403, `that needs the role ${route.role}, and ${user.name} is a ${user.role}`)
  return route.answer(user, request)
})
