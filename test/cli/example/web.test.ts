// Tests the web server of the examples' pages.
import { request as send, type Server } from 'node:http'
import { expect, onTestFinished, test, vi } from 'vitest'
import { type Page, servePage } from '../../../examples/lib/web.ts'
import { stablePort } from '../../support/port.ts'

const servers = vi.hoisted((): Server[] => [])
vi.mock('node:http', async (importOriginal) => {
  const http = await importOriginal<typeof import('node:http')>()
  const createServer = (listener: import('node:http').RequestListener) => {
    const server = http.createServer(listener)
    servers.push(server)
    return server
  }
  return { ...http, createServer }
})

/** Returns the statuses of requests for another host, from another origin, and with both. */
async function foreignStatuses(
  options: Partial<Page>,
  method = 'GET',
): Promise<(number | undefined)[]> {
  const port = await stablePort()
  vi.stubEnv('PAGE_PORT', String(port))
  const folder = new URL('../../../examples/crypto/public/', import.meta.url)
  await servePage({ folder, state: () => ({}), handle: async () => undefined, ...options })
  onTestFinished(() => void servers.pop()?.close())
  const statusOf = (headers: Record<string, string>) =>
    new Promise<number | undefined>((resolve, reject) => {
      const request = { host: '127.0.0.1', port, method, headers, agent: false }
      send(request, (response) => resolve(response.resume().statusCode))
        .on('error', reject)
        .end()
    })
  const [host, origin] = ['devbox', 'http://devbox']
  return Promise.all([statusOf({ host }), statusOf({ origin }), statusOf({ host, origin })])
}

test('rejects another host or origin by default', async () => {
  expect(await foreignStatuses({})).toEqual([403, 403, 403])
})

test('serves a page that allows any host through a proxy', async () => {
  expect(await foreignStatuses({ allowsAnyHost: true })).toEqual([200, 200, 200])
})

test('accepts an action on such a page only without a foreign origin', async () => {
  expect(await foreignStatuses({ allowsAnyHost: true }, 'POST')).toEqual([200, 403, 403])
})
