// The schema in a file that `--value-schema` or `--key-schema` names: its format and its text.
import type { SchemaToRegister } from '../registry/serde/index.ts'
import { type CommandContext, readText } from './context.ts'

/** Other files are taken for Protobuf's descriptors. */
export function isSchemaText(path: string): boolean {
  return /\.(avsc|json|proto)$/i.test(path)
}

export function schemaOfFile(context: CommandContext, path: string): SchemaToRegister {
  const text = readText(context, path)
  if (!/\.(avsc|json)$/i.test(path)) return { type: 'PROTOBUF', text }
  // Avro's schemas are kept in .json files too.
  const isAvro = /\.avsc$/i.test(path) || /"type"\s*:\s*"record"/.test(text)
  return wrappedSchema(text) ?? { type: isAvro ? 'AVRO' : 'JSON', text }
}

/** A request to a registry, or its answer. Read as a JSON Schema it would allow every value. */
function wrappedSchema(text: string): SchemaToRegister | undefined {
  let json: Record<string, unknown> | null
  try {
    json = JSON.parse(text) as typeof json
  } catch {
    // The schema's own parser says what is wrong.
    return undefined
  }
  if (typeof json?.['schema'] !== 'string' || 'type' in json || '$schema' in json) return undefined
  const { schema, schemaType, references } = json
  return {
    type: schemaType === 'PROTOBUF' || schemaType === 'JSON' ? schemaType : 'AVRO',
    text: schema,
    // The registry checks them.
    references: Array.isArray(references) ? references : undefined,
  }
}

/** The import of a .proto file that a refusal names. */
export function missingImport(refusal: Error): string | undefined {
  return /the import "([^"]+)" is not among the references/.exec(refusal.message)?.[1]
}
