// The context that each proxy route receives, and the Kafka lookups shared by API v2 and v3.
import { errors } from '../../../protocol/errors.ts'
import type { Client, TopicMetadata } from '../../client/client.ts'
import { EARLIEST, LATEST, listOffsets } from '../../client/readers/consume.ts'
import { KafkaError } from '../../client/errors.ts'
import { RestError, type RestRequest, type ServedResponse } from '../../net/rest/exchange.ts'
import type { Instances } from './instances.ts'
import type { ParsingMemory } from './parsing-memory.ts'
import type { Session } from './sessions.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

export const V2_TYPE = 'application/vnd.kafka.v2+json'
/** The size limit of a request body, and of one record in a streaming request. */
export const MAX_BODY_BYTES = 8 * 1024 * 1024
export const NO_CONTENT: ServedResponse = { status: 204, body: '' }

export interface Call {
  readonly request: RestRequest<unknown>
  readonly session: Session
  /** A Kafka client with the caller's permissions. */
  readonly client: Client
  readonly instances: Instances
  /** The proxy reserves memory for `request.body`, and a streaming route for its own records. */
  readonly parsing: ParsingMemory
  /** The proxy's URL as the caller knows it. */
  readonly base: string
}

/**
 * A route handler. `values` are the path parameters. It rejects with RestError or a Kafka client
 * error.
 */
export type Route<Context = Call> = (
  call: Context,
  ...values: string[]
) => ServedResponse | Promise<ServedResponse>

export type Routes<Context = Call> = Readonly<Record<string, Route<Context>>>

export type PartitionMetadata = TopicMetadata['partitions'][number]

/**
 * Returns a topic's current metadata with sorted partitions, or undefined if the topic does not
 * exist.
 */
export async function findTopic(client: Client, name: string): Promise<TopicMetadata | undefined> {
  if (!isTopicName(name)) return undefined
  const topic = (await fetchMetadata(client, [name])).topics[0]
  if (topic === undefined || topic.errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) return undefined
  if (topic.errorCode !== errors.NONE) throw new KafkaError(topic.errorCode, `topic ${name}`)
  const partitions = topic.partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex)
  return { ...topic, partitions }
}

export function isTopicName(name: string): boolean {
  return /^[\w.-]{1,249}$/.test(name) && name !== '.' && name !== '..'
}

/** Like `findTopic`, but rejects with the error code `code` if the topic does not exist. */
export async function requireTopic(
  client: Client,
  name: string,
  code: number,
): Promise<TopicMetadata> {
  return (await findTopic(client, name)) ?? reject(code, `The topic ${name} does not exist.`)
}

export function requirePartition(
  topic: TopicMetadata,
  id: string,
  code: number,
): PartitionMetadata {
  const found = topic.partitions.find(({ partitionIndex }) => `${partitionIndex}` === id)
  return found ?? reject(code, `The topic ${topic.name} has no partition ${id}.`)
}

/** Returns the start offset and end offset of a partition. */
export async function offsetRange(
  client: Client,
  topic: string,
  partition: number,
): Promise<[number, number]> {
  const send = async (place: number): Promise<number> =>
    (await listOffsets(client, topic, [partition], place)).get(partition)!
  return [await send(EARLIEST), await send(LATEST)]
}

export function reject(code: number, message: string): never {
  throw new RestError(code, message)
}

/** Returns a comparator that orders by UTF-16 code units, regardless of the locale. */
export function byText<Item>(textOf: (item: Item) => string): (a: Item, b: Item) => number {
  return (a, b) => Number(textOf(a) > textOf(b)) - Number(textOf(a) < textOf(b))
}
