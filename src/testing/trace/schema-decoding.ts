// Decodes the traced keys and values that refer to a schema in the fixture's registry. This happens
// only when a trace is written, so that it does not slow down the test.
import type { Clock } from '../../../base/clock.ts'
import { getOrCreate } from '../../../base/maps.ts'
import { type Part, PARTS } from '../../addons/registry/serde/schema-choice.ts'
import { formatLabel, type RecordToDecode } from '../../addons/registry/serde/topic-decoder.ts'
import { schemaKeyIn, TopicDecoder } from '../../addons/registry/serde/topic-decoder.ts'
import { SCHEMA_HEADERS } from '../../addons/registry/serde/wire.ts'
import type { StartedRegistry } from '../../addons/registry/started-registry.ts'
import type { Payload, TraceEvent } from '../../addons/trace/events.ts'
import { schemaRecordsOf } from '../schemas/registry-access.ts'

interface EncodedPayload {
  readonly payload: Payload
  readonly topic: string
  readonly part: Part
  readonly record: RecordToDecode
}

/** Sets `decoded` on each payload that has a schema ID and has not been decoded yet. */
export async function decodeWithSchemas(
  events: readonly TraceEvent[],
  registry: StartedRegistry | undefined,
  clock: Clock,
): Promise<void> {
  const encoded = registry === undefined ? [] : events.flatMap(encodedIn)
  if (registry === undefined || encoded.length === 0) return
  const records = await schemaRecordsOf(registry, clock)
  const decoders = new Map<string, TopicDecoder>()
  for (const { payload, topic, part, record } of encoded) {
    const key = schemaKeyIn(record, part)
    if (key === undefined) continue
    const decoder = getOrCreate(decoders, topic, () => new TopicDecoder(records, topic))
    const found =
      payload.bytes.length < payload.size
        ? { message: 'The trace has only its start.' }
        : (await decoder.decode(part, record))!
    payload.decoded =
      'json' in found
        ? { json: found.json, format: formatLabel(found, key) }
        : { problem: `Not decoded with schema ${key}: ${found.message}` }
  }
}

function encodedIn({ topic = '', content }: TraceEvent): EncodedPayload[] {
  if (content === undefined) return []
  return PARTS.flatMap((part) => {
    const payload = content[part]
    const named = content.headers.findLast(([name]) => name === SCHEMA_HEADERS[part])?.[1]
    if (!payload || payload.decoded || !(named || payload.bytes.startsWith('\0'))) return []
    const value = named ? Buffer.from(named.bytes, 'latin1') : null
    const headers = [{ key: SCHEMA_HEADERS[part], value }]
    const record = { key: null, value: null, [part]: Buffer.from(payload.bytes, 'latin1'), headers }
    return [{ payload, topic, part, record }]
  })
}
