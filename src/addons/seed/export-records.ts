// Formats exported records as JSON Lines, with the fields of `samsa consume --json`.
//
// A record with a schema is written as encoded data if JSON would lose a part of it. A schema ID in
// a header moves to the start of the key or value.
import { Writer } from '../../../protocol/wire/writer.ts'
import type { ConsumedRecord } from '../../client/readers/consume.ts'
import { type DecodedField, writeRecordJson } from '../../client/records/record-json.ts'
import type { SchemaEvidence } from '../registry/serde/schema-evidence.ts'
import { SCHEMA_HEADERS, schemaHeader, schemaKeyOf } from '../registry/serde/wire.ts'
import type { SchemaExport } from './export-schemas.ts'

const PARTS = ['key', 'value'] as const
const LONG_BYTES = 8
const SLAB_BYTES = 16 * 1024

type Part = (typeof PARTS)[number]

interface ExportedRecords {
  readonly name: string
  readonly hasSubject: Readonly<Record<Part, boolean>>
  /** Receives the keys and values that stay bytes. */
  readonly undecoded: SchemaEvidence
  /** Describes the first record that has a schema ID and stays bytes, for each part. */
  readonly firstUndecoded: { [Name in Part]?: string }
  /** Receives the parts that get a new schema ID when they are seeded. */
  readonly withSchema: Set<Part>
}

/** Returns one line per record. Keys and values that cannot be decoded are kept as bytes. */
export async function recordLines(
  { name: topic, hasSubject, undecoded, firstUndecoded, withSchema }: ExportedRecords,
  records: readonly ConsumedRecord[],
  schemas: SchemaExport | undefined,
  hasLongs: (part: Part) => Promise<boolean>,
): Promise<string[]> {
  const lines: string[] = []
  const out = new Writer(SLAB_BYTES)
  const subjects = { key: `${topic}-key`, value: `${topic}-value` }
  for (const record of records) {
    const { partition, timestamp, key, value } = record
    let { headers } = record
    const decoded: Record<'key' | 'value', DecodedField | undefined> = {
      key: undefined,
      value: undefined,
    }
    for (const part of PARTS) {
      const bytes = record[part]
      if (bytes === null) continue
      const header = schemaHeader(headers, part)
      const id = schemaKeyOf(bytes, header)
      if (id !== undefined)
        decoded[part] = await schemas?.decode(subjects[part], bytes, header, part === 'key')
      const mayBeLong = bytes.length === LONG_BYTES && !header && !hasSubject[part]
      if (decoded[part] && mayBeLong && (await hasLongs(part))) decoded[part] = undefined
      if (decoded[part] !== undefined) {
        // Seeding puts the new schema ID in front of the data, so the header would be wrong.
        headers = headers.filter((each) => each.key !== SCHEMA_HEADERS[part])
        withSchema.add(part)
        continue
      }
      undecoded.add(part, bytes, header)
      if (id !== undefined && undecoded.has(part))
        firstUndecoded[part] ??=
          `at offset ${record.offset} of partition ${partition}, with schema ID ${id}`
      // Seeding would encode text with the topic's schema, but it never encodes base64.
      if (hasSubject[part]) decoded[part] = { json: base64Of(bytes) }
    }
    writeRecordJson(out, { partition, timestamp, key, value, headers, decoded })
    lines.push(out.takeBytes().toString())
  }
  return lines
}

/**
 * Guesses whether a topic's keys or values are 8-byte numbers, some of which are valid data
 * of another topic's schema. One record cannot show that, so this reads `batches` for evidence.
 */
export async function guessLongs(
  topic: string,
  part: Part,
  batches: readonly AsyncIterable<readonly ConsumedRecord[]>[],
  schemas: SchemaExport,
): Promise<boolean> {
  const decodes = async (bytes: Uint8Array) =>
    schemaKeyOf(bytes) !== undefined && schemas.decode(`${topic}-${part}`, bytes, undefined)
  let hasLongs = false
  for (const partition of batches) {
    for await (const records of partition) {
      for (const { [part]: bytes } of records) {
        if (bytes?.length === LONG_BYTES) hasLongs ||= bytes[0] === 0 && !(await decodes(bytes))
        else if (bytes !== null && (await decodes(bytes))) return false
      }
    }
  }
  schemas.warn(
    hasLongs
      ? `${topic}: only some 8-byte ${part}s match a schema, so they are probably numbers. ` +
          'All were exported as raw bytes.'
      : `${topic}: the 8-byte ${part}s match a schema, and were exported with it. If they are ` +
          'numbers, seeding changes them: run samsa export with --raw for it.',
  )
  return hasLongs
}

function base64Of(bytes: Uint8Array): string {
  return JSON.stringify({ base64: Buffer.from(bytes).toString('base64') })
}
