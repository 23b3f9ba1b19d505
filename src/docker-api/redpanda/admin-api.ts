// The two requests of Redpanda's Admin API that its Testcontainers modules send: a readiness check,
// and the creation of a SASL user.
//
// Any other request gets status 501.
import { placeholderProblem } from '../../config/placeholder.ts'
import { RestError, type RestHandler } from '../../net/rest/exchange.ts'
import { jsonBodyOf } from '../../net/rest/json-body.ts'
import { USE_REAL_REDPANDA } from './start-command.ts'
import { MECHANISMS, type Users } from './users.ts'

export interface AdminCaller {
  /** Undefined if the request has no valid credentials. */
  readonly name: string | undefined
}

interface AdminSettings {
  readonly users: Users
  /** The superusers, if admin_api_require_auth is set. */
  readonly allowed: readonly string[] | undefined
  readonly notify: (message: string) => void
}

const CREATE_USER = 'POST /v1/security/users'

export function adminApi({ users, allowed, notify }: AdminSettings): RestHandler<AdminCaller> {
  return async (request) => {
    const route = `${request.method} /${request.path.join('/')}`
    // The Go module waits for this status, and sends no credentials.
    if (route === 'GET /') throw new RestError(404, 'Not found.')
    if (route !== CREATE_USER) {
      const message =
        `Samsa does not serve ${route}: of Redpanda's Admin API it has only ${CREATE_USER}. ` +
        `Use a Kafka admin client. ${USE_REAL_REDPANDA}`
      // A wait strategy would repeat the request in silence.
      notify(message)
      throw new RestError(501, message)
    }
    const { name } = request.user
    if (allowed !== undefined && (name === undefined || !allowed.includes(name))) {
      const status = name === undefined ? 401 : 403
      throw new RestError(status, 'admin_api_require_auth is set. Authenticate as a superuser.')
    }
    const body = jsonBodyOf(request)
    const mechanism = MECHANISMS.find((known) => known === body['algorithm'])
    if (mechanism === undefined) throw invalid('algorithm', MECHANISMS.join(' or '))
    const [username, password] = ['username', 'password'].map((field) => {
      const value = body[field]
      if (typeof value === 'string' && value !== '') return value
      throw invalid(field, 'a non-empty string')
    })
    const problem = placeholderProblem(password!)
    if (problem !== undefined) throw new RestError(400, problem)
    await users.create(username!, password!, mechanism)
    return { body: '' }
  }
}

function invalid(field: string, expected: string): RestError {
  return new RestError(400, `Invalid field '${field}': expected ${expected}.`)
}
