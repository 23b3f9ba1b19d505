// Decodes the traced keys and values that refer to a schema in the fixture's registry. This happens
// only when a trace is written, so that it does not slow down the test.
import type { Clock } from '../../../base/clock.ts'
import { isError } from '../../../base/built-in-types.ts'
import { SCHEMA_HEADERS, schemaKeyOf } from '../../addons/registry/serde/wire.ts'
import type { StartedRegistry } from '../../addons/registry/started-registry.ts'
import type { Payload, TraceEvent } from '../../addons/trace/events.ts'
import { registryClientOf } from '../schemas/registry-access.ts'

const FORMATS = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' } as const
/** Other binary data can look like a schema ID, so the number of lookups is limited. */
const MAX_SCHEMAS = 200

interface EncodedPayload {
  readonly payload: Payload
  readonly header: Buffer | undefined
  readonly subject: string
}

/** Sets `decoded` on each payload that has a schema ID and has not been decoded yet. */
export async function decodeWithSchemas(
  events: readonly TraceEvent[],
  registry: StartedRegistry | undefined,
  clock: Clock,
): Promise<void> {
  const encoded = registry === undefined ? [] : events.flatMap(encodedIn)
  if (registry === undefined || encoded.length === 0) return
  const { SchemaRecords } = await import('../../addons/registry/bundled-formats.ts')
  const records = new SchemaRecords(await registryClientOf(registry, clock))
  const keys = new Set<unknown>()
  for (const { payload, header, subject } of encoded) {
    const bytes = Buffer.from(payload.bytes, 'latin1')
    const key = schemaKeyOf(bytes, header)
    if (key === undefined || (!keys.has(key) && keys.size >= MAX_SCHEMAS)) continue
    keys.add(key)
    try {
      if (bytes.length < payload.size) throw new Error('The trace has only its start.')
      const { id, type, name, json } = (await records.decode(bytes, header, subject))!
      payload.decoded = { json, format: `${FORMATS[type]}${name ? ` ${name}` : ''}, schema ${id}` }
    } catch (error) {
      const reason = isError(error) ? error.message : String(error)
      payload.decoded = { problem: `Not decoded with schema ${key}: ${reason}` }
    }
  }
}

function encodedIn({ topic, content }: TraceEvent): EncodedPayload[] {
  if (content === undefined) return []
  return (['key', 'value'] as const).flatMap((part) => {
    const payload = content[part]
    const named = content.headers.findLast(([name]) => name === SCHEMA_HEADERS[part])?.[1]
    if (!payload || payload.decoded || !(named || payload.bytes.startsWith('\0'))) return []
    const header = named ? Buffer.from(named.bytes, 'latin1') : undefined
    return [{ payload, header, subject: `${topic}-${part}` }]
  })
}
