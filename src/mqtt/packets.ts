// MQTT packets to and from bytes, by the optional package mqtt-packet. Cuts packets out of what
// arrives before they are parsed, so that one is refused by its length before its bytes stand in
// memory.
import { createRequire } from 'node:module'
import type { Packet } from 'mqtt-packet'

export type { IConnectPacket, IPublishPacket, ISubscribePacket, Packet } from 'mqtt-packet'

export interface PacketFormat {
  /** The packet in these bytes, of which its payload is a view. Throws MalformedPacket. */
  readonly parse: (bytes: Buffer) => Packet
  readonly generate: (packet: Packet) => Buffer
}

/** The peer does not speak MQTT 3.1.1, or not within the limits: its connection is closed. */
export class MalformedPacket extends Error {
  override readonly name = 'MalformedPacket'
  /** What the peer is told before. */
  readonly answer: Buffer | null

  constructor(message: string, answer: Buffer | null = null) {
    super(message)
    this.answer = answer
  }
}

/** A package that only the bridge needs is not installed. */
export class MissingPackage extends Error {
  override readonly name = 'MissingPackage'
}

/** Loads mqtt-packet. Throws MissingPackage. */
export function loadPacketFormat(): PacketFormat {
  try {
    const load = createRequire(import.meta.url)
    return packetFormat(load('mqtt-packet') as typeof import('mqtt-packet'))
  } catch (error) {
    if ((error as { code?: unknown }).code !== 'MODULE_NOT_FOUND') throw error
    throw new MissingPackage(
      'MQTT needs the package mqtt-packet, which is not installed: run npm install mqtt-packet@9.',
      { cause: error },
    )
  }
}

function packetFormat({ parser, generate }: typeof import('mqtt-packet')): PacketFormat {
  const make = () => {
    const last: { packet: Packet | null; error: Error | null } = { packet: null, error: null }
    const made = parser({ protocolVersion: 4 })
    made.on('packet', (packet) => (last.packet = packet))
    made.on('error', (error: Error) => (last.error = error))
    return (bytes: Buffer): Packet => {
      last.packet = last.error = null
      made.parse(bytes)
      if (last.error !== null) throw new MalformedPacket((last.error as Error).message)
      if (last.packet === null) throw new MalformedPacket('a packet is incomplete')
      return last.packet
    }
  }
  // A parser goes over to the version of the last CONNECT that it has seen: others have their own.
  const [connect, other] = [make(), make()]
  const parse = (bytes: Buffer): Packet => {
    if (bytes[0]! >>> 4 !== 1) return other(bytes)
    refuseLevel(bytes)
    return connect(bytes)
  }
  return { generate, parse }
}

const NAME = Buffer.from([0, 4, ...Buffer.from('MQTT')])
/** CONNACK: unacceptable protocol level. */
const UNKNOWN_LEVEL = Buffer.of(0x20, 2, 0, 1)

/** A CONNECT of a later MQTT is answered before the connection is closed [MQTT-3.1.2-2]. */
function refuseLevel(bytes: Buffer): void {
  const name = bytes.indexOf(NAME)
  const level = bytes[name + NAME.length]
  if (name < 2 || name > 5 || level === undefined || level <= 5 || level >= 0x80) return
  throw new MalformedPacket(`protocol level ${level} is not served`, UNKNOWN_LEVEL)
}

const MAX_MESSAGE_ID = 65_535

/** The next packet identifier behind `last` that is not in use. */
export function unusedId(last: number, used: ReadonlyMap<number, unknown>): number {
  let id = last
  do id = (id % MAX_MESSAGE_ID) + 1
  while (used.has(id))
  return id
}

/** Cuts a stream of bytes into packets. */
export class PacketCutter {
  readonly #maxBytes: number
  /** While it is set, whole packets are kept too: the next offer takes them. */
  isHolding = false
  /** The beginning of a packet whose end has not come yet. */
  #rest: Buffer | null = null
  #length = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Calls `take` for each whole packet, whose bytes are borrowed, until it returns false. Throws
   * MalformedPacket. */
  offer(chunk: Buffer, take: (packet: Buffer) => boolean): void {
    const bytes = this.#rest === null ? chunk : this.#append(chunk)
    let at = 0
    while (!this.isHolding) {
      const size = packetSize(bytes, at)
      if (size > this.#maxBytes) {
        const what = `a packet of ${size} bytes is over the limit of ${this.#maxBytes}`
        throw new MalformedPacket(what)
      }
      if (size === 0 || at + size > bytes.length) break
      const packet = bytes.subarray(at, at + size)
      at += size
      if (!take(packet)) {
        this.drop()
        return
      }
    }
    this.#keep(bytes, at)
  }

  drop(): void {
    this.#rest = null
    this.#length = 0
  }

  #append(chunk: Buffer): Buffer {
    const length = this.#length + chunk.length
    let rest = this.#rest!
    if (length > rest.length) {
      // Doubled, so that a packet that comes byte by byte is not copied for each of them.
      const larger = Buffer.allocUnsafeSlow(Math.max(length, rest.length * 2))
      rest.copy(larger, 0, 0, this.#length)
      this.#rest = rest = larger
    }
    chunk.copy(rest, this.#length)
    this.#length = length
    return rest.subarray(0, length)
  }

  #keep(bytes: Buffer, from: number): void {
    const length = bytes.length - from
    if (length === 0) this.drop()
    else if (this.#rest === null || from > 0) {
      this.#rest = Buffer.allocUnsafeSlow(Math.max(length, 64))
      bytes.copy(this.#rest, 0, from)
      this.#length = length
    }
  }
}

/** Bytes of the packet at `at`, its fixed header included; 0 when that is not whole yet. */
function packetSize(bytes: Buffer, at: number): number {
  let length = 0
  for (let index = 1; index <= 4; index++) {
    const byte = bytes[at + index]
    if (byte === undefined || at + index >= bytes.length) return 0
    length += (byte & 0x7f) * 128 ** (index - 1)
    if (byte < 0x80) return 1 + index + length
  }
  throw new MalformedPacket('the length of a packet has more than four bytes')
}
