// A small HTTP server for a JSON API on localhost.
import { once } from 'node:events'
import {
  createServer,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type Server,
} from 'node:http'
import { withLocation } from './errors.ts'
import { FOREIGN_ORIGIN, isForeignAction } from './origin.ts'
import { logWarning } from './service.ts'

const MAX_BODY_LENGTH = 10_000

export type JsonResponse = [status: number, body: unknown]
export type JsonHandler = (request: IncomingMessage) => JsonResponse | Promise<JsonResponse>

/** A handler throws this error to respond with a status and a message. */
export class HttpError extends Error {
  readonly status: number
  readonly headers: OutgoingHttpHeaders

  constructor(status: number, message: string, headers: OutgoingHttpHeaders = {}) {
    super(message)
    this.status = status
    this.headers = headers
  }
}

/** Reads the body of a request as a JSON object. */
export async function readBody(request: IncomingMessage): Promise<Record<string, unknown>> {
  let text = ''
  for await (const chunk of request.setEncoding('utf8')) {
    text += chunk
    if (text.length > MAX_BODY_LENGTH) {
      throw new HttpError(413, `the request body must not exceed ${MAX_BODY_LENGTH} characters`)
    }
  }
  try {
    return { ...(JSON.parse(text) as object) }
  } catch (error) {
    throw new HttpError(400, `the body is not valid JSON: ${(error as Error).message}`)
  }
}

/** Returns `check(value)`. If the check throws, the client gets its message with status 400. */
export function checked<In, Out>(check: (value: In) => Out, value: In): Out {
  try {
    return check(value)
  } catch (error) {
    throw new HttpError(400, (error as Error).message)
  }
}

/**
 * Rejects the changes that another website asks for. Any error other than an HttpError is logged,
 * and tells the client to try again.
 */
export async function serveJson(port: number, handle: JsonHandler): Promise<Server> {
  const server = createServer((request, response) => {
    const respond = (status: number, body: unknown, headers?: OutgoingHttpHeaders) =>
      response
        .writeHead(status, { 'content-type': 'application/json', ...headers })
        .end(`${JSON.stringify(body)}\n`)
    const fail = (error: Error) => {
      if (error instanceof HttpError) respond(error.status, { error: error.message }, error.headers)
      else {
        logWarning(`A ${request.method} request failed: ${withLocation(error)}`)
        respond(503, { error: `temporarily unavailable, try again: ${error.message}` })
      }
    }
    if (isForeignAction(request)) return fail(new HttpError(403, FOREIGN_ORIGIN))
    Promise.resolve(request)
      .then(handle)
      .then(([status, body]) => respond(status, body))
      .catch(fail)
  })
  await once(server.listen(port, 'localhost'), 'listening')
  return server
}
