// Observes the traffic on a simulated network. It splits the bytes into requests and responses,
// summarizes each, and decodes a message fully on demand. It does not depend on the broker.
import { pushAll } from '../../../base/arrays.ts'
import { apiByKey } from '../../../protocol/api/index.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { reader } from '../../../protocol/schema/codec.ts'
import {
  readRequestHeaderInto,
  readResponseHeader,
  responseHeaderVersion,
} from '../../../protocol/wire/header.ts'
import { Reader } from '../../../protocol/wire/reader.ts'
import { recordsIn } from '../../simulation/clients/batches.ts'
import { summaryOf } from './message-summary.ts'
import { displayText, textIn } from '../../simulation/shown-text.ts'
import type { Message } from './tables.ts'
import type {
  Packet,
  SimulatedNetwork,
  NetworkObserver,
} from '../../simulation/simulated-network.ts'

export interface TrafficWatch {
  /** Returns whether the port belongs to the metadata quorum. */
  isQuorum(port: number): boolean
  sent(message: Message): void
  ended(id: number, outcome: 'arrived' | 'lost'): void
}

interface StoredMessage {
  readonly packet: Packet
  readonly bytes: Buffer
  readonly apiKey: number
  readonly version: number
}

/** The number of recent messages whose bytes are kept for decoding. */
const MAX_STORED_MESSAGES = 20_000

export class Traffic implements NetworkObserver {
  readonly #network: SimulatedNetwork
  readonly #watch: TrafficWatch
  #nextId = 1
  /** The requests that await a response, by connection and correlation ID. */
  readonly #pendingRequests = new Map<
    string,
    { readonly apiKey: number; readonly version: number }
  >()
  readonly #byPacket = new Map<Packet, number[]>()
  /**
   * The messages in flight before begin() is called. They are decoded only when they are reported.
   */
  #unreported: Map<number, () => Message> | undefined = new Map()
  readonly #messages = new Map<number, StoredMessage>()
  /** Incomplete frames, by connection and direction. */
  readonly #partialFrames = new Map<string, Buffer>()

  constructor(wires: SimulatedNetwork, watch: TrafficWatch) {
    this.#network = wires
    this.#watch = watch
    wires.watch = this
  }

  left(packet: Packet): void {
    const ids: number[] = []
    for (const frame of this.#frames(packet)) {
      const head = packet.isRequest ? this.#request(packet, frame) : this.#respond(packet, frame)
      if (head === undefined) continue
      const id = this.#nextId++
      ids.push(id)
      this.#storeMessage(id, { packet, bytes: frame, ...head })
      const sentAt = this.#network.clock.monotonic()
      const describe = (): Message => this.#describe({ id, sentAt }, packet, frame, head)
      if (this.#unreported === undefined) this.#watch.sent(describe())
      else this.#unreported.set(id, describe)
    }
    if (ids.length > 0) this.#byPacket.set(packet, ids)
  }

  /** Starts reporting messages, beginning with those that are already in flight. */
  begin(): void {
    const unreported = this.#unreported ?? new Map<number, () => Message>()
    this.#unreported = undefined
    for (const describe of unreported.values()) this.#watch.sent(describe())
  }

  arrived(packet: Packet): void {
    this.#onPacketEnded(packet, 'arrived')
  }

  lost(packet: Packet): void {
    this.#onPacketEnded(packet, 'lost')
  }

  /**
   * Breaks the connection that carries a message. Returns false if the message is not in flight.
   */
  lose(id: number): boolean {
    const packet = this.#messages.get(id)?.packet
    if (packet === undefined || !this.#byPacket.has(packet)) return false
    this.#network.lose(packet)
    return true
  }

  /** Returns all fields of a message for display, or undefined if its bytes are no longer kept. */
  decode(id: number): { readonly version: number; readonly body: unknown } | undefined {
    const kept = this.#messages.get(id)
    if (kept === undefined) return undefined
    const { bytes, apiKey, version, packet } = kept
    return { version, body: toJsonValue(bodyOf(bytes, apiKey, version, packet.isRequest)) }
  }

  #storeMessage(id: number, kept: StoredMessage): void {
    this.#messages.set(id, kept)
    if (this.#messages.size > MAX_STORED_MESSAGES) this.#messages.delete(id - MAX_STORED_MESSAGES)
  }

  #onPacketEnded(packet: Packet, outcome: 'arrived' | 'lost'): void {
    for (const id of this.#byPacket.get(packet) ?? []) {
      if (this.#unreported === undefined) this.#watch.ended(id, outcome)
      else this.#unreported.delete(id)
    }
    this.#byPacket.delete(packet)
  }

  #frames(packet: Packet): Buffer[] {
    const way = `${packet.connection} ${packet.isRequest}`
    const before = this.#partialFrames.get(way)
    let bytes = before === undefined ? packet.bytes : Buffer.concat([before, packet.bytes])
    const frames: Buffer[] = []
    while (bytes.length >= 4 && bytes.length >= 4 + bytes.readInt32BE(0)) {
      const end = 4 + bytes.readInt32BE(0)
      frames.push(bytes.subarray(4, end))
      bytes = bytes.subarray(end)
    }
    if (bytes.length > 0) this.#partialFrames.set(way, bytes)
    else this.#partialFrames.delete(way)
    return frames
  }

  #request(packet: Packet, frame: Buffer): Head {
    const head = { apiKey: 0, apiVersion: 0, correlationId: 0, clientId: null }
    readRequestHeaderInto(head, new Reader(frame))
    const { apiKey, apiVersion: version, correlationId } = head
    this.#pendingRequests.set(`${packet.connection} ${correlationId}`, { apiKey, version })
    return { apiKey, version }
  }

