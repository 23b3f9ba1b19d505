import { once } from 'node:events'
import { createServer } from 'node:tls'
import { expect, test } from 'vitest'
import type { Socket } from '../../src/net/network.ts'
import { tlsNetwork } from '../../src/net/tls-network.ts'

/** The key of a self-signed certificate for localhost that is valid for 100 years. */
const KEY = `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgyByZvSLtMnXFd9/S
yhBgSepRw+RIOEVO+5e0WjNvooOhRANCAAQvgz1szNHAu0Lw/0UoEoIWgh/5hwh0
jJak27L7SHlR86zuIbRVLdtJ+izLSXiFMo8wPiX51OZzK0bjp0sl28Cv
-----END PRIVATE KEY-----`
const CERTIFICATE = `-----BEGIN CERTIFICATE-----
MIIBnDCCAUGgAwIBAgIUEFVKr59qivohMRDSzOYcVt5FFFcwCgYIKoZIzj0EAwIw
FDESMBAGA1UEAwwJbG9jYWxob3N0MCAXDTI2MTIyMDExMDcxM1oYDzIxMjYxMTI2
MTEwNzEzWjAUMRIwEAYDVQQDDAlsb2NhbGhvc3QwWTATBgcqhkjOPQIBBggqhkjO
PQMBBwNCAAQvgz1szNHAu0Lw/0UoEoIWgh/5hwh0jJak27L7SHlR86zuIbRVLdtJ
+izLSXiFMo8wPiX51OZzK0bjp0sl28Cvo28wbTAdBgNVHQ4EFgQUM/flbmsZItmc
lr9IphR1twrRHikwHwYDVR0jBBgwFoAUM/flbmsZItmclr9IphR1twrRHikwDwYD
VR0TAQH/BAUwAwEB/zAaBgNVHREEEzARgglsb2NhbGhvc3SHBH8AAAEwCgYIKoZI
zj0EAwIDSQAwRgIhAMqVc+7+VY2E4IiHDEVvo+WukNiRMjrGhvrkDf+E5YmYAiEA
w7yOMQ7T3TGkZcaK7+Q7eC7f9kOJWHQqQNgEs/TbaAM=
-----END CERTIFICATE-----`

async function startEcho(): Promise<{ port: number; close: () => void }> {
  const server = createServer({ key: KEY, cert: CERTIFICATE }, (socket) => socket.pipe(socket))
  // A client that does not trust the certificate aborts the handshake.
  server.on('tlsClientError', () => undefined)
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return { port: (server.address() as { port: number }).port, close: () => server.close() }
}

test('transfers bytes in both directions and closes cleanly', async () => {
  const echo = await startEcho()
  const sent = Buffer.alloc(100_000, 'some text ')
  let received = Buffer.alloc(0)
  const closed = new Promise<Error | null>((resolve, reject) => {
    let socket: Socket | undefined
    const bytes = (chunk: Buffer): void => {
      received = Buffer.concat([received, chunk])
      if (received.length === sent.length) socket!.end()
    }
    const events = { bytes, drained: () => undefined, closed: resolve }
    const address = { host: '127.0.0.1', port: echo.port }
    tlsNetwork({ ca: CERTIFICATE }).connect(address, events, (result) => {
      if (result instanceof Error) {
        reject(result)
        return
      }
      socket = result
      socket.send([sent])
    })
  })
  expect(await closed).toBeNull()
  expect(received.equals(sent)).toBe(true)
  echo.close()
})

test('rejects an untrusted self-signed certificate', async () => {
  const echo = await startEcho()
  const events = { bytes: () => undefined, drained: () => undefined, closed: () => undefined }
  const result = await new Promise<Socket | Error>((resolve) =>
    tlsNetwork().connect({ host: '127.0.0.1', port: echo.port }, events, resolve),
  )
  expect(result).toMatchObject({ code: 'DEPTH_ZERO_SELF_SIGNED_CERT' })
  echo.close()
})
