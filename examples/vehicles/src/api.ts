// The REST framework of the services. Every request needs a token from the login service, which is
// verified with that service's public key.
import type { IncomingMessage } from 'node:http'
import { createRemoteJWKSet, errors, jwtVerify } from 'jose'
import { HttpError, readBody, serveJson } from '../../lib/json-api.ts'
import { createChangeQueue } from './change-queue.ts'
import { log } from './log.ts'
import type { User } from './roles.ts'
import { setting } from './settings.ts'
import type { Table } from './tables.ts'

const KEY_FAILURES = [errors.JWKSTimeout.code, errors.JWKSInvalid.code, errors.JOSEError.code]

export interface ApiRequest<Caller> {
  caller: Caller
  /** The second part of the path, if the route has `:id`. */
  id: string
  query: URLSearchParams
  body: Record<string, unknown>
  /** The If-Match header, with the version of the row that the caller has seen. */
  ifMatch?: string | undefined
}

/** Maps a route such as 'GET /devices/:id/trips' to the function that returns its response. */
export type Routes<Caller = User> = Record<string, (request: ApiRequest<Caller>) => unknown>

/** `identify` turns the subject of a valid token into the caller, or throws an HttpError. */
export async function serveApi<Caller>(
  port: number,
  routes: Routes<Caller>,
  identify: (subject: string) => Caller,
): Promise<void> {
  const subjectOf = createTokenVerifier(setting('LOGIN_URL'))
  const runChange = createChangeQueue()

  await serveJson(port, async (request) => {
    const { pathname, searchParams: query } = new URL(`http://localhost${request.url}`)
    const [, kind, id, ...rest] = pathname.split('/')
    const pattern = [kind, ...(id === undefined ? [] : [':id']), ...rest].join('/')
    const route = routes[`${request.method} /${pattern}`]
    const ifMatch = request.headers['if-match']
    let subject = 'anonymous'
    try {
      subject = await subjectOf(request)
      const common = { caller: identify(subject), id: id ?? '', query, ifMatch }
      if (route === undefined) {
        throw new HttpError(404, `unknown route; expected one of ${Object.keys(routes).join(', ')}`)
      }
      if (request.method === 'GET') return [200, await route({ ...common, body: {} })]

      const body = request.method === 'DELETE' ? {} : await readBody(request)
      const actionId = request.headers['idempotency-key']
      const action = actionId && JSON.stringify([subject, actionId, request.method, pathname, body])
      const result = await runChange(() => route({ ...common, body }), action)
      return [request.method === 'POST' ? 201 : 200, result]
    } catch (error) {
      // serveJson logs all other errors.
      if (error instanceof HttpError) {
        log.warn(`rejected ${request.method} ${pathname} from ${subject}: ${error.message}`)
      }
      throw error
    }
  })
}

/** Admits only active users, so locking a user takes effect before the token expires. */
export function activeUserOf(users: Table<User>): (name: string) => User {
  return (name) => {
    const user = users.get(name)
    if (!user?.isActive) throw new HttpError(403, `${name} is not an active user`)
    return user
  }
}

function createTokenVerifier(issuer: string): (request: IncomingMessage) => Promise<string> {
  const keys = createRemoteJWKSet(new URL(`${issuer}/jwks`))
  return async ({ headers }) => {
    const token = /^Bearer (.+)$/i.exec(headers.authorization ?? '')?.[1] ?? ''
    try {
      const expected = { issuer, audience: 'vehicles', requiredClaims: ['sub'] }
      return (await jwtVerify(token, keys, expected)).payload.sub!
    } catch (error) {
      // A failure to fetch the keys does not mean that the token is invalid.
      if (!(error instanceof errors.JOSEError) || KEY_FAILURES.includes(error.code)) throw error
      throw new HttpError(401, `invalid token: ${error.message}`, { 'www-authenticate': 'Bearer' })
    }
  }
}

/** Responds with 400 and the message unless the condition is true. */
export function validate(condition: boolean, message: string): asserts condition {
  if (!condition) throw new HttpError(400, message)
}

export const NAME_FORMAT = '2 to 30 lowercase letters, digits or hyphens, starting with a letter'

export function isName(value: unknown): value is string {
  return typeof value === 'string' && /^[a-z][a-z0-9-]{1,29}$/.test(value)
}

export function isText(value: unknown): value is string {
  return typeof value === 'string' && value.trim() !== '' && value.length <= 100
}
