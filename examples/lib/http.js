// Helpers for the examples' small JSON services, which listen on localhost.
import { createServer } from 'node:http'

const MAX_BODY_LENGTH = 10_000

/** Throw this error from a handler to respond with an HTTP status and an error message. */
export class HttpError extends Error {
  constructor(status, message, headers = {}) {
    super(message)
    this.status = status
    this.headers = headers
  }
}

/** Reads the request body and parses it as a JSON object. */
export async function readBody(request) {
  let text = ''
  for await (const chunk of request.setEncoding('utf8')) {
    text += chunk
    if (text.length > MAX_BODY_LENGTH) throw new HttpError(413, `the request body must not exceed ${MAX_BODY_LENGTH} characters`)
  }
  try {
    return { ...JSON.parse(text) }
  } catch (error) {
    throw new HttpError(400, `the body is not valid JSON: ${error.message}`)
  }
}

/** Returns `check(value)`. If the check throws, the client gets a 400 response with the error's message. */
export function checked(check, value) {
  try {
    return check(value)
  } catch (error) {
    throw new HttpError(400, error.message)
  }
}

/**
 * Starts a JSON server. `handle(request)` returns [status, value]. Any error other than an HttpError is assumed to mean
 * that Kafka is unavailable, and results in a 503 response.
 */
export function serveJson(name, port, handle) {
  const server = createServer(async (request, response) => {
    const respond = (status, value, headers) =>
      response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(`${JSON.stringify(value)}\n`)
    try {
      respond(...(await handle(request)))
    } catch (error) {
      if (error instanceof HttpError) respond(error.status, { error: error.message }, error.headers)
      else respond(503, { error: `temporarily unavailable, try again: ${error.message}` })
    }
  })
  server.listen(Number(port), 'localhost', () => console.log(`${name} is running`))
}
