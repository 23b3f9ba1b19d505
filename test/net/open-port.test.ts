import { createServer } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { isListening, openPort } from '../../src/net/open-port.ts'

function newServer() {
  const server = createServer((socket) => socket.destroy())
  onTestFinished(() => void server.close())
  return server
}

test.each([
  ['0.0.0.0', '127.0.0.1', 'darwin'],
  ['', 'localhost', 'win32'],
  ['127.0.0.1', '', 'darwin'],
  ['127.0.0.1', '0.0.0.0', 'win32'],
] as const)("a listener on '%s' takes the port for '%s' on %s", async (other, host, platform) => {
  const port = await openPort(newServer(), { host: other, port: 0 })
  const server = newServer()
  const listen = vi.spyOn(server, 'listen')
  const opening = openPort(server, { host, port }, platform)
  await expect(opening).rejects.toMatchObject({ code: 'EADDRINUSE', port })
  // On these systems, the bind would succeed.
  expect(listen).not.toHaveBeenCalled()
})

test('a server opens the port once its holder has closed it', async () => {
  const [holder, server] = [newServer(), newServer()]
  const host = '127.0.0.1'
  const address = { host, port: await openPort(holder, { host, port: 0 }) }
  await expect(openPort(server, address, 'linux')).rejects.toMatchObject({ code: 'EADDRINUSE' })
  expect(server.listenerCount('listening')).toBe(0)
  await new Promise((closed) => holder.close(closed))
  expect(await openPort(server, address, 'darwin')).toBe(address.port)
  expect(await isListening(address)).toBe(true)
})
