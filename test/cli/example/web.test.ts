// Tests the web server of the examples' pages.
import { request as send, type Server } from 'node:http'
import { expect, onTestFinished, test, vi } from 'vitest'
import { servePage } from '../../../examples/lib/web.ts'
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
async function foreignStatuses(method: string): Promise<(number | undefined)[]> {
  const port = await stablePort()
  vi.stubEnv('PAGE_PORT', String(port))
  const folder = new URL('../../../examples/crypto/public/', import.meta.url)
  await servePage({ folder, state: () => ({}), handle: async () => undefined })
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

test.each(['GET', 'POST'])(
  'rejects a %s for another host or from another origin',
  async (method) => {
    expect(await foreignStatuses(method)).toEqual([403, 403, 403])
  },
)
