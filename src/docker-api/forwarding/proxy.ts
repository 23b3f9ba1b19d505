// Streams a Docker API request to the user's engine, and its response back. Builds, pulls and logs
// can have any size and duration, so only backpressure limits them.
import {
  type IncomingHttpHeaders,
  type IncomingMessage,
  request as send,
  type ServerResponse,
} from 'node:http'
import { connect } from 'node:net'
import { type Duplex, pipeline } from 'node:stream'
import { once } from 'node:events'
import { sendContinue } from '../../net/http-messages.ts'
import { KEEP_ALIVE, type RealEngine } from './real-engine.ts'

/** Resolves when the response has started. Rejects with RestError if there is none. */
export function proxyRequest(
  engine: RealEngine,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { method, url: path, socket } = request
  const headers = { ...withoutHeaders(request.headers, ['expect']), ...KEEP_ALIVE }
  const sent = send({ socketPath: engine.socketPath, method, path, headers, agent: false })
  const cancel = (): void => void sent.destroy()
  // The server allows half-open connections, so it would not notice that a follower has left.
  if (/\/(logs|events|stats|wait)(\?|$)/.test(path!)) socket.once('end', cancel)
  response.once('close', () => {
    socket.off('end', cancel)
    cancel()
  })
  // Discard the rest of an upload that the engine has rejected, so that the client reads the error.
  sent.once('close', () => request.unpipe(sent).resume())
  sendContinue(request, response)
  request.pipe(sent)
  return new Promise((resolve, reject) => {
    sent.on('error', (error) => {
      if (socket.readableEnded) socket.destroy()
      reject(engine.unreachable(error))
    })
    sent.on('response', (received) => {
      const own = ['connection', 'keep-alive', 'transfer-encoding']
      response.writeHead(received.statusCode!, withoutHeaders(received.headers, own))
      // `docker run` starts a container only after it has the headers of its wait request.
      if (received.headers['content-length'] === undefined) response.flushHeaders()
      pipeline(received, response, () => undefined)
      resolve()
    })
  })
}

/** Joins an attach or exec connection to the engine. Rejects with RestError. */
export async function proxyUpgrade(
  engine: RealEngine,
  request: IncomingMessage,
  client: Duplex,
): Promise<void> {
  const upstream = connect({ path: engine.socketPath, allowHalfOpen: true })
  client.once('close', () => upstream.destroy())
  await once(upstream, 'connect').catch((error: Error) => Promise.reject(engine.unreachable(error)))
  upstream.on('error', () => undefined).once('close', () => client.end().resume())
  upstream.once('end', () => client.end())
  upstream.once('data', (first: Buffer) => {
    // After a failed upgrade, the client must not reuse a connection that now bypasses Samsa.
    const failure = /^HTTP\/1\.1 [3-5].*\r\n/
    client.write(first.toString('latin1').replace(failure, '$&Connection: close\r\n'), 'latin1')
    upstream.pipe(client)
  })
  const headers = request.rawHeaders.map((text, i) => (i % 2 === 0 ? `${text}: ` : `${text}\r\n`))
  upstream.write(`${request.method} ${request.url} HTTP/1.1\r\n${headers.join('')}\r\n`, 'latin1')
  // Depending on its version, Node.js parses the body of an upgrade or leaves it in the socket.
  let isChunked = false
  for await (const chunk of request as AsyncIterable<Buffer>) {
    isChunked = request.headers['transfer-encoding'] !== undefined
    const text = chunk.toString('latin1')
    const framed = isChunked ? `${chunk.length.toString(16)}\r\n${text}\r\n` : text
    await new Promise((resolve) => upstream.write(framed, 'latin1', resolve))
  }
  if (isChunked) upstream.write('0\r\n\r\n')
  client.pipe(upstream)
}

export function withoutHeaders(
  headers: IncomingHttpHeaders,
  names: readonly string[],
): IncomingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !names.includes(name)))
}
