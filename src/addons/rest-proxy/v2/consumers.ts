// The API v2 routes for consumer instances.
//
// Differences from Confluent's proxy:
// - `GET records` returns a first record that is larger than max_bytes alone. It uses the
//   instance's format if the Accept header names none, and rejects another schema format.
// - Creating a consumer accepts any content type, and rejects requestWaitMs and responseMinBytes.
// - A fetch.min.bytes that is too large gets error code 42204 instead of 40001.
// A client must keep its connection open in both directions until `GET records` responds. After a
// TCP half-close, the proxy cannot tell whether the client has exited, so it responds with status
// 400 and consumes no records.
import type { TopicPartition } from '../../../client/topic-partition.ts'
import { HALF_CLOSED } from '../../../net/http-messages.ts'
import {
  json,
  RestError,
  type RestRequest,
  type ServedResponse,
} from '../../../net/rest/exchange.ts'
import { type Call, isTopicName, NO_CONTENT, reject, type Route, type Routes } from '../call.ts'
import { Fields } from '../fields.ts'
import type { Instance, InstanceSettings } from '../instance.ts'
import { type ConsumerDefaults, OFFSET_RESETS } from '../instances.ts'
import { hasSchema, timeIn } from '../payloads.ts'
import { formatsIn, mediaTypeOf, V2_FORMATS } from './media-types.ts'

type ConsumerRequest = RestRequest<unknown>

const WAIT_MS = 1000
const MAX_WAIT_MS = 60_000
const MAX_NAME_LENGTH = 1000
/** The maximum number of topics or partitions in one request. */
const MAX_LISTED = 10_000
const MAX_FETCH_MIN_BYTES = 10_000_000
const MAX_OFFSET = Number.MAX_SAFE_INTEGER - 1
const INSTANCE_PATH = '/consumers/{group}/instances/{name}'

export const CONSUMER_ROUTES: Routes = {
  'POST /consumers/{group}': create,
  [`DELETE ${INSTANCE_PATH}`]: async ({ instances, session }, group, name) => {
    await instances.delete(session, group, name)
    return NO_CONTENT
  },
  [`POST ${INSTANCE_PATH}/subscription`]: updateRoute(subscribe),
  [`GET ${INSTANCE_PATH}/subscription`]: instanceRoute(async (instance) =>
    json({ topics: await instance.subscribed() }),
  ),
  [`DELETE ${INSTANCE_PATH}/subscription`]: instanceRoute((instance) =>
    instance.unsubscribe().then(() => NO_CONTENT),
  ),
  [`POST ${INSTANCE_PATH}/assignments`]: updateRoute((instance, body) =>
    instance.assign(partitionsIn(body)),
  ),
  [`GET ${INSTANCE_PATH}/assignments`]: instanceRoute(({ consumer }) =>
    json({
      partitions: consumer.assignment().map(({ topic, partition }) => ({ topic, partition })),
    }),
  ),
  [`POST ${INSTANCE_PATH}/positions`]: updateRoute(seek),
  [`POST ${INSTANCE_PATH}/positions/beginning`]: seekRoute('earliest'),
  [`POST ${INSTANCE_PATH}/positions/end`]: seekRoute('latest'),
  [`POST ${INSTANCE_PATH}/offsets`]: instanceRoute(commit),
  [`GET ${INSTANCE_PATH}/offsets`]: instanceRoute(getCommitted),
  [`GET ${INSTANCE_PATH}/records`]: instanceRoute(read),
}

function instanceRoute(
  serve: (instance: Instance, request: ConsumerRequest) => ServedResponse | Promise<ServedResponse>,
): Route {
  return ({ instances, session, request }, group, name) => {
    const instance = instances.find(session, group, name)
    return instance.enqueue(() => serve(instance, request))
  }
}

function updateRoute(change: (instance: Instance, body: Fields) => Promise<void>): Route {
  return instanceRoute((instance, { body }) =>
    change(instance, Fields.of(body)).then(() => NO_CONTENT),
  )
}

/**
 * Returns a route that seeks to the start or end. An empty partition list means all assigned
 * partitions.
 */
function seekRoute(to: 'earliest' | 'latest'): Route {
  return updateRoute((instance, body) => {
    const named = partitionsIn(body)
    const partitions = named.length > 0 ? named : instance.consumer.assignment()
    return instance.seek(partitions.map((one) => ({ ...one, to })))
  })
}

function create({ request, instances, session, base }: Call, group: string): ServedResponse {
  const body = Fields.ofAny(request.body) ?? Fields.of(Buffer.from('{}'))
  const settings = settingsIn(body, group, instances.defaults)
  const wanted = body.text('id') ?? body.text('name')
  if (wanted === '' || Math.max(group.length, wanted?.length ?? 0) > MAX_NAME_LENGTH) {
    reject(
      42204,
      `The group name and the instance name must each have 1 to ${MAX_NAME_LENGTH} characters.`,
    )
  }
  // Replace lone surrogates, which cannot be encoded in a URL.
  const named = wanted?.toWellFormed()
  if (hasSchema(settings.format)) session.schemas.requireRegistry()
  const name = instances.create(session, named, settings)
  const path = `consumers/${encodeURIComponent(group)}/instances/${encodeURIComponent(name)}`
  return json({ instance_id: name, base_uri: `${base}/${path}` })
}

