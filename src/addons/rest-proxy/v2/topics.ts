// The API v2 routes for brokers, topics, partitions and producing records.
import type { ProducerRecord } from '../../../client/producer/producer.ts'
import { json, RestError, type ServedResponse } from '../../../net/rest/exchange.ts'
import type { Call, PartitionMetadata, Routes } from '../call.ts'
import { requirePartition, requireTopic, offsetRange, reject } from '../call.ts'
import { configsOf } from '../configs.ts'
import { Fields } from '../fields.ts'
import { hasSchema, plainBytes } from '../payloads.ts'
import { KAFKA_FAILED, NOT_AUTHORIZED, KAFKA_RETRIABLE } from '../errors.ts'
import type { Sent } from '../sender.ts'
import { formatsIn, mediaTypeOf, V2_FORMATS, type V2Format } from './media-types.ts'
import { fetchMetadata } from '../../../client/admin/retries.ts'

const RECORDS_PER_TICK = 500
const NO_TOPIC = 40401
const NO_PARTITION = 40402

export const TOPIC_ROUTES: Routes = {
  'GET /': () => json({}),
  'POST /': () => json({}),
  'GET /brokers': async ({ client }) => {
    const { brokers } = await fetchMetadata(client, [])
    return json({ brokers: brokers.map(({ nodeId }) => nodeId).toSorted((a, b) => a - b) })
  },
  'GET /topics': async ({ client }) => {
    const { topics } = await fetchMetadata(client, null)
    return json(topics.flatMap(({ name, isInternal }) => (isInternal ? [] : [name!])).toSorted())
  },
  'GET /topics/{topic}': async ({ client }, name) => {
    const { partitions } = await requireTopic(client, name, NO_TOPIC)
    const [configs] = await configsOf(client, [{ kind: 'topic', name }])
    return json({
      name,
      configs: Object.fromEntries(configs!.map((config) => [config.name, config.value])),
      partitions: partitions.map(partitionJson),
    })
  },
  'GET /topics/{topic}/partitions': async ({ client }, name) =>
    json((await requireTopic(client, name, NO_TOPIC)).partitions.map(partitionJson)),
  'GET /topics/{topic}/partitions/{id}': async ({ client }, name, id) =>
    json(
      partitionJson(requirePartition(await requireTopic(client, name, NO_TOPIC), id, NO_PARTITION)),
    ),
  'GET /topics/{topic}/partitions/{id}/offsets': async ({ client }, name, id) => {
    requirePartition(await requireTopic(client, name, NO_TOPIC), id, NO_PARTITION)
    const [first, end] = await offsetRange(client, name, Number(id))
    return json({ beginning_offset: first, end_offset: end })
  },
  'POST /topics/{topic}': (call, name) => produce(call, name),
  'POST /topics/{topic}/partitions/{id}': (call, name, id) => produce(call, name, id),
}

function partitionJson({
  partitionIndex,
  leaderId,
  replicaNodes,
  isrNodes,
}: PartitionMetadata): object {
  const replicas = replicaNodes.map((broker) => {
    return { broker, leader: broker === leaderId, in_sync: isrNodes.includes(broker) }
  })
  return { partition: partitionIndex, leader: leaderId, replicas }
}

/** Produces the records of a request. If any record cannot be encoded, none is written. */
async function produce(call: Call, topic: string, id?: string): Promise<ServedResponse> {
  const { request, session, client } = call
  const format = formatOf(request.headers['content-type'])
  const body = Fields.of(request.body)
  body.only('records', 'key_schema', 'key_schema_id', 'value_schema', 'value_schema_id')
  const given = body.requireObjects('records')
  if (given.length === 0) reject(422, 'The records array must not be empty.')
  await session.sender.prepare(topic, NO_TOPIC)
  if (id !== undefined && !/^\d{1,9}$/.test(id))
    reject(NO_PARTITION, `Invalid partition '${id}': expected a partition number.`)
  if (id !== undefined && Number(id) >= (await client.topic(topic, true)).partitions.length) {
    requirePartition(await requireTopic(client, topic, NO_TOPIC), id, NO_PARTITION)
  }
  const keys = await encoderOf(call, body, { topic, format, of: 'key' })
  const values = await encoderOf(call, body, { topic, format, of: 'value' })
  const timestamp = client.clock.now()
  const records: ProducerRecord[] = []
  for (const record of given) {
    record.only('key', 'value', 'partition')
    const partition = record.integer('partition') ?? (id === undefined ? null : Number(id))
    const content = { key: keys.bytes(record, 'key'), value: values.bytes(record, 'value') }
    const count = records.push({ ...content, partition, timestamp })
    if (count % RECORDS_PER_TICK === 0) await client.yieldToEventLoop()
  }
  const offsets = (await session.sender.send(topic, records)).map(offsetOf)
  const isForbidden = offsets.some(({ error_code: code }) => code === NOT_AUTHORIZED)
  return {
    status: isForbidden ? 403 : 200,
    ...json({ offsets, key_schema_id: keys.id, value_schema_id: values.id }),
  }
}

function formatOf(type: string | undefined): V2Format {
  if (type === undefined) return 'BINARY'
  const types = V2_FORMATS.map(mediaTypeOf).join(', ')
  return formatsIn(type)[0] ?? reject(415, `Content-Type must be one of ${types}.`)
}

interface Encoder {
  /** The schema ID, or null if no schema is used. */
  readonly id: number | null
  bytes(record: Fields, name: string): Buffer | null
}

async function encoderOf(
  { session }: Call,
  body: Fields,
  { topic, format, of }: { topic: string; format: V2Format; of: 'key' | 'value' },
): Promise<Encoder> {
  if (!hasSchema(format)) {
    return { id: null, bytes: (record, name) => plainBytes(format, record, name) }
  }
  const id = body.integer(`${of}_schema_id`)
  const text = body.longText(`${of}_schema`)
  if (id === undefined && text === undefined) {
    const why = `The request has no schema for the record ${of}s. Add ${of}_schema or ${of}_schema_id.`
    const code = of === 'key' ? 42201 : 42202
    return { id: null, bytes: (record, name) => (record.has(name) ? reject(code, why) : null) }
  }
  // Unlike Confluent's proxy, this one accepts a schema together with an ID, and uses the ID.
  const selector = id === undefined ? { given: { format, text: text! } } : { id }
  const chosen = await session.schemas.choose({ topic, of, ...selector })
  if (chosen.format === format) return chosen
  return reject(
    42205,
    `The schema with ID ${chosen.id} has the format ${chosen.format}, but the request uses ` +
      `${format}.`,
  )
}

interface Offset {
  readonly partition: number | null
  readonly offset: number | null
  readonly error_code: number | null
  readonly error: string | null
}

/**
 * Converts a produce result to a response entry. A failed record gets one of three error codes: not
 * authorized, retriable or non-retriable.
 */
function offsetOf(sent: Sent): Offset {
  if (!(sent instanceof RestError)) return { ...sent, error_code: null, error: null }
  const { errorCode, message } = sent
  const other = [KAFKA_RETRIABLE, 40403, 50302].includes(errorCode) ? KAFKA_RETRIABLE : KAFKA_FAILED
  const code = errorCode === NOT_AUTHORIZED ? errorCode : other
  return { partition: null, offset: null, error_code: code, error: message }
}
