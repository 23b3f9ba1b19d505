// The single entry point to the system. Before a request reaches routes.ts, the gateway checks the
// API key (401), the user's rate limit (429) and the user's role (403).
import type { IncomingMessage } from 'node:http'
import type { Producer } from 'kafkajs'
import { HttpError, type JsonHandler, readBody } from '../../lib/json-api.ts'
import { RateLimiter } from './rate-limiter.ts'
import { type Backend, ROUTES } from './routes.ts'
import { hasRole, isKeyOf, type User } from './users.ts'

export function createGateway(tables: Backend['tables'], producer: Producer): JsonHandler {
  const limiter = new RateLimiter()

  function authenticate(request: IncomingMessage): User {
    const key = String(request.headers['x-api-key'] ?? '')
    const user = tables.validUsers.get(key.split('.')[0]!)
    if (user !== null && isKeyOf(user, key)) return user
    throw new HttpError(401, 'the X-Api-Key header is missing or invalid')
  }

  function limitRate({ name, perMinute }: User): void {
    const seconds = limiter.take(name, perMinute, performance.now())
    if (seconds === 0) return
    const message = `rate limit exceeded: ${name} may send ${perMinute} requests per minute`
    throw new HttpError(429, message, { 'retry-after': String(seconds) })
  }

  return async (request) => {
    const user = authenticate(request)
    limitRate(user)
    const requested = `${request.method} ${request.url}`
    const route = ROUTES[requested]
    if (route === undefined) {
      const known = Object.keys(ROUTES).join(', ')
      throw new HttpError(404, `unknown route ${requested}; expected one of ${known}`)
    }
    if (!hasRole(user, route.role)) {
      const actual = `${user.name} has the role ${user.role}`
      throw new HttpError(403, `this request requires the role ${route.role}, but ${actual}`)
    }
    const body = request.method === 'GET' ? {} : await readBody(request)
    return route.handle({ tables, producer }, user, body)
  }
}
