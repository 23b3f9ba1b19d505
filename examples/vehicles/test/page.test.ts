// Tests that the page server outlasts unusual requests. An uncaught error would fail the test.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type Server, type ServerResponse } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { createPageListener } from '../src/page.ts'

/** Starts the page, and a server in place of the user service. */
async function startPage(t: TestContext) {
  async function listen(server: Server): Promise<number> {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.after(() => server.close().closeAllConnections())
    return (server.address() as AddressInfo).port
  }
  const service = createServer()
  process.env['USERS_URL'] = process.env['LOGIN_URL'] = `http://127.0.0.1:${await listen(service)}`
  process.env['PAGE_URL'] = 'http://localhost:8080'
  const page = createServer(createPageListener([]))
  const port = await listen(page)
  function send(headers = '', route = 'GET /api/me', host = 'page') {
    const socket = connect(port, '127.0.0.1')
    socket.write(`${route} HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n${headers}\r\n`)
    return socket
  }
  return { service, page, send }
}

async function nextResponse(server: Server): Promise<ServerResponse> {
  return (await once(server, 'request'))[1] as ServerResponse
}

test('forwards the token, but not a header that is invalid for the request', async (t) => {
  const { service, send } = await startPage(t)
  service.on('request', ({ headers }, response) => response.end(headers.authorization))
  const response = await text(send('Authorization: Bearer abc\r\nTrailer: expires\r\n'))
  assert.match(response, /^HTTP\/1.1 200 .*Bearer abc$/s)
})

test('redirects from 127.0.0.1 to the address at which the login works', async (t) => {
  const { send } = await startPage(t)
  assert.match(
    await text(send('', 'GET /', '127.0.0.1:8080')),
    /302.*location: http:..localhost:8080/s,
  )
  assert.match(await text(send('', 'GET /', 'proxy.example')), /^HTTP\/1.1 200/)
})

test('rejects a change that another website asks for', async (t) => {
  const { send } = await startPage(t)
  const response = send('Origin: http://example.com\r\n', 'POST /api/users', 'localhost:8080')
  assert.match(await text(response), /^HTTP\/1.1 403/)
})

test('keeps running if a browser disconnects before the service responds', async (t) => {
  const { service, page, send } = await startPage(t)
  const browser = send()
  const [toBrowser, toPage] = await Promise.all([nextResponse(page), nextResponse(service)])
  browser.destroy()
  await once(toBrowser, 'close')
  toPage.end('late')

  service.on('request', (_request, response) => response.end('next'))
  assert.match(await text(send()), /next$/)
})

test('shows the date of a trip or an alert from an earlier day', async () => {
  const shown: string[] = []
  const element = { append: (content: string) => shown.push(content) }
  Object.assign(globalThis, { document: { createElement: () => element } })
  const script = new URL('../public/elements.js', import.meta.url).href
  const { clock } = (await import(script)) as { clock: (ms: number) => unknown }
  clock(new Date(2020, 0, 15, 12).getTime())
  assert.deepEqual(shown, ['15 Jan 12:00:00'])
})
