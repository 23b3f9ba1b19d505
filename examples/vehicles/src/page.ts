// Serves the files in public/, and proxies each /api/ request to the responsible service. This
// server has no credentials. Each service validates the token that the browser sends.
import { readdirSync, readFileSync } from 'node:fs'
import type { RequestListener } from 'node:http'
import path from 'node:path'
import { proxyToApi, sendError } from '../../lib/api-proxy.ts'
import { isLocalHost } from '../../lib/origin.ts'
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
const TYPES: Record<string, string> = {
  '.html': 'text/html',
  '.css': 'text/css',
  '.js': 'text/javascript',
  '.json': 'application/json',
}

export function createPageListener(notices: Notice[]): RequestListener {
  const issuer = setting('LOGIN_URL')
  const pageUrl = setting('PAGE_URL')
  const folder = new URL('../public/', import.meta.url)
  const files = new Map<string, Buffer | string>(
    readdirSync(folder).map((name) => [`/${name}`, readFileSync(new URL(name, folder))]),
  )
  files.set('/lib/theme.css', readFileSync(new URL('../../lib/theme.css', import.meta.url)))
  files.set('/lib/actions.js', readFileSync(new URL('../../lib/actions.js', import.meta.url)))
  const corners = { start: toDegrees([0, 0]), end: toDegrees([COLUMNS - 1, ROWS - 1]) }
  const streets = { ...corners, columns: COLUMNS, rows: ROWS }
  files.set('/settings.json', JSON.stringify({ issuer, pageUrl, streets, area: AREA, notices }))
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
    if (variable === 'SEARCH_URL' && noSearch) return sendError(response, 503, noSearch.text)
    if (variable !== undefined) return proxyToApi(request, response, setting(variable), log.warn)

    const name = url.replace(/\?.*/, '').replace(/^\/$/, '/index.html')
    // The login service accepts only one address of the page.
    const { host } = request.headers
    if (name === '/index.html' && isLocalHost(host) && !host?.startsWith('localhost')) {
      return void response.writeHead(302, { location: pageUrl }).end()
    }
    const content = files.get(name)
    if (content === undefined) return void response.writeHead(404).end()
    const type = `${TYPES[path.extname(name)] ?? 'application/octet-stream'}; charset=utf-8`
    response.writeHead(200, { 'content-type': type, 'content-security-policy': policy })
    response.end(content)
  }
}
