// A small web server for a live page on localhost. It serves the page's files, and sends the
// application's state to live.js as server-sent events.
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import path from 'node:path'
import { proxyToApi } from './api-proxy.ts'
import { hasForeignOrigin, isLocalHost } from './origin.ts'
import { choosePort } from './ports.ts'

const UPDATE_INTERVAL_MS = 250
const MAX_BODY_LENGTH = 10_000
const TYPES: Record<string, string> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css',
  '.js': 'text/javascript',
}

export interface WebRequest {
  method: string
  url: URL
  cookie: string
  form: URLSearchParams
}

export interface WebResponse {
  status: number
  body?: string | Buffer
  headers?: Record<string, string>
}

export interface Page {
  /** The folder with index.html and its scripts and styles. */
  folder: URL
  /** Returns the data that the page shows. */
  state(): unknown
  /** The URL of the service that receives the requests below /api. */
  api?: string
  /** Handles the application's own routes, and returns undefined for all others. */
  handle(request: WebRequest): Promise<WebResponse | undefined>
}

/** Starts the server and returns its URL. */
export async function servePage(page: Page): Promise<string> {
  const files = new Map([
    ['/', new URL('index.html', page.folder)],
    ['/lib/live.js', new URL('./live.js', import.meta.url)],
    ['/lib/actions.js', new URL('./actions.js', import.meta.url)],
    ['/lib/theme.css', new URL('./theme.css', import.meta.url)],
  ])
  for (const name of readdirSync(page.folder)) files.set(`/${name}`, new URL(name, page.folder))

  async function route(request: IncomingMessage): Promise<WebResponse> {
    let body = ''
    for await (const chunk of request.setEncoding('utf8')) {
      body += chunk
      if (body.length > MAX_BODY_LENGTH) return { status: 413, body: 'The request is too large.' }
    }
    const { method = 'GET', headers } = request
    const url = new URL(`http://localhost${request.url}`)
    const form = new URLSearchParams(body)
    const handled = await page.handle({ method, url, form, cookie: headers.cookie ?? '' })
    if (handled) return handled
    const file = files.get(url.pathname)
    if (!file) return { status: 404, body: 'Page not found.' }
    const type = TYPES[path.extname(file.pathname)] ?? 'application/octet-stream'
    return { status: 200, body: await readFile(file), headers: { 'content-type': type } }
  }

  const server = createServer((request, response) => {
    const send = ({ status, body, headers }: WebResponse) =>
      response.writeHead(status, { 'content-type': 'text/plain', ...headers }).end(body)
    if (!isFromOwnPage(request)) send({ status: 403, body: 'Open this page on localhost.' })
    else if (page.api && request.url?.startsWith('/api/')) proxyToApi(request, response, page.api)
    else if (request.url === '/events') sendUpdates(() => page.state(), response)
    else route(request).then(send, (error: Error) => send({ status: 503, body: error.message }))
  })
  const port = await choosePort('PAGE_PORT', 8080)
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return `http://localhost:${port}`
}

function isFromOwnPage(request: IncomingMessage): boolean {
  return isLocalHost(request.headers.host) && !hasForeignOrigin(request)
}

function sendUpdates(getState: () => unknown, response: ServerResponse): void {
  response.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
  let sent = ''
  const update = () => {
    const state = JSON.stringify(getState())
    // A slow browser skips updates, so they cannot pile up in memory.
    if (state === sent || response.writableNeedDrain) return
    response.write(`data: ${state}\n\n`)
    sent = state
  }
  const timer = setInterval(update, UPDATE_INTERVAL_MS)
  response.on('close', () => clearInterval(timer))
  update()
}
