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
  /** Without this, the request has a connection of its own. */
  readonly idle?: IdleConnections | undefined
}

export type CallResponse = Required<RestResponse> & { readonly location?: string | undefined }

const MAX_RESPONSE_BYTES = 64 * 1024 * 1024

/**
 * Resolves with the response, whatever its status. Rejects if no complete response arrives in time.
 */
export function callRest(
  { network, clock }: { readonly network: Network; readonly clock: Clock },
  call: RestCall,
): Promise<CallResponse> {
  const reused = call.idle?.take()
  const stream = reused ?? new SocketStream()
  let isFree = false
  stream.removeAllListeners('error').once('free', () => (isFree = true))
  const alarm = clock.at(clock.monotonic() + call.timeoutMs, () => {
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
            body: Buffer.concat(chunks).toString(),
          })
        })
      },
    )
    sent.on('error', reject).end(body)
  })
}
