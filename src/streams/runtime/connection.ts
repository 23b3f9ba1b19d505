// kafkajs as the worker needs it: records as bytes, each request tried until the broker has it, and
// batches that wait for their turn without losing the membership.
import type { Consumer, EachBatchPayload, IHeaders, Kafka, KafkaConfig, Producer } from 'kafkajs'
import { errors } from '../../../protocol/errors.ts'
import { KafkaError } from '../../client/index.ts'
import type { Headers } from '../record.ts'
import type { KafkaJs } from './kafkajs.ts'
import type { PartitionRecords } from './placement.ts'
import type { Sockets } from './sockets.ts'
import type { Received, TopicPartitionOffset } from './worker.ts'

export interface ConnectionOptions {
  readonly kafkaJs: KafkaJs
  readonly sockets: Sockets
  readonly clientId: string
  /** How it logs in. */
  readonly login?: Pick<KafkaConfig, 'ssl' | 'sasl'>
}

export function connect({ kafkaJs, sockets, clientId, login }: ConnectionOptions): Kafka {
  return new kafkaJs.Kafka({
    ...login,
    clientId,
    brokers: () => [sockets.nextServer()],
    socketFactory: (wanted) => sockets.connect(wanted),
    logLevel: kafkaJs.logLevel.NOTHING,
    retry: sockets.retry(),
  })
}

/** Each record names its partition (`Placement`). */
export function createProducer(kafka: Kafka, transactionalId?: string): Producer {
  return kafka.producer({
    ...(transactionalId !== undefined && { transactionalId, idempotent: true }),
    createPartitioner:
      () =>
      ({ topic, partitionMetadata, message: { partition } }) => {
        if (partitionMetadata.some(({ partitionId }) => partitionId === partition))
          return partition!
        // kafkajs drops records for a partition that it has not heard of, and reports success.
        // This error makes it ask for metadata and try again.
        const error = new Error(`${topic} has no partition ${partition}`)
        throw Object.assign(error, { name: 'KafkaJSMetadataNotLoaded', retriable: true })
      },
  })
}

/**
 * Resolves with the offset behind the last record. One partition a call: kafkajs repeats a call
 * only for brokers that have not answered, so it drops the records of a partition whose leadership
 * has moved to a broker that has, and reports success.
 */
export async function sendTo(
  producer: Pick<Producer, 'send'>,
  { topic, partition, records }: PartitionRecords,
): Promise<TopicPartitionOffset> {
  const messages = records.map(({ key, value, timestamp, headers }) => ({
    partition,
    key: asBuffer(key),
    value: asBuffer(value),
    timestamp: String(timestamp),
    headers: headersOf(headers),
  }))
  const [answer] = await producer.send({ acks: -1, topic, messages })
  if (answer?.baseOffset === undefined) {
    throw new KafkaError(errors.LEADER_NOT_AVAILABLE, `produce to ${topic}-${partition}`)
  }
  return { topic, partition, offset: Number(answer.baseOffset) + records.length }
}

export function receivedFrom({ batch }: EachBatchPayload): Received {
  const { topic, partition } = batch
  return {
    topic,
    partition,
    records: batch.messages.map((message) => ({
      topic,
      partition,
      offset: Number(message.offset),
      timestamp: Number(message.timestamp),
      key: message.key,
      value: message.value,
      headers: fromHeaders(message.headers),
    })),
    from: Number((batch as { fetchedOffset?: string }).fetchedOffset ?? batch.firstOffset() ?? 0),
    next: Number(batch.lastOffset()) + 1,
    end: Number(batch.highWatermark),
  }
}

export async function commitAll(
  consumer: Consumer,
  offsets: readonly TopicPartitionOffset[],
): Promise<void> {
  const texts = offsets.map((each) => ({ ...each, offset: String(each.offset) }))
  await consumer.commitOffsets(texts)
}

/** Whether the assignment that the member has is still that of the group. A coordinator that does
 * not answer confirms nothing. */
export async function isSettledMember(consumer: Consumer, memberId: string): Promise<boolean> {
  const group = await consumer.describeGroup().catch(() => undefined)
  return group?.state === 'Stable' && group.members.some((each) => each.memberId === memberId)
}

/** kafkajs cannot send a header without a value: it gets an empty one. */
function headersOf(headers: Headers): IHeaders {
  // Without a prototype, so that `constructor` and `__proto__` are names like all others.
  const all = Object.create(null) as IHeaders
  for (const { key, value } of headers) {
    const known = all[key]
    const bytes = asBuffer(value) ?? Buffer.alloc(0)
    if (known === undefined) all[key] = bytes
    else all[key] = [...(Array.isArray(known) ? known : [known]), bytes]
  }
  return all
}

/** kafkajs collects headers in a plain object. For a name such as `constructor` it takes the
 * inherited property for a first value, which is dropped here. */
function fromHeaders(headers: IHeaders | undefined): Headers {
  return Object.entries<unknown>(headers ?? {}).flatMap(([key, values]) =>
    [values]
      .flat()
      .filter((value) => value === null || ArrayBuffer.isView(value))
      .map((value) => ({ key, value: value === null ? null : Buffer.from(value as Uint8Array) })),
  )
}

function asBuffer(bytes: Uint8Array | null): Buffer | null {
  return bytes === null ? null : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
