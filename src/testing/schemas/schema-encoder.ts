// Encodes the keys and values that have a schema, in Confluent's wire format.
import { isError } from '../../../base/built-in-types.ts'
import type { RecordWriter } from '../../addons/registry/bundled-formats.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { StartedCluster } from '../brokers/started.ts'
import {
  type RecordToSend,
  isStructured,
  NO_REGISTRY,
  PARTS,
  partsWithSchema,
  type SchemaChoice,
} from '../records/record.ts'
import { registryClientOf } from './registry-access.ts'

const SUBJECT_NOT_FOUND = 40_401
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
  started: StartedCluster,
  topic: string,
  given: readonly RecordToSend[],
): Promise<readonly RecordToSend[]> {
  const subjects = new Set(started.registry?.subjects())
  const records = given.map((record) => withDefaultSchemas(record, topic, subjects))
  if (records.every((record) => partsWithSchema(record).length === 0)) return records
  const { jsonTextOf } = await import('../../addons/registry/bundled-formats.ts')
  const writers = new Map<string, RecordWriter>()
  const encoded = [...records]
  for (const [i, record] of records.entries()) {
    for (const part of partsWithSchema(record)) {
      const content = record[part]
      const schema = record[`${part}Schema`]!
      const choice = typeof schema === 'string' ? { subject: schema } : schema
      try {
        const name = JSON.stringify(choice)
        if (!writers.has(name)) writers.set(name, await writerOf(started, choice))
        const json = content instanceof JsonSource ? content.text : jsonTextOf(content)
        encoded[i] = { ...encoded[i]!, [part]: writers.get(name)!.encode(json) }
      } catch (error) {
        if (!isError(error)) throw error
        const which = records.length === 1 ? part : `${part} of record ${i + 1}`
        const reason = await reasonOf(error, started)
        throw usageFailure(`Cannot encode the ${which} with subject ${choice.subject}. ${reason}`)
      }
    }
  }
  return encoded
}

/** As in a seed, content that would be sent as JSON gets the topic's subject, if that exists. */
function withDefaultSchemas(
  given: RecordToSend,
  topic: string,
  subjects: ReadonlySet<string>,
): RecordToSend {
  let record = given
  for (const part of PARTS) {
    const content = record[part]
    if (record[`${part}Schema`] !== undefined || !isStructured(content)) continue
    const subject = `${topic}-${part}`
    if (subjects.has(subject)) record = { ...record, [`${part}Schema`]: subject }
    else if (content instanceof JsonSource) record = { ...record, [part]: content.text }
  }
  return record
}

async function writerOf(
  { registry, instruments }: StartedCluster,
  { subject, version, message }: Exclude<SchemaChoice, string>,
): Promise<RecordWriter> {
  if (registry === undefined) throw new Error(NO_REGISTRY)
  const { SchemaRecords } = await import('../../addons/registry/bundled-formats.ts')
  const client = await registryClientOf(registry, instruments.machineClock)
  const found = await client.version(subject, version)
  if (message !== undefined && found.schema.type !== 'PROTOBUF') {
    throw new Error('Only a Protobuf schema has messages. Remove the "message" field.')
  }
  return new SchemaRecords(client).writer(found, message)
}

async function reasonOf(error: Error, { registry, instruments }: StartedCluster): Promise<string> {
  const isMissing = 'code' in error && error.code === SUBJECT_NOT_FOUND
  if (!isMissing || registry === undefined) return error.message
  const client = await registryClientOf(registry, instruments.machineClock)
  const subjects = (await client.subjects()).toSorted()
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
