// Encodes a record of a dump with the schema that its `keySchema` or `valueSchema` describes.
import { RegistryError, type RegisteredSchema } from './registry-client.ts'
import type { RecordWriter, SchemaRecords } from './schema-records.ts'
import { messagesOf } from './record-codec.ts'

/** `samsa consume` writes `id`, `type` and `name`, and `samsa export` the other fields. */
type Description = Readonly<
  Partial<Record<'id' | 'type' | 'name' | 'subject' | 'version' | 'message', unknown>>
>

/**
 * A dump can come from another registry, in which its ID has another meaning. An ID therefore
 * counts only if its schema has the described type and name. Otherwise, the latest version of
 * `topicSubject` applies. Rejects with RegistryError or InvalidSchema.
 */
export async function describedWriter(
  records: SchemaRecords,
  topicSubject: string,
  described: Description,
): Promise<RecordWriter> {
  const { registry } = records
  const { id, subject, version } = described
  const name = described.message ?? described.name
  const message = typeof name === 'string' ? name : undefined
  if (typeof subject === 'string') {
    const found = await registry.version(subject, typeof version === 'number' ? version : 'latest')
    return records.writer(found, message)
  }
  const own =
    typeof id === 'number' ? await registry.schema(id, topicSubject).catch(ifUnknown) : undefined
  const fits = own !== undefined && own.schema.type === described.type && hasName(own, message)
  return records.writer(fits ? own : await registry.version(topicSubject), message)
}

function hasName({ schema }: RegisteredSchema, name: string | undefined): boolean {
  if (schema.type !== 'PROTOBUF') return schema.name === name
  return messagesOf(schema.model).some(({ type }) => type.fullName === name)
}

function ifUnknown(error: unknown): undefined {
  if (error instanceof RegistryError && error.status === 404) return undefined
  throw error
}
