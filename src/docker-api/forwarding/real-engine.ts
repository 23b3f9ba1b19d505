// A client for the user's Docker or Podman, on a Unix domain socket or a named pipe.
import { type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http'
import { connect, type Socket } from 'node:net'
import type { Clock } from '../../../base/clock.ts'
import { RestError } from '../../net/rest/exchange.ts'

export interface EngineRequest {
  readonly method: string
  readonly url: string
  readonly headers?: OutgoingHttpHeaders
  readonly body?: string
}

export interface EngineResponse {
  readonly status: number
  readonly text: string
}

/** These limits apply to the responses that Samsa reads, not to those that it streams. */
export const ENGINE_TIMEOUT_MS = 120_000
const MAX_RESPONSE_LENGTH = 64 * 1024 * 1024
const MAX_HEADER_BYTES = 16 * 1024

/**
 * Without this header, the engine closes the connection as soon as it has responded, and the last,
 * empty write of Node.js can fail with EPIPE before the response is read. With `agent: false`,
 * Node.js still closes each connection after its response.
 */
export const KEEP_ALIVE = { connection: 'keep-alive' } as const

export class RealEngine {
  readonly socketPath: string
  readonly #clock: Clock

  constructor(socketPath: string, clock: Clock) {
    this.socketPath = socketPath
    this.#clock = clock
  }

  /** Resolves with a response of any status. Rejects with RestError if there is none. */
  async send(
    { method, url, headers: given, body }: EngineRequest,
    { timeoutMs = ENGINE_TIMEOUT_MS, signal }: { timeoutMs?: number; signal?: AbortSignal } = {},
  ): Promise<EngineResponse> {
    const { socketPath } = this
    const headers = { ...given, ...KEEP_ALIVE }
    const sent = request({ socketPath, method, path: url, headers, agent: false, signal })
    const timeout = this.#destroyAfter(sent, timeoutMs)
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        sent.on('response', resolve).on('error', reject).end(body)
      })
      let text = ''
      for await (const chunk of response.setEncoding('utf8')) {
        text += chunk as string
        if (text.length > MAX_RESPONSE_LENGTH) throw new Error('the response exceeds 64 MiB')
      }
      return { status: response.statusCode!, text }
    } catch (error) {
      throw this.unreachable(error as Error)
    } finally {
      timeout.cancel()
    }
  }

  /** Resolves with the response's body. Rejects with RestError unless the request succeeds. */
  async call(method: string, url: string, json?: object): Promise<string> {
    return bodyOf(await this.send(jsonRequest(method, url, json)))
  }

  /** Resolves with a container's standard streams, paused. Rejects with RestError. */
  attach(id: string): Promise<Socket> {
    const socket = connect({ path: this.socketPath })
    const timeout = this.#destroyAfter(socket, ENGINE_TIMEOUT_MS)
    socket.write(
      `POST /containers/${id}/attach?stream=1&stdin=1&stdout=1&stderr=1 HTTP/1.1\r\n` +
        'Host: localhost\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 0\r\n\r\n',
    )
    // Some engines respond with 200 instead of 101, which node:http does not treat as an upgrade.
    return new Promise<Socket>((resolve, reject) => {
      let received = Buffer.alloc(0)
      const read = (chunk: Buffer): void => {
        received = Buffer.concat([received, chunk])
        const end = received.indexOf('\r\n\r\n')
        if (end === -1 && received.length < MAX_HEADER_BYTES) return
        const line = received.toString('latin1').split('\r', 1)[0]!
        if (end === -1 || !/^\S+ (101|200) /.test(line)) return void socket.destroy(new Error(line))
        socket.off('data', read).pause()
        socket.unshift(received.subarray(end + 4))
        resolve(socket)
      }
      const fail = (error: Error): void => reject(this.unreachable(error))
      socket.on('data', read).on('error', fail)
      socket.on('close', () => fail(new Error('the connection was closed')))
    }).finally(() => timeout.cancel())
  }

  unreachable(cause: Error): RestError {
    const error = new RestError(
      502,
      `A request to the container engine at ${this.socketPath} failed: ${cause.message}. Check that ` +
        'Docker or Podman is running, and that you may use it.',
    )
    return Object.assign(error, { cause })
  }

  #destroyAfter(target: { destroy(error: Error): unknown }, ms: number) {
    return this.#clock.at(this.#clock.monotonic() + ms, () => {
      target.destroy(new Error(`no response within ${Math.round(ms)} ms`))
    })
  }
}

export function jsonRequest(method: string, url: string, json?: object): EngineRequest {
  if (json === undefined) return { method, url }
  const headers = { 'content-type': 'application/json' }
  return { method, url, headers, body: JSON.stringify(json) }
}

/** Throws RestError with the engine's message unless the request has succeeded. */
export function bodyOf({ status, text }: EngineResponse): string {
  if (status < 400) return text
  throw new RestError(status, messageIn(text))
}

/** Returns the message of an engine's error, which is JSON or plain text. */
export function messageIn(text: string): string {
  try {
    const { message, error } = JSON.parse(text) as { message?: string; error?: string }
    return message ?? error ?? text.trim()
  } catch {
    return text.trim()
  }
}
