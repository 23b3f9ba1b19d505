// Recognizes a schema file that was saved from a schema registry's REST API.
import type { SchemaToRegister } from '../registry/serde/index.ts'

/**
 * Unwraps a saved registry request or response. Read as a JSON Schema, such a file would accept
 * every value.
 */
export function wrappedSchema(text: string): SchemaToRegister | undefined {
  let json: Record<string, unknown> | null
  try {
    json = JSON.parse(text) as typeof json
  } catch {
    // The schema parser will report the syntax error.
    return undefined
  }
  if (typeof json?.['schema'] !== 'string' || 'type' in json || '$schema' in json) return undefined
  const { schema, schemaType, references } = json
  return {
    type: schemaType === 'PROTOBUF' || schemaType === 'JSON' ? schemaType : 'AVRO',
    text: schema,
    // The registry or the seed validates the references.
    references: Array.isArray(references) ? references : undefined,
  }
}
