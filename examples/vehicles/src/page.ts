// Serves the files in public/, and proxies each /api/ request to the responsible service. This
// server has no credentials. Each service validates the token that the browser sends.
import { readdirSync, readFileSync } from 'node:fs'
import {
  type IncomingMessage,
  request as httpRequest,
  type RequestListener,
  type ServerResponse,
} from 'node:http'
import path from 'node:path'
import { pipeline } from 'node:stream'
import { AREA, COLUMNS, ROWS, toDegrees } from './city.ts'
import { log } from './log.ts'
import { setting } from './settings.ts'

/** Says what is off because a server is missing, and how to install it. */
export interface Notice {
  server: string
  text: string
}

/** The variable with the URL of the service for each path. */
const SERVICES = Object.entries({
  USERS_URL: /^\/api\/(me|users)\b/,
  DEVICES_URL: /^\/api\/(devices|map|accuracy)\b/,
  PLACES_URL: /^\/api\/(countries|places)\b/,
  SEARCH_URL: /^\/api\/logs\b/,
})
/** Node.js throws if some other headers, such as Trailer, do not fit the request. */
const FORWARDED_HEADERS = ['authorization', 'content-type', 'content-length', 'transfer-encoding']
const TYPES: Record<string, string> = {
  '.html': 'text/html',
  '.css': 'text/css',
  '.js': 'text/javascript',
  '.json': 'application/json',
}

export function createPageListener(notices: Notice[]): RequestListener {
  const issuer = setting('LOGIN_URL')
  const folder = new URL('../public/', import.meta.url)
  const files = new Map<string, Buffer | string>(
    readdirSync(folder).map((name) => [`/${name}`, readFileSync(new URL(name, folder))]),
  )
  const corners = { start: toDegrees([0, 0]), end: toDegrees([COLUMNS - 1, ROWS - 1]) }
  const streets = { ...corners, columns: COLUMNS, rows: ROWS }
  files.set('/settings.json', JSON.stringify({ issuer, streets, area: AREA, notices }))
  const policy = [
    "default-src 'self'",
    'img-src data:',
    `connect-src 'self' ${issuer}`,
    "frame-ancestors 'none'",
  ].join('; ')
  const noSearch = notices.find(({ server }) => server === 'OpenSearch')

  return (request, response) => {
    const { url = '/' } = request
    const [variable] = SERVICES.find(([, paths]) => paths.test(url)) ?? []
    if (variable === 'SEARCH_URL' && noSearch) return unavailable(response, noSearch.text)
    if (variable !== undefined) return proxy(request, response, setting(variable))

    const name = url.replace(/\?.*/, '').replace(/^\/$/, '/index.html')
    const content = files.get(name)
    if (content === undefined) return void response.writeHead(404).end()
    const type = `${TYPES[path.extname(name)] ?? 'application/octet-stream'}; charset=utf-8`
    response.writeHead(200, { 'content-type': type, 'content-security-policy': policy })
    response.end(content)
  }
}

function proxy(request: IncomingMessage, response: ServerResponse, service: string): void {
  const { method, url = '' } = request
  const headers = Object.fromEntries(
    Object.entries(request.headers).filter(([name]) => FORWARDED_HEADERS.includes(name)),
  )
  const upstream = httpRequest(service, { method, headers, path: url.slice('/api'.length) })
  upstream.on('response', (reply) => {
    // The browser has disconnected. In newer versions of Node.js, `pipeline` would throw.
    if (response.destroyed) return void reply.resume()
    pipeline(reply, response.writeHead(reply.statusCode!, reply.headers), (error) => {
      if (error) log.warn(`a response from ${service} was interrupted: ${error.message}`)
    })
  })
  upstream.on('error', (error: NodeJS.ErrnoException) => {
    const problem = `the service at ${service} is not responding (${error.code ?? error.message})`
    log.warn(problem)
    if (!response.headersSent) unavailable(response, problem)
  })
  request.pipe(upstream)
}

function unavailable(response: ServerResponse, error: string): void {
  response.writeHead(503, { 'content-type': 'application/json' }).end(JSON.stringify({ error }))
}
