// Serves the files in web/, and proxies each /api/ request to the responsible service. This server has no token or
// permissions of its own. Each service validates the token that the browser sends.
import { readdirSync, readFileSync } from 'node:fs'
import { createServer, request as httpRequest } from 'node:http'
import { pipeline } from 'node:stream'
import { AREA, COLUMNS, ROWS, toDegrees } from '../shared/city.js'

const { PAGE_URL, LOGIN_URL, USERS_URL, DEVICES_URL, PLACES_URL, SEARCH_URL } = process.env
const SERVICES = [
  [/^\/api\/(me|users)\b/, USERS_URL],
  [/^\/api\/(devices|map|accuracy)\b/, DEVICES_URL],
  [/^\/api\/(countries|places)\b/, PLACES_URL],
  [/^\/api\/logs\b/, SEARCH_URL],
]
const TYPES = { html: 'text/html', css: 'text/css', js: 'text/javascript', json: 'application/json' }
const POLICY = `default-src 'self'; img-src data:; connect-src 'self' ${LOGIN_URL}; frame-ancestors 'none'`

const web = new URL('../web/', import.meta.url)
const files = new Map(readdirSync(web).map((file) => [`/${file}`, readFileSync(new URL(file, web))]))
const streets = { start: toDegrees([0, 0]), end: toDegrees([COLUMNS - 1, ROWS - 1]), columns: COLUMNS, rows: ROWS }
files.set('/settings.json', JSON.stringify({ issuer: LOGIN_URL, streets, area: AREA }))

function proxy(request, response, service) {
  const unavailable = (error) => response.writeHead(503, { 'content-type': TYPES.json }).end(JSON.stringify({ error }))
  if (!service) return unavailable('OpenSearch is not running (see the output of run.sh for the reason)')
  const options = { method: request.method, headers: request.headers, path: request.url.slice('/api'.length) }
  const upstream = httpRequest(service, options, (reply) =>
    pipeline(reply, response.writeHead(reply.statusCode, reply.headers), () => {}),
  )
  upstream.on('error', () => response.headersSent || unavailable(`the service at ${service} is not responding`))
  request.pipe(upstream)
}

const server = createServer((request, response) => {
  const route = SERVICES.find(([paths]) => paths.test(request.url))
  if (route !== undefined) return proxy(request, response, route[1])
  const path = request.url.split('?')[0].replace(/^\/$/, '/index.html')
  if (!files.has(path)) return response.writeHead(404).end()
  const type = `${TYPES[path.split('.').at(-1)]}; charset=utf-8`
  response.writeHead(200, { 'content-type': type, 'content-security-policy': POLICY }).end(files.get(path))
})
server.listen(Number(new URL(PAGE_URL).port), 'localhost', () => console.log('the page is running'))
