// A client's connection to a student's broker. Unlike a real client, it never retries, and it
// explains every response that it cannot read.
import { connect, type Socket } from 'node:net'
import process from 'node:process'
import { decodeResponse, encodeRequest } from '../../../protocol/frames.ts'
import type { Api, RequestDraft, ResponseOf } from '../../../protocol/schema/message.ts'
import { LENGTH_BYTES } from '../../../protocol/wire/frame.ts'
import { malformation } from './malformed.ts'
import { HOST } from './ports.ts'
import { noHint } from './rule.ts'
import type { Run } from './run.ts'
import { versionOf } from './versions.ts'

/** The largest response that a scenario needs has a quarter of this size. */
const MAX_RESPONSE_BYTES = 4 * 1024 * 1024
const HEADER_BYTES = 4
const FRAME_HINT =
  'A response starts with its length as a big-endian int32, which does not count its own four ' +
  'bytes. The correlation ID of the request comes next.'

/** A request whose response may not have arrived yet. */
export interface PendingResponse<T> {
  readonly hasResponse: () => boolean
  /** Rejects with CheckFailure after the timeout. */
  readonly response: () => Promise<T>
}

interface ExpectedResponse {
  readonly api: Api
  readonly version: number
  readonly correlationId: number
  frame?: Buffer
  /** Ends the wait for the frame. */
  wake?: () => void
}

export class Connection {
  isClosed = false
  clientId: string | null = 'samsa-check'
  readonly #run: Run
  readonly #nodeId: number
  readonly #socket: Socket
  readonly #expectedResponses: ExpectedResponse[] = []
  #receiveBuffer = Buffer.alloc(0)
  #correlationId = 70_000
  /** A layout that this run has read before is right, and a hint about it would mislead. */
  readonly #readLayouts: Set<string>

