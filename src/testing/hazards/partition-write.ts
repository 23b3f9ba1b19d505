// The batch for one partition in a Produce request, as hazards see it before the broker handles it.
import { errors } from '../../../protocol/errors.ts'
import {
  BatchView,
  checkBatch,
  type Codecs,
  type DecodedRecord,
  decodeRecords,
} from '../../../protocol/records/index.ts'
import type { FixtureControls } from '../../broker/lifecycle/fixture-hooks.ts'
import type { ArrivedRequest } from '../../broker/handlers/dispatch/interceptor.ts'
import type { Partition } from '../../broker/partition/partition.ts'
import { MAX_DECOMPRESSED_BYTES } from './partition-read.ts'

export interface WriteSource {
  readonly arrived: ArrivedRequest<'Produce'>
  readonly broker: FixtureControls
  /** The partition, which this broker leads. */
  readonly target: Partition
  /** Whether the fixture sent the request. */
  readonly isInside: boolean
  readonly acks: number
  /** The batch. The bytes are valid only while the request is being intercepted. */
  readonly bytes: Uint8Array
}

/** The newest Produce version, which allows every compression codec. */
const PRODUCE_VERSION = 13

export class PartitionWrite {
  readonly topic: string
  readonly partition: number
  readonly clientId: string
  readonly isInside: boolean
  readonly source: WriteSource
  /** Whether the connection closes in place of the response. */
  losesResponse = false
  /** The error code with which a hazard rejects the batch. */
  rejection: number | undefined
  /** The indexes of the records that are copies which --may-repeat allows. */
  readonly allowedCopies = new Set<number>()
  readonly #codecs: Codecs
  readonly #listeners: ((baseOffset: number) => void)[] = []

  constructor(source: WriteSource, codecs: Codecs) {
    this.topic = source.target.topic
    this.partition = source.target.index
    this.clientId = source.arrived.clientId ?? ''
    this.isInside = source.isInside
    this.source = source
    this.#codecs = codecs
  }

  /** Returns the batch, or undefined if it is corrupt. */
  batch(): BatchView | undefined {
    const { bytes } = this.source
    return checkBatch(bytes, 0, bytes.length) === undefined ? new BatchView(bytes) : undefined
  }

  /** Returns a text that is equal for the retries of an idempotent producer's batch. */
  sequenceId(): string | undefined {
    const batch = this.batch()
    if (batch?.hasProducerId !== true) return undefined
    const { producerId, producerEpoch, baseSequence } = batch
    return [this.topic, this.partition, producerId, producerEpoch, baseSequence].join(':')
  }

  /** Returns the records, or an empty list if the batch is corrupt. */
  records(): readonly DecodedRecord[] {
    const records = decodeRecords(this.source.bytes, this.#codecs, MAX_DECOMPRESSED_BYTES)
    return Array.isArray(records) ? records : []
  }

  /** Registers a callback that runs before a successful response is sent. */
  onAcknowledged(listener: (baseOffset: number) => void): void {
    this.#listeners.push(listener)
  }

  acknowledge(baseOffset: number): void {
    for (const listener of this.#listeners) listener(baseOffset)
  }

  /** Returns whether the broker is about to append this batch, which must not be transactional. */
  willBeAppended(): boolean {
    if (this.rejection !== undefined) return false
    const { topic, partition: index } = this
    const { arrived, broker, acks, bytes } = this.source
    const { version, connection, clientId } = arrived
    return broker.wouldAppend({ topic, index, bytes, acks, version, connection, clientId })
  }

  /** Appends another batch to the partition now. It is replicated like any other. */
  append(bytes: Uint8Array): void {
    const { broker, target } = this.source
    const { errorCode } = target.append({ bytes, version: PRODUCE_VERSION, origin: 'coordinator' })
    if (errorCode === errors.NONE) broker.scheduler.dirty(target)
  }
}
