// The identity of the client on one connection. Only the client ID, the software name and the host
// relate a client's connections to each other, and unrelated clients often share all three.
import { softwareOf } from '../../telemetry/telemetry.ts'
import type { Exchange } from '../handlers/observer.ts'

/** Longer client IDs and software names are shortened, and longer group IDs are not tracked. */
export const MAX_NAME_LENGTH = 255

/** The client IDs that libraries and tools use if the application sets none. */
const DEFAULT_IDS = new RegExp(
  '^(|rdkafka|kafkajs|sarama|kgo|samsa|samsa-cli|ruby-kafka|console-(producer|consumer)|' +
    String.raw`(producer|consumer|consumer-null)-\d+|(kafka-python|aiokafka)-(producer-)?[\d.]+)$`,
)
/** Samsa's commands, MQTT port and REST proxy are not listed, because they act for the user. */
const OWN_IDS = /^samsa-(console|registry|testing|seed|mirror|cluster)$/
/** The suffixes that Kafka Streams adds to the ID of an instance. */
const STREAMS_SUFFIX = /-(StreamThread-\d+|StateUpdater-\d+|global)-[\w-]*(consumer|producer)$/

export interface Identity {
  readonly clientId: string
  readonly software: string | null
  readonly host: string
}

/** A Link does not refer to its connection, so that it keeps no buffers alive. */
export class Link implements Identity {
  readonly clientId: string
  readonly software: string | null
  readonly host: string
  readonly isOwn: boolean
  readonly openedAt: number
  closedAt = Infinity

  constructor({ clientId, connection }: Exchange, now: number) {
    this.openedAt = now
    this.clientId = shortened(clientId ?? '')
    const { software } = softwareOf(connection)
    this.software = software && shortened(software)
    this.host = hostName(connection.socket.remote.host)
    this.isOwn = OWN_IDS.test(this.clientId)
  }

  get isOpen(): boolean {
    return this.closedAt === Infinity
  }
}

/** Some libraries name their software only on their first connection. */
export function mayBeSameClient(one: Identity, other: Identity): boolean {
  if (one.clientId !== other.clientId || one.host !== other.host) return false
  return one.software === other.software || one.software === null || other.software === null
}

export function isDefaultId(clientId: string): boolean {
  return DEFAULT_IDS.test(clientId)
}

/** Returns the part of a client ID that an application's clients share, unless it is a default. */
export function applicationOf(clientId: string): string | undefined {
  return isDefaultId(clientId) ? undefined : clientId.replace(STREAMS_SUFFIX, '')
}

/** One client may connect to localhost over both IPv4 and IPv6. */
function hostName(address: string): string {
  return /^(::1$|(::ffff:)?127\.)/.test(address) ? 'localhost' : address
}

/** Copies the characters, because a slice would keep the long string alive. */
function shortened(text: string): string {
  if (text.length <= MAX_NAME_LENGTH) return text
  return [...text.slice(0, MAX_NAME_LENGTH).split(''), '…'].join('')
}