  constructor(run: Run, nodeId: number, port: number, readLayouts: Set<string>) {
    this.#readLayouts = readLayouts
    this.#run = run
    this.#nodeId = nodeId
    this.#socket = connect({ host: HOST, port, noDelay: true })
      .on('data', (chunk: Buffer) => this.#receive(chunk))
      .on('error', () => this.close())
      .on('close', () => this.close())
  }

  send<A extends Api>(
    api: A,
    body: RequestDraft<A>,
    version?: number,
  ): PendingResponse<ResponseOf<A>> {
    this.write(this.encode(api, body, version))
    return this.expect(api, version)
  }

  /** Resolves with undefined if the connection closes and `isExcused` returns true. */
  async callUnless<A extends Api>(
    api: A,
    body: RequestDraft<A>,
    isExcused: () => boolean,
  ): Promise<ResponseOf<A> | undefined> {
    const pending = this.send(api, body)
    await this.#untilSettled(this.#expectedResponses.at(-1)!)
    if (!pending.hasResponse() && this.isClosed && isExcused()) return undefined
    return pending.response()
  }

  encode<A extends Api>(api: A, body: RequestDraft<A>, version = versionOf(api)): Buffer {
    const header = { correlationId: ++this.#correlationId, clientId: this.clientId }
    return encodeRequest(api, version, header, body)
  }

  /** Expects a response to the request that was encoded last. */
  expect<A extends Api>(api: A, version = versionOf(api)): PendingResponse<ResponseOf<A>> {
    const expected: ExpectedResponse = { api, version, correlationId: this.#correlationId }
    this.#expectedResponses.push(expected)
    return {
      hasResponse: () => expected.frame !== undefined,
      response: async () => decodeResponse(api, version, await this.#frameOf(expected)).response,
    }
  }

  /** Sends at the end of the tick, so that the requests of many clients arrive together. */
  write(bytes: Uint8Array): void {
    this.#socket.cork()
    process.nextTick(() => this.#socket.uncork())
    this.#socket.write(bytes)
  }

  stopReading(): void {
    this.#socket.pause()
  }

  close(): void {
    this.isClosed = true
    this.#socket.destroy()
    for (const { wake } of this.#expectedResponses) wake?.()
  }

  /** Closes the connection with a TCP reset, as the system does for a client that crashed. */
  reset(): void {
    if (!this.isClosed) this.#socket.resetAndDestroy()
  }

  async #untilSettled(expected: ExpectedResponse): Promise<void> {
    if (expected.frame !== undefined || expected.wake !== undefined || this.isClosed) return
    await this.#run.untilQuiet(new Promise((resolve) => (expected.wake = resolve)))
  }

  async #frameOf(expected: ExpectedResponse): Promise<Buffer> {
    const run = this.#run
    await this.#untilSettled(expected)
    if (expected.frame !== undefined) return expected.frame
    // A crash closes the connection before its exit and its output are reported.
    await run.pause()
    const node = `Node ${this.#nodeId}`
    const request = expected.api.name
    if (this.#receiveBuffer.length >= LENGTH_BYTES) {
      const message =
        `${node} sent an incomplete ${nameOf(expected)} response. Its length at byte 0 is ` +
        `${this.#receiveBuffer.readInt32BE()}, but ${this.#receiveBuffer.length - LENGTH_BYTES} bytes followed.`
      throw noHint.failure('malformed', message, { hint: this.#frameHint })
    }
    if (this.isClosed) {
      throw noHint.failure(
        'disconnected',
        `${node} closed the connection instead of responding to ${request}.`,
      )
    }
    const seconds = run.timeoutMs / 1000
    throw noHint.failure('hung', `${node} did not respond to ${request} within ${seconds} seconds.`)
  }

  #receive(chunk: Buffer): void {
    this.#receiveBuffer = Buffer.concat([this.#receiveBuffer, chunk])
    while (!this.isClosed && this.#receiveBuffer.length >= LENGTH_BYTES) {
      const [expected] = this.#expectedResponses
      const length = this.#receiveBuffer.readInt32BE()
      if (expected === undefined) {
        return this.#fail('wrong-response', 'sent bytes although no request needed a response.')
      }
      if (length < HEADER_BYTES || length > MAX_RESPONSE_BYTES) {
        const hex = this.#receiveBuffer.toString('hex', 0, LENGTH_BYTES)
        const text = `sent a ${nameOf(expected)} response whose length at byte 0 is ${length}`
        return this.#fail('malformed', `${text} (0x${hex}).`, this.#frameHint)
      }
      const end = LENGTH_BYTES + length
      if (this.#receiveBuffer.length < end) return
      this.#accept(
        this.#expectedResponses.shift()!,
        this.#receiveBuffer.subarray(LENGTH_BYTES, end),
      )
      this.#run.noteProgress()
      expected.wake?.()
      this.#receiveBuffer = this.#receiveBuffer.subarray(end)
    }
  }

  #accept(expected: ExpectedResponse, frame: Buffer): void {
    const { api, version, correlationId } = expected
    if (frame.readInt32BE() !== correlationId) {
      return this.#fail(
        'wrong-response',
        `sent the correlation ID ${frame.readInt32BE()} at byte 4, but the next response must be ` +
          `the one to ${nameOf(expected)}, with the ID ${correlationId}.`,
      )
    }
    const problem = malformation(api.response, version, frame, HEADER_BYTES)
    if (problem === undefined) {
      this.#readLayouts.add(nameOf(expected))
      expected.frame = frame
      return
    }
    const text = `sent a malformed ${nameOf(expected)} response: ${problem}`
    this.#fail(
      'malformed',
      text,
      this.#readLayouts.has(nameOf(expected)) ? '' : layoutHint(api, version),
    )
  }

  get #frameHint(): string {
    return this.#readLayouts.size === 0 ? FRAME_HINT : ''
  }

  #fail(reason: 'malformed' | 'wrong-response', text: string, hint = ''): void {
    this.#run.fail(reason, `Node ${this.#nodeId} ${text}`, { hint })
    this.close()
  }
}

export function layoutHint(api: Api, version: number): string {
  return `Compare your fields with the output of: samsa protocol ${api.name} ${version}`
}

function nameOf({ api, version }: ExpectedResponse): string {
  return `${api.name} v${version}`
}
