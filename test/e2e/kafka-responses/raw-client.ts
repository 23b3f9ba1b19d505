// A raw connection to a broker that can send any API at any version, with optional pipelining. A
// call returns the decoded response and its bytes, or reports that the broker closed the connection
// or did not respond in time.
import { connect, type Socket } from 'node:net'
import type { Endpoint } from '../apache-kafka/cluster.ts'
import { decodeResponse, encodeRequest, frame, type ApiName, type Message } from './codec.ts'

export type Outcome =
  | { readonly kind: 'reply'; readonly body: Message; readonly bytes: Buffer; readonly ms: number }
  | { readonly kind: 'closed' }
  | { readonly kind: 'silent' }
  | { readonly kind: 'sent' }
  | { readonly kind: 'undecodable'; readonly bytes: Buffer; readonly why: string }

/** The address to connect to, and the credentials to use. */
export interface Door extends Endpoint {
  /** SASL/PLAIN credentials. Without them, the client does not authenticate. */
  readonly login?: { readonly user: string; readonly password: string }
  /** How long a call waits for its response, unless it sets its own timeout (default: 8 s). */
  readonly timeoutMs?: number
}

export interface CallOptions {
  readonly clientId?: string | null
  readonly timeoutMs?: number
  /** The version put in the header when it differs from the body's (unknown versions). */
  readonly headerVersion?: number
  /** The response version, if it differs from the request's, as it can for ApiVersions. */
  readonly responseVersion?: number
  /** Expects no response, as with acks=0. The call resolves once the request is written. */
  readonly noResponse?: boolean
}

interface Waiting {
  readonly api: ApiName
  readonly version: number
  readonly sentAt: number
  readonly settle: (outcome: Outcome) => void
}

export class RawClient {
  readonly #socket: Socket
  readonly #timeoutMs: number
  readonly #waiting: Waiting[] = []
  #received: Buffer = Buffer.alloc(0)
  #correlation = 0
  #isClosed = false
  #onClosed: (() => void)[] = []

  private constructor(socket: Socket, timeoutMs: number) {
    this.#timeoutMs = timeoutMs
    this.#socket = socket
    socket.setNoDelay(true)
    socket.on('data', (chunk: Buffer) => this.#receive(chunk))
    socket.on('error', () => this.#closed())
    socket.on('close', () => this.#closed())
  }

  static async open({ host, port, login, timeoutMs = 8000 }: Door): Promise<RawClient> {
    const client = await new Promise<RawClient>((resolve, reject) => {
      const socket = connect(port, host)
      socket.once('error', reject)
      socket.once('connect', () => {
        socket.removeListener('error', reject)
        resolve(new RawClient(socket, timeoutMs))
      })
    })
    if (login !== undefined) await client.#logIn(login)
    return client
  }

  async #logIn({ user, password }: NonNullable<Door['login']>): Promise<void> {
    await this.call('SaslHandshake', 1, { mechanism: 'PLAIN' })
    const authBytes = Buffer.from(`\0${user}\0${password}`)
    const outcome = await this.call('SaslAuthenticate', 2, { authBytes })
    if (outcome.kind !== 'reply' || outcome.body['errorCode'] !== 0) {
      throw new Error(`${user} could not log in: ${outcome.kind}`)
    }
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  call(
    api: ApiName,
    version: number,
    request: Message,
    options: CallOptions = {},
  ): Promise<Outcome> {
    const correlationId = this.#correlation++
    const bytes = encodeRequest(api, version, request, {
      correlationId,
      clientId: options.clientId === undefined ? 'oracle' : options.clientId,
      ...(options.headerVersion === undefined ? {} : { headerVersion: options.headerVersion }),
    })
    return this.sendFrame(api, options.responseVersion ?? version, frame(bytes), options)
  }

  /**
   * Sends arbitrary bytes, such as a malformed frame. Decodes the response as `api` at `version`.
   */
  sendFrame(
    api: ApiName,
    version: number,
    bytes: Uint8Array,
    options: CallOptions = {},
  ): Promise<Outcome> {
    if (this.#isClosed) return Promise.resolve({ kind: 'closed' })
    return new Promise((resolve) => {
      if (options.noResponse === true) {
        this.#socket.write(bytes, () => resolve({ kind: 'sent' }))
        return
      }
      const waiting: Waiting = {
        api,
        version,
        sentAt: performance.now(),
        settle: (outcome) => {
          clearTimeout(timer)
          resolve(outcome)
        },
      }
      // Close the connection on a timeout, because later responses could no longer be matched to
      // their requests.
      const timer = setTimeout(() => {
        resolve({ kind: 'silent' })
        this.close()
      }, options.timeoutMs ?? this.#timeoutMs)
      this.#waiting.push(waiting)
      this.#socket.write(bytes)
    })
  }

  /** Resolves to true if the connection closes within `withinMs`. */
  closes(withinMs: number): Promise<boolean> {
    if (this.#isClosed) return Promise.resolve(true)
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(false), withinMs)
      this.#onClosed.push(() => {
        clearTimeout(timer)
        resolve(true)
      })
    })
  }

  close(): void {
    this.#socket.destroy()
    this.#closed()
  }

  #receive(chunk: Buffer): void {
    this.#received = this.#received.length === 0 ? chunk : Buffer.concat([this.#received, chunk])
    while (this.#received.length >= 4) {
      const end = 4 + this.#received.readInt32BE(0)
      if (this.#received.length < end) return
      const body = Buffer.from(this.#received.subarray(4, end))
      this.#received = this.#received.subarray(end)
      const waiting = this.#waiting.shift()
      if (waiting === undefined) return
      waiting.settle(buildResponse(waiting, body))
    }
  }

  #closed(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    for (const waiting of this.#waiting.splice(0)) waiting.settle({ kind: 'closed' })
    for (const run of this.#onClosed.splice(0)) run()
  }
}

function buildResponse({ api, version, sentAt }: Waiting, bytes: Buffer): Outcome {
  const ms = performance.now() - sentAt
  try {
    return { kind: 'reply', body: decodeResponse(api, version, bytes), bytes, ms }
  } catch (error) {
    return { kind: 'undecodable', bytes, why: String(error) }
  }
}
