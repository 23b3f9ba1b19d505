// The API v3 routes for producing records, as a batch or as a stream of objects in one request.
// Each record gets its own result, in order, so the HTTP status does not indicate whether the
// records were written.
import type { IncomingMessage } from 'node:http'
import { isoTime } from '../../../../base/clock.ts'
import { json, RestError, type ServedResponse } from '../../../net/rest/exchange.ts'
import { MAX_BODY_BYTES, reject } from '../call.ts'
import { Fields } from '../fields.ts'
import { FORMATS, hasSchema, plainBytes, SCHEMA_FORMATS, timeIn } from '../payloads.ts'
import { toV3Error, toRestError } from '../errors.ts'
import { STRATEGIES } from '../schemas.ts'
import { ObjectSplitter } from './object-splitter.ts'
import type { ClusterCall, ClusterRoutes } from './resources.ts'

/** Further streaming requests get status 429. */
const MAX_STREAMS = 512
/** A larger batch gets status 422. Confluent's proxy accepts only 10 entries. */
const MAX_BATCH_ENTRIES = 1000
const RECORDS_PER_TICK = 500
const RECORD_FIELDS = ['partition_id', 'headers', 'key', 'value', 'timestamp']
const SCHEMA_FIELDS = ['subject', 'subject_name_strategy', 'schema_id', 'schema_version', 'schema']

/** The result for one record: its partition, offset and serialization details, or an error. */
type RecordResult = object | RestError
/** A record that has been passed to the producer. */
type Queued = { readonly response: Promise<RecordResult> }

