// Sends one HTTP request using the `Network` interface.
import { type OutgoingHttpHeaders, request } from 'node:http'
import { isError } from '../../../base/built-in-types.ts'
import type { Clock } from '../../../base/clock.ts'
import type { Address, CancelConnect, Network } from '../network.ts'
import type { ClientTls } from '../tls-network.ts'
import type { RestResponse } from './exchange.ts'
import type { IdleConnections } from './idle-connections.ts'
import { SocketStream } from './socket-stream.ts'

export interface RestCall {
  readonly to: Address
  readonly tls?: ClientTls | undefined
  readonly method: string
  /** Path and query. */
  readonly target: string
  readonly headers?: OutgoingHttpHeaders
  readonly body?: Uint8Array | string | undefined
  readonly timeoutMs: number
  /** Closes the connection and rejects the call. */
  readonly signal?: AbortSignal | undefined
  /**
   * Without this, the request has a connection of its own. With it, the request must be safe to
   * repeat, because a server may close an idle connection at any time (RFC 9112, 9.5).
   */
  readonly idle?: IdleConnections | undefined
  /** Called when the request is sent. If the call fails earlier, the server has not seen it. */
  readonly onSend?: () => void
}

interface Host {
  readonly network: Network
  readonly clock: Clock
}

export type CallResponse = Required<RestResponse> & {
  readonly location?: string | undefined
  readonly retryAfter?: string | undefined
}

const MAX_RESPONSE_BYTES = 64 * 1024 * 1024

/**
 * Resolves with the response, whatever its status. Rejects if no complete response arrives in time.
 */
export async function callRest(host: Host, call: RestCall): Promise<CallResponse> {
  const deadline = host.clock.monotonic() + call.timeoutMs
  const reused = call.idle?.take()
  if (reused === undefined) return callOnce(host, call, deadline)
  const { bytesRead } = reused
  try {
    return await callOnce(host, call, deadline, reused)
  } catch (error) {
    if (reused.bytesRead > bytesRead || host.clock.monotonic() >= deadline) throw error
    return callOnce(host, call, deadline)
  }
}

function callOnce(
  { network, clock }: Host,
  call: RestCall,
  deadline: number,
  reused?: SocketStream,
): Promise<CallResponse> {
  const stream = reused ?? new SocketStream()
  let isFree = false
  stream.removeAllListeners('error').once('free', () => (isFree = true))
  const alarm = clock.at(deadline, () => {
    stream.destroy(new Error(`no response within ${call.timeoutMs} ms`))
  })
  const abort = (): void => void stream.destroy(new Error('the request was aborted'))
  let cancelConnect: CancelConnect | void
  return new Promise<CallResponse>((resolve, reject) => {
    stream.on('error', reject)
    if (call.signal?.aborted) return abort()
    call.signal?.addEventListener('abort', abort)
    if (reused) return void exchange(stream, call).then(resolve, reject)
    const connected: Parameters<Network['connect']>[2] = (result) => {
      if (isError(result)) return reject(result)
      stream.connected(result)
      if (!stream.destroyed) exchange(stream, call).then(resolve, reject)
    }
    cancelConnect = network.connect(call.to, stream.events, connected, call.tls)
  }).finally(() => {
    alarm.cancel()
    call.signal?.removeEventListener('abort', abort)
    if (isFree && call.idle) return call.idle.add(stream)
    if (cancelConnect) cancelConnect()
    stream.destroy()
  })
}

function exchange(stream: SocketStream, call: RestCall): Promise<CallResponse> {
  const { to, method, target: path, headers, body } = call
  call.onSend?.()
  return new Promise((resolve, reject) => {
    const options = { ...to, defaultPort: -1, method, path, createConnection: () => stream }
    const length = body === undefined ? {} : { 'content-length': Buffer.byteLength(body) }
    const keeping = call.idle && { connection: 'keep-alive' }
    const maxBytesRead = stream.bytesRead + MAX_RESPONSE_BYTES
    const sent = request(
      { ...options, headers: { ...length, ...keeping, ...headers } },
      (response) => {
        const chunks: Buffer[] = []
        response.on('data', (chunk: Buffer) => {
          chunks.push(chunk)
          if (stream.bytesRead > maxBytesRead) reject(new Error('the response exceeds 64 MB'))
        })
        response.once('error', reject).once('end', () => {
          resolve({
            status: response.statusCode!,
            type: response.headers['content-type'] ?? 'application/json',
            location: response.headers.location,
            retryAfter: response.headers['retry-after'],
            body: Buffer.concat(chunks).toString(),
          })
        })
      },
    )
    sent.on('error', reject).end(body)
  })
}
