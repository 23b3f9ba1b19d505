// Tests the web server of the examples' pages.
import { get, type Server } from 'node:http'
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

/** Returns the statuses of a request for another host, and of one from another origin. */
async function foreignStatuses(options: Partial<Page>): Promise<(number | undefined)[]> {
  const port = await stablePort()
  vi.stubEnv('PAGE_PORT', String(port))
  const folder = new URL('../../../examples/crypto/public/', import.meta.url)
  await servePage({ folder, state: () => ({}), handle: async () => undefined, ...options })
  onTestFinished(() => void servers.pop()?.close())
  const statusOf = (headers: Record<string, string>) =>
    new Promise<number | undefined>((resolve, reject) => {
      const request = { host: '127.0.0.1', port, headers, agent: false }
      get(request, (response) => resolve(response.resume().statusCode)).on('error', reject)
    })
  return [await statusOf({ host: 'devbox' }), await statusOf({ origin: 'http://devbox' })]
}

test('rejects another host or origin by default', async () => {
  expect(await foreignStatuses({})).toEqual([403, 403])
})

test('serves a page that allows any host through a proxy', async () => {
  expect(await foreignStatuses({ allowsAnyHost: true })).toEqual([200, 200])
})
