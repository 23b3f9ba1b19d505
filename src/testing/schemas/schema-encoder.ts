// Encodes the keys and values that have a schema, in Confluent's wire format.
import { usageFailure } from '../../../base/start-failure.ts'
import { type Content, subjectOf } from '../../addons/registry/serde/schema-choice.ts'
import { isSchemaError, SUBJECT_NOT_FOUND } from '../../addons/registry/serde/schema-errors.ts'
import { EncodingError, TopicEncoder } from '../../addons/registry/serde/topic-encoder.ts'
import type { StartedCluster } from '../brokers/started.ts'
import {
  isArrayBuffer,
  NO_REGISTRY,
  PARTS,
  type RecordPart,
  type RecordToSend,
  schemaOf,
} from '../records/record.ts'
import { schemaRecordsOf } from './registry-access.ts'

const MAX_LISTED_SUBJECTS = 20

/** A key or value as the caller of the control port wrote it. Parsing would round its numbers. */
export class JsonSource {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/**
 * Replaces each key and value that has a schema with its bytes. Subjects are looked up on each
 * call, because they change during a test. Rejects with StartFailure.
 */
export async function encodeRecords(
  { registry, instruments }: StartedCluster,
  topic: string,
  records: readonly RecordToSend[],
): Promise<readonly RecordToSend[]> {
  const subjects = new Set(registry?.subjects())
  const encoder = new TopicEncoder({
    topic,
    registry: registry
      ? { open: () => schemaRecordsOf(registry, instruments.machineClock) }
      : { advice: NO_REGISTRY },
    hasSubject: (subject) => subjects.has(subject),
  })
  const encoded = [...records]
  for (const [i, record] of records.entries()) {
    const contents = { key: contentOf(record, 'key'), value: contentOf(record, 'value') }
    const preparing = encoder.prepare(contents)
    if (preparing !== undefined) await preparing
    for (const part of PARTS) {
      const content = contents[part]
      try {
        checkMessage(content, encoder.schemaOf(part, content)?.schema.type)
        const given = record[part]
        const source = given instanceof JsonSource ? given.text : undefined
        const replaced = encoder.encodePart(part, { ...content, mayNameSchema: true }) ?? source
        if (replaced !== undefined) encoded[i] = { ...encoded[i]!, [part]: replaced }
      } catch (error) {
        if (!(error instanceof EncodingError)) throw error
        const which = records.length === 1 ? part : `${part} of record ${i + 1}`
        const subject = content.schema?.subject ?? subjectOf(topic, part)
        const reason = reasonOf(error.reason, [...subjects].toSorted())
        throw usageFailure(`Cannot encode the ${which} with subject ${subject}. ${reason}`)
      }
    }
  }
  return encoded
}

function contentOf(record: RecordToSend, part: RecordPart): Content {
  const content = record[part]
  const schema = schemaOf(record, part)
  if (content instanceof JsonSource) return { json: content.text, schema }
  const isString = typeof content === 'string'
  const isBytes = ArrayBuffer.isView(content) || isArrayBuffer(content)
  // Tests write poison records, so a string value is encoded only if it names a schema.
  if (schema === undefined && (isBytes || (isString && part === 'value'))) return {}
  return isString ? { json: JSON.stringify(content), schema } : { native: content, schema }
}

function checkMessage({ schema }: Content, type: string | undefined): void {
  if (schema?.message === undefined || type === undefined || type === 'PROTOBUF') return
  const reason = 'Only a Protobuf schema has messages. Remove the "message" field.'
  throw new EncodingError('Invalid schema choice.', new Error(reason))
}

function reasonOf(error: Error, subjects: readonly string[]): string {
  if (!isSchemaError(error) || error.code !== SUBJECT_NOT_FOUND) return error.message
  const subjectList = subjects.slice(0, MAX_LISTED_SUBJECTS).join(', ')
  const rest = subjects.length - MAX_LISTED_SUBJECTS
  const existing =
    subjects.length === 0
      ? 'The registry has no subjects.'
      : `The registry has these subjects: ${subjectList}${rest > 0 ? `, and ${rest} more` : ''}.`
  return (
    `The subject does not exist. ${existing} A reset deletes subjects, so add a new schema to a ` +
    'seed folder, or register it in each test.'
  )
}
