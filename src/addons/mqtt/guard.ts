// Who may use the MQTT port, and how much. The port asks, and knows nothing of certificates, users,
// rights and quotas.
import type { GateOptions } from '../../net/gate.ts'
import type { Principal } from '../../net/session.ts'
import type { TlsListening } from '../../net/tls-server.ts'

/** What a device says of itself when it connects. */
export interface DeviceLogin {
  readonly username: string | undefined
  readonly password: string | undefined
  /** In DER. */
  readonly peerCertificate: Uint8Array | undefined
}

/** What somebody may do with Kafka topics. Each call goes by the rights of that moment. */
export interface TopicRights {
  mayWrite(topic: string): boolean
  mayRead(topic: string): boolean
  /** The numbers under $SYS. Without it they may be read. */
  maySeeStatistics?(): boolean
  /** A topic that is not there, by writing to it. */
  readonly mayCreate: (topic: string) => boolean
}

/** The quotas of one device. Each method counts something and returns the milliseconds for which
 * the device has to wait then. */
export interface Meter {
  produced(bytes: number): number
  fetched(bytes: number): number
  /** `elapsedMs` tells how long one of its packets has taken. */
  served(elapsedMs: () => number): number
  created(partitions: number): number
}

export interface Guard {
  /** undefined: devices connect without TLS. */
  readonly tls: TlsListening | undefined
  /** undefined: it is refused. */
  identify(login: DeviceLogin): Principal | undefined
  /** Whether a user with this name can log in. Absent where certificates make the names. */
  readonly knows?: (name: string) => boolean
  /** `host` is the address of the device. */
  rightsOf(principal: Principal, host: string): TopicRights
  /** The last word on a topic that is about to be created for a device, which may be another
   * node's. Rejects with KafkaError. Without it `TopicRights.mayCreate` has the last word. */
  creatorOf?(
    principal: Principal,
    host: string,
    clientId: string,
  ): (topic: string) => Promise<boolean>
  /** How long a login lasts; without it as long as its connection. */
  readonly loginMs?: number
  /** Without it there are no quotas. */
  meterOf?(principal: Principal, clientId: string): Meter
  /** How many partitions a message to this topic would create: 0 where it is there. */
  partitionsToCreate?(topic: string): number
  /** The limits of connections that the port shares with a broker. */
  gate?(): GateOptions
}

/** Where nobody asks for rights. */
export const ALL_RIGHTS: TopicRights = {
  mayWrite: () => true,
  mayRead: () => true,
  mayCreate: () => true,
}
