// Passes a page's /api/ requests on to a service. The page's server has no credentials of its own,
// so a visitor has the same permissions and limits as any other client of that service.
import { type IncomingMessage, request as httpRequest, type ServerResponse } from 'node:http'
import { pipeline } from 'node:stream'
import { FOREIGN_ORIGIN, isForeignAction } from './origin.ts'

/** Node.js throws if some other headers, such as Trailer, do not fit the request. */
const FORWARDED_HEADER =
  /^(authorization|x-api-key|idempotency-key|if-match|content-(type|length)|transfer-encoding)$/

/** `service` is a URL. `onProblem` is called if the service does not respond in full. */
export function proxyToApi(
  request: IncomingMessage,
  response: ServerResponse,
  service: string,
  onProblem?: (problem: string) => void,
): void {
  if (isForeignAction(request)) return sendError(response, 403, FOREIGN_ORIGIN)
  const { method, url = '' } = request
  const headers = Object.fromEntries(
    Object.entries(request.headers).filter(([name]) => FORWARDED_HEADER.test(name)),
  )
  const upstream = httpRequest(service, { method, headers, path: url.slice('/api'.length) })
  upstream.on('response', (reply) => {
    // The browser has disconnected. In newer versions of Node.js, `pipeline` would throw.
    if (response.destroyed) return void reply.resume()
    pipeline(reply, response.writeHead(reply.statusCode!, reply.headers), (error) => {
      if (error) onProblem?.(`a response from ${service} was interrupted: ${error.message}`)
    })
  })
  upstream.on('error', (error: NodeJS.ErrnoException) => {
    const problem = `the service at ${service} is not responding (${error.code ?? error.message})`
    onProblem?.(problem)
    if (!response.headersSent) sendError(response, 503, problem)
  })
  request.pipe(upstream)
}

export function sendError(response: ServerResponse, status: number, error: string): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify({ error }))
}
