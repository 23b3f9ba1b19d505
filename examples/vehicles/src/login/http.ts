// The HTTP side of the login service. OAuth uses forms, redirects and its own error codes.
import type {
  IncomingHttpHeaders,
  IncomingMessage,
  OutgoingHttpHeaders,
  RequestListener,
} from 'node:http'
import { HttpError } from '../../../lib/json-api.ts'
import { logWarning } from '../../../lib/service.ts'
import { log } from '../log.ts'

const MAX_FORM_LENGTH = 10_000

export interface LoginRequest {
  query: URLSearchParams
  form: URLSearchParams
  headers: IncomingHttpHeaders
}

export interface Reply {
  status: number
  headers: OutgoingHttpHeaders
  body: string
}

export type LoginRoutes = Record<string, (request: LoginRequest) => Reply | Promise<Reply>>

/** Only scripts from `pageUrl` may read the responses. */
export function createLoginListener(routes: LoginRoutes, pageUrl: string): RequestListener {
  const common = { 'cache-control': 'no-store', 'access-control-allow-origin': pageUrl }
  return (request, response) =>
    void handle(routes, request)
      .catch((error: Error) => toErrorReply(request, error))
      .then(({ status, headers, body }) =>
        response.writeHead(status, { ...headers, ...common }).end(body),
      )
}

export function json(value: unknown, status = 200, headers: OutgoingHttpHeaders = {}): Reply {
  const body = JSON.stringify(value)
  return { status, headers: { 'content-type': 'application/json', ...headers }, body }
}

export function html(status: number, body: string): Reply {
  const headers = { 'content-type': 'text/html; charset=utf-8', 'x-frame-options': 'DENY' }
  return { status, headers, body }
}

async function handle(routes: LoginRoutes, request: IncomingMessage): Promise<Reply> {
  const { pathname, searchParams: query } = new URL(`http://localhost${request.url}`)
  const route = routes[`${request.method} ${pathname}`]
  if (route === undefined) throw new HttpError(404, 'not_found')
  let text = ''
  for await (const chunk of request.setEncoding('utf8')) {
    text += chunk
    if (text.length > MAX_FORM_LENGTH) throw new HttpError(413, 'invalid_request')
  }
  return route({ query, form: new URLSearchParams(text), headers: request.headers })
}

function toErrorReply({ method, url = '' }: IncomingMessage, error: Error): Reply {
  const request = `${method} ${url.split('?')[0]}`
  if (!(error instanceof HttpError)) {
    logWarning(`${request} failed: ${error.message}`)
    return json({ error: 'server_error' }, 500)
  }
  if (error.status !== 404) log.warn(`rejected ${request}: ${error.message}`)
  return json({ error: error.message }, error.status, error.headers)
}