export function isRecordStream({ method, url = '' }: IncomingMessage): boolean {
  return (
    method === 'POST' && /^\/+v3\/+clusters\/+[^/?]+\/+topics\/+[^/?]+\/+records\/*(\?|$)/.test(url)
  )
}

export function recordRoutes(): ClusterRoutes {
  const streams = { count: 0 }
  return {
    'POST /topics/{topic}/records': async (call, topic) => {
      if (streams.count >= MAX_STREAMS)
        reject(
          429,
          `The proxy has reached its limit of ${MAX_STREAMS} streaming requests. Try again later.`,
        )
      const more = produceStream(call, topic, streams)
      const first = await more.next()
      if (first.done === true) reject(422, 'The request needs a record as its body.')
      return { body: first.value, more }
    },
    'POST /topics/{topic}/records:batch': batch,
  }
}

/**
 * Produces a stream of records and yields their results. The next chunk is read only after the
 * records of the previous chunk have completed. This applies backpressure to a fast client, whose
 * records accumulate in the meantime.
 */
async function* produceStream(
  call: ClusterCall,
  topic: string,
  streams: { count: number },
): AsyncGenerator<string, void> {
  const { request, session } = call
  const splitter = new ObjectSplitter()
  const release = session.hold()
  let takenBytes = 0
  streams.count++
  try {
    for await (const chunk of request.chunks ?? [request.body]) {
      const objects = splitter.take(chunk)
      const sends = objects.map((bytes) => () => sendStreamed(call, topic, bytes))
      if (sends.length > 0) yield (await produceAll(call, topic, sends)).map(lineOf).join('')
      if (splitter.isLost)
        reject(
          400,
          'The request body must be a sequence of JSON objects separated only by whitespace.',
        )
      if (splitter.heldBytes > MAX_BODY_BYTES) {
        reject(413, `A record exceeds the limit of ${MAX_BODY_BYTES} bytes.`)
      }
      session.budget.take(splitter.heldBytes - takenBytes)
      takenBytes = splitter.heldBytes
    }
    if (takenBytes > 0) reject(400, 'The request body ends in the middle of a record.')
  } catch (error) {
    if (!(error instanceof RestError)) throw error
    yield lineOf(error)
  } finally {
    streams.count--
    session.budget.give(takenBytes)
    release()
  }
}

async function sendStreamed(call: ClusterCall, topic: string, bytes: Buffer): Promise<Queued> {
  const release = call.parsing.reserve(bytes)
  try {
    return await sendRecord(call, topic, Fields.of(bytes).only(...RECORD_FIELDS))
  } finally {
    release()
  }
}

function lineOf(response: RecordResult): string {
  const shown =
    response instanceof RestError ? failureOf(response) : { error_code: 200, ...response }
  return `${JSON.stringify(shown)}\r\n`
}

function failureOf(error: RestError): object {
  return { error_code: toV3Error(error).errorCode, message: error.message }
}

async function batch(call: ClusterCall, topic: string): Promise<ServedResponse> {
  const entries = Fields.of(call.request.body).requireObjects('entries')
  const ids = entries.map((entry) => entry.requireText('id'))
  if (ids.length === 0 || ids.length > MAX_BATCH_ENTRIES) {
    reject(422, `A batch must have 1 to ${MAX_BATCH_ENTRIES} entries.`)
  }
  if (new Set(ids).size < ids.length)
    reject(422, 'Two entries in the batch have the same id. Each id must be unique.')
  const sends = entries.map(
    (entry) => () => sendRecord(call, topic, entry.only('id', ...RECORD_FIELDS)),
  )
  const successes: object[] = []
  const failures: object[] = []
  for (const [i, response] of (await produceAll(call, topic, sends)).entries()) {
    if (response instanceof RestError) failures.push({ id: ids[i], ...failureOf(response) })
    else successes.push({ id: ids[i], ...response })
  }
  return { status: 207, ...json({ successes, failures }) }
}

/** Passes the records to the producer in order, then waits for all results. */
async function produceAll(
  call: ClusterCall,
  topic: string,
  sends: readonly (() => Promise<Queued>)[],
): Promise<RecordResult[]> {
  const restError = await call.session.sender.prepare(topic, 40403).catch(toRecordError)
  if (restError instanceof RestError) return sends.map(() => restError)
  const responses: Promise<RecordResult>[] = []
  for (const send of sends) {
    try {
      responses.push((await send()).response)
    } catch (error) {
      responses.push(Promise.resolve(toRecordError(error)))
    }
    if (responses.length % RECORDS_PER_TICK === 0) await call.client.yieldToEventLoop()
  }
  return Promise.all(responses)
}

function toRecordError(error: unknown): RestError {
  const restError = toRestError(error)
  if (restError === undefined) throw error
  return restError
}

async function sendRecord(call: ClusterCall, topic: string, fields: Fields): Promise<Queued> {
  const partition = fields.integer('partition_id', -(2 ** 31)) ?? null
  if (partition !== null && partition < 0)
    reject(40402, `The partition ${partition} does not exist.`)
  const timestamp = timeIn(fields, 'timestamp') ?? call.client.clock.now()
  const headers = (fields.objects('headers') ?? []).map((header) => ({
    key: header.only('name', 'value').requireText('name'),
    value: plainBytes('BINARY', header, 'value'),
  }))
  const key = await encodePart(call, topic, 'key', fields)
  const value = await encodePart(call, topic, 'value', fields)
  const record = { partition, timestamp, headers, key: key.bytes, value: value.bytes }
  const response = call.session.sender.send(topic, [record]).then(([sent]): RecordResult => {
    if (sent instanceof RestError) return sent
    return {
      cluster_id: call.cluster.id,
      topic_name: topic,
      partition_id: sent!.partition,
      offset: sent!.offset,
      // Unlike in Confluent's proxy, this is the time that was sent, even with LogAppendTime.
      timestamp: isoTime(timestamp).replace('.000Z', 'Z'),
      key: key.shown,
      value: value.shown,
    }
  })
  return { response }
}

/**
 * Encodes a record's key or value. Without a `type`, it uses a schema: the one that the request
 * specifies, or else the latest version of the subject.
 */
async function encodePart(
  { session }: ClusterCall,
  topic: string,
  of: 'key' | 'value',
  record: Fields,
): Promise<{ bytes: Buffer | null; shown?: object }> {
  const fields = record.object(of)?.only('type', 'data', ...SCHEMA_FIELDS)
  if (fields === undefined) return { bytes: null }
  const type = fields.word('type', FORMATS)
  const given = (...names: string[]): string[] => names.filter((name) => fields.has(name))
  if (type !== undefined && !hasSchema(type)) {
    const [needless] = given(...SCHEMA_FIELDS)
    if (needless !== undefined)
      reject(
        400,
        `Remove the field ${needless} from the record's ${of}: it is not allowed with the ` +
          `type ${type}.`,
      )
    const bytes = plainBytes(type, fields, 'data')
    return { bytes, shown: { type, size: bytes?.length ?? 0 } }
  }
  for (const rivals of [given(...SCHEMA_FIELDS.slice(0, 2)), given(...SCHEMA_FIELDS.slice(2))]) {
    if (rivals.length > 1)
      reject(400, `The record's ${of} may have only one of the fields ${rivals.join(' and ')}.`)
  }
  const text = fields.longText('schema')
  if (text !== undefined && type === undefined)
    reject(
      400,
      `The record's ${of} has a "schema" field but no "type" field. Set "type" to the format ` +
        'of the schema, such as AVRO.',
    )
  const chosen = await session.schemas.choose({
    topic,
    of,
    subject: fields.text('subject'),
    strategy: fields.word('subject_name_strategy', STRATEGIES),
    id: fields.integer('schema_id'),
    version: fields.integer('schema_version', 1),
    // Unlike in Confluent's proxy, the type of a schema is accepted without a schema.
    given: text === undefined ? undefined : { format: fields.word('type', SCHEMA_FORMATS)!, text },
  })
  const { format, subject, id, version } = chosen
  if (format !== (type ?? format))
    reject(400, `The schema with ID ${id} has the format ${format}, but the request uses ${type}.`)
  const bytes = chosen.bytes(fields, 'data')
  const size = bytes?.length ?? 0
  return { bytes, shown: { type: format, subject, schema_id: id, schema_version: version, size } }
}
