// The control port's routes that produce, read and wait for records.
import { memberText, parseExact } from '../../../base/exact-json.ts'
import { checkInteger, checkTopicName, rejectValue } from '../arguments/arguments.ts'
import { nthMatch } from '../arguments/record-wait.ts'
import { fixtureOf } from '../fixture/fixture.ts'
import type { TestKafka } from '../kafka.ts'
import { containsFields } from '../records/contains-fields.ts'
import type { KafkaRecord } from '../records/record.ts'
import { filterOfFields, filterOfSource } from '../trace/wait-filter.ts'
import { newRecord, record, recordJson, recordsFrom } from './record-json.ts'
import { fields, timeoutIn } from './request-fields.ts'
import { type ControlRequest, count, Lines, object, type Route, text, timeoutMs } from './route.ts'

const trace = { type: 'boolean', description: 'Set to false to leave this call out of a trace' }
const decode = { type: 'boolean', description: 'Add decoded and decodedKey to returned records' }

export const recordRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/topics/{topic}/records',
    summary: 'Produce one record or an array of records',
    body: { oneOf: [newRecord, { type: 'array', items: newRecord }] },
    run: (kafka, request) =>
      fixtureOf(kafka).records.produce(request.path['topic']!, recordsFrom(request)),
  },
  {
    method: 'GET',
    path: '/topics/{topic}/records',
    summary:
      'Get all records of a topic; with ?follow=true, also stream new records until you ' +
      'disconnect',
    query: { follow: { type: 'boolean' }, decode, trace },
    response: record,
    isLines: true,
    run: async (kafka, { path, query, signal }) => {
      const topic = path['topic']!
      if (query.get('follow') === 'true') return new Lines(followTopic(kafka, topic, query, signal))
      const isTraced = query.get('trace') !== 'false'
      const records = await fixtureOf(kafka).records.read(topic, isTraced)
      return new Lines([records.map((one) => recordJson(one, query))])
    },
  },
  {
    method: 'POST',
    path: '/topics/{topic}/wait',
    summary:
      'Wait for a record that matches all given fields, and return it. Without fields or a ' +
      "count, return the next record. That skips a seed's records, those that this port wrote " +
      'before the test, and those that a wait has returned',
    query: {
      decode,
      trace,
      filter: {
        ...text,
        description:
          'The predicate that the caller applies. It then reports its result to /returned',
      },
    },
    body: object({
      key: { type: ['string', 'null'] },
      value: { type: ['string', 'null'], description: 'null matches a tombstone' },
      json: {
        description:
          'Match records whose JSON value contains these fields. Other fields are ignored',
      },
      decoded: { description: 'Like json, for the value after decoding it with its schema' },
      decodedKey: { description: 'Like decoded, for the key' },
      headers: { type: 'object', additionalProperties: text },
      count: { ...count, description: 'Wait until this many records match' },
      timeoutMs,
    }),
    response: record,
    run: async (kafka, request) => {
      const { path, query, signal } = request
      const wanted = criteriaFrom(request)
      const options = { signal, ...timeoutIn(wanted['timeoutMs']) }
      const { key } = wanted
      const { records } = fixtureOf(kafka)
      const keyBytes =
        typeof key === 'string' ? await records.encodedKey(path['topic']!, key) : undefined
      const isMatch = (record: KafkaRecord): boolean =>
        hasKey(record, key, keyBytes) && matchesRecord(record, wanted)
      const { matches, shortfall, counted } = nthMatch(
        path['topic']!,
        isMatch,
        (wanted['count'] as number | undefined) ?? 1,
      )
      const source = query.get('filter')
      const filter = () =>
        source === null ? filterOfFields(wanted) : { ...filterOfSource(source), isRemote: true }
      const wait = {
        matches,
        counted,
        wantsNext: Object.keys(wanted).every((name) => name === 'timeoutMs'),
        isStep: source !== null,
        // With a filter, the caller counts the matches.
        shortfall: source === null ? shortfall : undefined,
        filter: query.get('trace') === 'false' ? undefined : filter,
      }
      return recordJson(
        await fixtureOf(kafka).waits.forRecord(path['topic']!, wait, options),
        query,
      )
    },
  },
  {
    method: 'POST',
    path: '/topics/{topic}/returned',
    summary: "Note a record that the caller's own wait has returned, so that later waits skip it",
    body: object(
      {
        partition: count,
        offset: count,
        withEarlier: { type: 'boolean', description: "Include the partition's earlier records" },
      },
      ['partition', 'offset'],
    ),
    run: (kafka, { path, body }) => {
      const { partition, offset, withEarlier = false } = fields(body)
      checkInteger('partition', partition)
      checkInteger('offset', offset)
      if (typeof withEarlier !== 'boolean') rejectValue('withEarlier', withEarlier, 'true or false')
      const place = { partition: partition as number, offset: offset as number }
      fixtureOf(kafka).waits.noteReturned(path['topic']!, place, withEarlier)
    },
  },
]

async function* followTopic(
  kafka: TestKafka,
  topic: string,
  query: URLSearchParams,
  signal: AbortSignal,
): AsyncGenerator<readonly unknown[]> {
  checkTopicName(topic)
  for await (const records of fixtureOf(kafka).records.reader.follow(topic, signal))
    yield records.map((one) => recordJson(one, query))
}

function criteriaFrom({ body, bodyText }: ControlRequest): Readonly<Record<string, unknown>> {
  const exact = ['json', 'decoded', 'decodedKey']
  const wanted = {
    ...fields(body, ['key', 'value', ...exact, 'headers', 'count', 'timeoutMs']),
  }
  for (const name of exact)
    if (name in wanted) wanted[name] = parseExact(memberText(bodyText, name))
  return wanted
}

/** A key with a schema can be written in another way than it is decoded, such as with spaces. */
function hasKey(record: KafkaRecord, key: unknown, encoded: Uint8Array | undefined): boolean {
  if (key === undefined || record.key === key) return true
  const stored = record.keyBytes()
  return encoded !== undefined && stored !== null && Buffer.compare(stored, encoded) === 0
}

function matchesRecord(record: KafkaRecord, wanted: Readonly<Record<string, unknown>>): boolean {
  const { value, headers } = wanted
  if (value !== undefined && record.value !== value) return false
  if (headers !== undefined && !containsFields(record.headers, headers)) return false
  try {
    return (['json', 'decoded', 'decodedKey'] as const).every(
      (form) =>
        wanted[form] === undefined ||
        containsFields(
          form === 'json' && record.value ? parseExact(record.value) : record[form](),
          wanted[form],
        ),
    )
  } catch {
    // A record that cannot be parsed or decoded does not match.
    return false
  }
}
