// A hook that watches requests without changing them. FindingDetectors implements it to detect
// application bugs. Without an observer, the cost is a few null checks per request.
import type { Clock } from '../../../../base/clock.ts'
import type { Api } from '../../../../protocol/schema/message.ts'
import type { RecordParts } from '../../../../protocol/wire/part.ts'
import type { LogSlice } from '../../../../storage/log/log-slice.ts'
import type { ConfigLayers } from '../../../config/layers.ts'
import type { BrokerConfig } from '../../../config/load.ts'
import type { Connection } from '../../../net/connection.ts'
import type { Finding } from '../../../telemetry/finding.ts'
import type { FlowReport, RecordPlace, RecordWayReport } from '../../../telemetry/flow.ts'
import type { MetadataImage } from '../../controller/image.ts'
import type { SentBatch } from '../../share/log-batches.ts'
import type { Node } from './node.ts'
import type { BrokerFaults, Diagnosis, Problem, Subscription } from '../../../telemetry/problem.ts'
import type { Telemetry } from '../../../telemetry/telemetry.ts'

/** The sender and the receiver of a request. */
export interface Exchange {
  readonly node: {
    readonly id: number
    readonly config: Pick<BrokerConfig, 'get'>
    readonly metadata: { image(): MetadataImage }
    readonly observer?: RequestObserver | undefined
    readonly leniencies?: LeniencyObserver | undefined
    readonly telemetry?: Telemetry | undefined
    readonly unexpected: (error: unknown) => void
  }
  readonly clientId: string | null
  readonly connection: Connection
}

export interface AppendedBatch {
  readonly topic: string
  readonly partition: number
  readonly baseOffset: number
  /**
   * The batch from the request. The append may have updated header fields, such as the base offset,
   * in place. The bytes are valid only during the call.
   */
  readonly bytes: Uint8Array
  /** True for an lz4 frame with linked blocks, which Apache Kafka rejects. */
  readonly hasLinkedBlocks?: boolean | undefined
  /** True if the log was empty before this batch. */
  readonly isFirst?: boolean
}

/** The `records` of a partition in a Fetch response, unless an interceptor has replaced them. */
export interface ServedRecords extends RecordParts {
  readonly slice: LogSlice
  readonly fetchOffset: number
}

/** The same for a ShareFetch response. */
export interface SharedRecords extends RecordParts {
  readonly batches: readonly SentBatch[]
}

export interface RequestObserver {
  /**
   * Called before an interceptor or the handler sees the request. Returns whether `responded`
   * should be called for it.
   */
  arrived(exchange: Exchange, api: Api, request: unknown): boolean
  /**
   * Called with the response that the client gets, after an interceptor has changed it. The byte
   * fields of `request` are no longer valid, and it is undefined for Produce and Fetch.
   */
  responded(exchange: Exchange, api: Api, request: unknown, response: unknown): void
  /** Called for each batch that a Produce request has appended. */
  appended(exchange: Exchange, batch: AppendedBatch): void
  /** Called before a connection is closed for a version that Apache Kafka 4.0 removed. */
  sentRemovedVersion(exchange: Exchange, api: Api, version: number): void
  /** Returns the current findings, oldest first. */
  findings(): readonly Finding[]
  /** Returns the group for which a connection fetches a partition, if that is certain. */
  groupOf?(connection: Connection, topic: string, partition: number): string | undefined
  subscriptions?(): readonly Subscription[]
  /** Returns the findings and client errors as problems. `problems` takes precedence. */
  recordedProblems?(node: Exchange['node'], faults: BrokerFaults): Promise<Problem[]>
  /** The reports of an observer that tracks who writes and reads each partition. */
  flow?(node: Node): Promise<FlowReport>
  problems?(node: Node): Promise<Diagnosis>
  recordWay?(node: Node, place: RecordPlace): Promise<RecordWayReport>
}

export interface JoinFields {
  readonly groupId: string
  readonly sessionTimeoutMs: number
  readonly protocols: readonly { readonly name: string; readonly metadata: Uint8Array }[]
}

/** Sees the requests that may work only because of Samsa's shortcuts. */
export interface LeniencyObserver {
  joins(exchange: Exchange, request: JoinFields): void
  appended(exchange: Exchange, batch: AppendedBatch): void
  /** Called when a Metadata request of this version has created a topic, and waited for it. */
  created(exchange: Exchange, topic: string, version: number): void
  /** Called when a Fetch returns records before it has either `minBytes` or waited `maxWaitMs`. */
  fetchedEarly(exchange: Exchange, topic: string, minBytes: number, maxWaitMs: number): void
}

export interface WatchedBroker {
  readonly clock: Clock
  readonly config: BrokerConfig
  readonly layers: () => ConfigLayers
}

export type LeniencyWatch = (broker: WatchedBroker) => LeniencyObserver