function settingsIn(body: Fields, group: string, defaults: ConsumerDefaults): InstanceSettings {
  const reset = 'auto.offset.reset'
  const commits = 'auto.commit.enable'
  const min = 'fetch.min.bytes'
  const wait = 'consumer.request.timeout.ms'
  try {
    body.only('name', 'id', 'format', reset, commits, min, wait)
    return {
      group,
      format: body.word('format', V2_FORMATS) ?? 'BINARY',
      reset: body.word(reset, OFFSET_RESETS) ?? defaults.reset ?? 'latest',
      autoCommit: body.flag(commits) ?? defaults.autoCommit ?? true,
      fetchMinBytes: Math.max(body.integer(min, -1, MAX_FETCH_MIN_BYTES) ?? 1, 1),
      waitMs: body.integer(wait),
    }
  } catch (error) {
    throw error instanceof RestError ? new RestError(42204, error.message) : error
  }
}

async function subscribe(instance: Instance, body: Fields): Promise<void> {
  const topics = body.list('topics', topicIn)
  const pattern = body.text('topic_pattern')
  if (topics !== undefined && pattern !== undefined) {
    reject(40903, 'A subscription must specify either topics or topic_pattern, not both.')
  }
  if (pattern !== undefined) instance.subscribeToPattern(pattern)
  else await instance.subscribe(checkListSize([...new Set(topics ?? body.missing('topics'))]))
}

function seek(instance: Instance, body: Fields): Promise<void> {
  body.only('offsets', 'timestamps')
  const offsets = (body.objects('offsets') ?? []).map((entry) => {
    return { ...partitionIn(entry), to: entry.requireInteger('offset', 0, MAX_OFFSET) }
  })
  const times = (body.objects('timestamps') ?? []).map((entry) => {
    const timestamp = timeIn(entry, 'timestamp') ?? entry.missing('timestamp')
    return { ...partitionIn(entry), to: { timestamp } }
  })
  return instance.seek(checkListSize([...offsets, ...times]))
}

/**
 * Commits offsets. The request gives the offset of the last processed record, and Kafka stores that
 * offset plus one. Without offsets, the current positions are committed.
 */
async function commit(instance: Instance, request: ConsumerRequest): Promise<ServedResponse> {
  const given = Fields.ofAny(request.body)?.only('offsets').objects('offsets')
  const offsets = given?.map((entry) => ({
    ...partitionIn(entry),
    offset: entry.requireInteger('offset', -1, MAX_OFFSET) + 1,
    metadata: entry.text('metadata') ?? '',
  }))
  await instance.commit(offsets && checkListSize(offsets))
  return json([])
}

async function getCommitted(
  { consumer }: Instance,
  request: ConsumerRequest,
): Promise<ServedResponse> {
  const body = Fields.ofAny(request.body)
  // Without a body, use the assigned partitions, because many HTTP libraries cannot send a body
  // with GET.
  const partitions = body === undefined ? consumer.assignment() : partitionsIn(body)
  const found = partitions.length === 0 ? [] : await consumer.committed(partitions)
  const offsets = found.map(({ topic, partition, offset, metadata = '' }) => {
    return { topic, partition, offset, metadata }
  })
  return json({ offsets })
}

async function read(instance: Instance, request: ConsumerRequest): Promise<ServedResponse> {
  const { format, waitMs } = instance.settings
  const type = mediaTypeOf(format)
  const accepted = formatsIn(request.headers.accept)
  if (accepted.length > 0 && !accepted.includes(format)) {
    reject(
      40601,
      `The Accept header does not match the consumer instance's format. Use Accept: ${type}.`,
    )
  }
  // A HEAD response has no body, so polled records would be lost.
  if (request.method === 'HEAD') return { type, body: '' }
  const requested = positiveIn(request, 'timeout') ?? waitMs ?? WAIT_MS
  const timeoutMs = Math.min(requested, waitMs ?? Infinity, MAX_WAIT_MS)
  const maxBytes = positiveIn(request, 'max_bytes')
  const gone = request.gone?.()
  const body = await instance.read({ timeoutMs, maxBytes, gone })
  if (gone?.aborted === true && body === '[]') {
    reject(400, HALF_CLOSED)
  }
  return { type, body }
}

function positiveIn({ query }: ConsumerRequest, name: string): number | undefined {
  const text = query.get(name) ?? '0'
  if (!/^-?\d+$/.test(text))
    reject(400, `Invalid value '${text}' for ${name}: expected an integer.`)
  return Number(text) > 0 ? Number(text) : undefined
}

function partitionsIn(body: Fields): TopicPartition[] {
  return checkListSize(body.requireObjects('partitions')).map(partitionIn)
}

function partitionIn(fields: Fields): TopicPartition {
  return { topic: topicIn(fields, 'topic'), partition: fields.requireInteger('partition') }
}

function topicIn(fields: Fields, name: string): string {
  const topic = fields.requireText(name)
  return isTopicName(topic) ? topic : fields.wrong(name, 'expected a valid topic name')
}

function checkListSize<Item>(items: Item[]): Item[] {
  if (items.length <= MAX_LISTED) return items
  return reject(413, `A request can list at most ${MAX_LISTED} topics or partitions.`)
}
