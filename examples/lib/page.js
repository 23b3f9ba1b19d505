// Serves an example's web page at /. Polls `getState`, and sends each change as a server-sent event at /events.
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'

export function servePage(file, getState, intervalMs) {
  const html = readFileSync(file)
  const viewers = new Set()
  let last = ''
  const update = async () => {
    try {
      const state = JSON.stringify(await getState())
      if (state !== last) for (const viewer of viewers) viewer.write(`data: ${state}\n\n`)
      last = state
    } catch (error) {
      console.error(error.message)
    }
    setTimeout(update, intervalMs)
  }
  const server = createServer((request, response) => {
    if (request.url === '/events') {
      response.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
      response.write(last === '' ? ':\n\n' : `data: ${last}\n\n`)
      viewers.add(response)
      response.on('close', () => viewers.delete(response))
    } else if (request.url === '/') {
      response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(html)
    } else response.writeHead(404).end()
  })
  server.listen(Number(process.env.PAGE_PORT ?? 8080), 'localhost', () => console.log('the page is running'))
  return update()
}
