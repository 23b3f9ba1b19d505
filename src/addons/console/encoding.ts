// Serializes the text from the produce form with a codec or a registry schema, and lists the
// schemas that the form offers.
import type { OutgoingRecord } from '../../client/index.ts'
import { messagesOfFile, type RegisteredSchema } from '../registry/serde/index.ts'
import { messagesOf } from '../registry/serde/record-codec.ts'
import { encodeContent, PARTS, subjectOf } from '../registry/serde/schema-choice.ts'
import { SCHEMA_HEADERS } from '../registry/serde/wire.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { Encoder, Encoders, SchemaInfo, SchemaFile, SchemaName } from './contract.ts'
import { ConsoleError } from './errors.ts'

/**
 * Serializes the keys and values of all records. If one of them is invalid, rejects with a
 * ConsoleError, so nothing is written.
 */
export async function encodeRecords(
  session: ClusterSession,
  topic: string,
  records: readonly OutgoingRecord[],
  encoders: Encoders,
): Promise<readonly OutgoingRecord[]> {
  let all = records
  for (const part of PARTS) {
    const encoder = encoders[part]
    if (encoder === undefined) continue
    const writer = await writerOf(session, encoder, subjectOf(topic, part))
    all = all.map((record, index) => {
      const text = record[part]
      if (text === null) return record
      // Remove any schema ID header, because it describes the old bytes and could contradict the
      // new ones.
      const headers = (record.headers ?? []).filter(({ key }) => key !== SCHEMA_HEADERS[part])
      const result = encodeContent({ json: Buffer.from(text).toString() }, writer, false)
      if (typeof result !== 'string') return { ...record, headers, [part]: result }
      const which = records.length === 1 || part === 'key' ? '' : ` of record ${index + 1}`
      throw new ConsoleError(`Could not serialize the ${part}${which}. ${result}`, 400)
    })
  }
  return all
}

async function writerOf(
  session: ClusterSession,
  encoder: Encoder,
  forSubject: string,
): Promise<{ encode(text: string): Buffer }> {
  if (encoder.as !== 'registry') return session.schemas.codec(encoder)
  const schema = await schemaNamed(session, { ...encoder, forSubject })
  return session.schemas.registry().writer(schema, encoder.message)
}

export function schemaNamed(
  { schemas }: ClusterSession,
  name: SchemaName,
): Promise<RegisteredSchema> {
  const { registry } = schemas.registry()
  if ('subject' in name) return registry.version(name.subject)
  if (Number.isInteger(name.id)) return registry.currentSchema(name.id, name.forSubject)
  throw new ConsoleError('Specify the schema by a subject or by an integer ID.', 400)
}

export async function listSubjects({ schemas }: ClusterSession): Promise<readonly string[]> {
  return (await schemas.records?.registry.subjects())?.toSorted() ?? []
}

export async function describeSchema(
  session: ClusterSession,
  name: SchemaName,
): Promise<SchemaInfo> {
  const { id, schema } = await schemaNamed(session, name)
  const messages = schema.type === 'PROTOBUF' ? messagesOf(schema.model) : []
  return { id, text: schema.canonical, messages: messages.map(({ type }) => type.fullName) }
}

/**
 * Returns the message types in a schema file. Rejects with InvalidSchema if the file is not a
 * usable schema.
 */
export async function describeSchemaFile(
  { schemas }: ClusterSession,
  file: SchemaFile,
): Promise<Pick<SchemaInfo, 'messages'>> {
  if (file.as === 'protobuf') {
    const messages = messagesOfFile(Buffer.from(file.base64, 'base64'))
    if (messages.length > 0) return { messages }
  }
  schemas.codec(file)
  return Promise.resolve({ messages: [] })
}