  #respond(packet: Packet, frame: Buffer): Head | undefined {
    const key = `${packet.connection} ${frame.readInt32BE(0)}`
    const request = this.#pendingRequests.get(key)
    this.#pendingRequests.delete(key)
    return request
  }

  #describe(
    { id, sentAt }: Pick<Message, 'id' | 'sentAt'>,
    packet: Packet,
    frame: Buffer,
    { apiKey, version }: Head,
  ): Message {
    const { from, to, isRequest, due } = packet
    const body = bodyOf(frame, apiKey, version, isRequest)
    const { text, isRoutine } = summaryOf(apiKey, isRequest, body)
    const code = firstError(body)
    const isQuorum = this.#watch.isQuorum(packet.port)
    return {
      id,
      from,
      to,
      isQuorum,
      api: apiByKey(apiKey)!.name,
      isRequest,
      sentAt,
      due: due === Infinity ? null : due,
      text,
      records: isQuorum ? [] : valuesOf(body),
      isRoutine,
      // MEMBER_ID_REQUIRED is a normal part of joining a group, so it is not shown as an error.
      error: code === errors.NONE || code === errors.MEMBER_ID_REQUIRED ? null : errorName(code),
    }
  }
}

interface Head {
  readonly apiKey: number
  readonly version: number
}

function bodyOf(frame: Buffer, apiKey: number, version: number, isRequest: boolean): unknown {
  const api = apiByKey(apiKey)!
  const source = new Reader(frame)
  if (isRequest) {
    readRequestHeaderInto({ apiKey: 0, apiVersion: 0, correlationId: 0, clientId: null }, source)
    return reader(api.request, version)(source)
  }
  readResponseHeader(source, responseHeaderVersion(apiKey, version))
  return reader(api.response, version)(source)
}

/** Returns the first error code other than NONE, at any depth of the message. */
function firstError(body: unknown): number {
  if (typeof body !== 'object' || body === null || ArrayBuffer.isView(body)) return errors.NONE
  for (const [name, value] of Object.entries(body)) {
    const isCode = /errorCode$/i.test(name) && typeof value === 'number'
    const found = isCode ? value : firstError(value)
    if (found !== errors.NONE) return found
  }
  return errors.NONE
}

const MAX_VALUES = 8

function valuesOf(body: unknown): string[] {
  if (typeof body !== 'object' || body === null || ArrayBuffer.isView(body)) return []
  const found: string[] = []
  for (const [name, value] of Object.entries(body)) {
    if (found.length >= MAX_VALUES) break
    if (name === 'records' && ArrayBuffer.isView(value)) {
      const records = recordsIn(value as Uint8Array)
      // The values in Kafka's internal topics are not text, so they are filtered out.
      const texts = records.map(({ value }) => (value === null ? 'tombstone' : textIn(value)))
      pushAll(
        found,
        texts.filter((text) => text !== undefined),
      )
    } else pushAll(found, valuesOf(value))
  }
  return found.slice(0, MAX_VALUES)
}

function textOf(bytes: Uint8Array | null): string | null {
  return bytes === null ? null : displayText(bytes)
}

/** Converts a message to JSON-compatible values, with bytes as text and records decoded. */
function toJsonValue(value: unknown, name = ''): unknown {
  if (ArrayBuffer.isView(value)) {
    const bytes = value as Uint8Array
    if (name !== 'records') return displayText(bytes)
    return recordsIn(bytes).map((record) => ({
      offset: record.offset,
      key: textOf(record.key),
      value: textOf(record.value),
    }))
  }
  if (typeof value === 'bigint') return String(value)
  if (Array.isArray(value)) return value.map((one) => toJsonValue(one))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, toJsonValue(one, key)]))
}
