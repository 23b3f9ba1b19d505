// Without schema options, `samsa produce` encodes JSON objects and arrays with the subject
// TOPIC-value of the broker's own registry. Other values are sent unchanged, so that bytes can be
// copied and poison records can be written.
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { isRecordJsonError, type ParsedField, parseRecordJson } from '../../client/record-json.ts'
import type { CommandContext } from '../shared/context.ts'
import { isSchemaError, type SchemaWriters, schemaWriters } from '../shared/record-schemas.ts'

/** The encoders, and whether an option has asked for them. */
export interface Encoders {
  readonly writers: SchemaWriters | undefined
  readonly isImplied: boolean
}

const SUBJECT_NOT_FOUND = 40_401
const STRUCTURED = /^\s*[[{]/

/** Returns undefined if the topic has no subject. Rejects with StartFailure. */
export async function subjectWriters(
  context: CommandContext,
  url: string,
  topic: string,
): Promise<SchemaWriters | undefined> {
  const { RegistryClient } = await import('../../addons/registry/bundled-formats.ts')
  const registry = new RegistryClient({
    url,
    network: await context.network(),
    clock: context.clock,
  })
  try {
    await registry.version(`${topic}-value`)
  } catch (error) {
    if (!isSchemaError(error)) throw error
    if (error.code === SUBJECT_NOT_FOUND) return undefined
    const advice = 'To send the lines unchanged, pass --format lines.'
    throw new StartFailure(`${error.message} ${advice}`, EXIT_FAILURE, error)
  }
  return schemaWriters(context, { 'schema-registry': url }, topic)
}

/** Returns the encoders that apply to a value of a record file. */
export function writersForField(
  { writers, isImplied }: Encoders,
  value: ParsedField,
): Encoders['writers'] {
  // The schema ID of a decoded value may be that of another registry.
  return !isImplied || (!value.isDecoded && STRUCTURED.test(value.json ?? '')) ? writers : undefined
}

/** Returns the encoders that apply to a line of `--json`. */
export function writersForJsonLine(encoders: Encoders, line: Uint8Array): Encoders['writers'] {
  if (!encoders.isImplied || encoders.writers === undefined) return encoders.writers
  try {
    return writersForField(encoders, parseRecordJson(Buffer.from(line).toString()).value)
  } catch (error) {
    if (!isRecordJsonError(error)) throw error
    return undefined
  }
}

/** Returns the encoders that apply to the value of a plain line. */
export function writersForText(
  { writers, isImplied }: Encoders,
  value: Uint8Array | null,
): Encoders['writers'] {
  if (!isImplied || writers === undefined) return writers
  return value !== null && STRUCTURED.test(Buffer.from(value).toString()) ? writers : undefined
}
