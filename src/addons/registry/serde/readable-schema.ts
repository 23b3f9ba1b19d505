// Formats schema text for reading. Registries return Avro and JSON schemas on a single line.
import { type Json, jsonText, parseJson } from '../formats/json.ts'

const MAX_LINE_LENGTH = 100
const INDENT = '  '

/**
 * Indents a schema that is written in JSON, and keeps its numbers and property order. Other text,
 * such as a Protobuf schema, is returned unchanged apart from line endings and trailing whitespace.
 */
export function readableSchema(text: string): string {
  try {
    return formatIndented(parseJson(text, { hasComments: true }), '')
  } catch {
    return text.replaceAll('\r\n', '\n').trimEnd()
  }
}

/**
 * Formats a value as indented JSON. A short inner value without nested objects, such as a typical
 * Avro field, stays on one line.
 */
function formatIndented(value: Json, indent: string): string {
  if (!Array.isArray(value) && !(value instanceof Map)) return jsonText(value)
  const inner = indent + INDENT
  const items = Array.isArray(value)
    ? value.map((item) => formatIndented(item, inner))
    : Array.from(value, ([name, item]) => `${JSON.stringify(name)}: ${formatIndented(item, inner)}`)
  const [open, close] = Array.isArray(value) ? '[]' : '{}'
  if (items.length === 0) return `${open}${close}`
  const line = Array.isArray(value) ? `[${items.join(', ')}]` : `{ ${items.join(', ')} }`
  const isFlat = indent !== '' && ![...value.values()].some(hasObject)
  if (isFlat && indent.length + line.length <= MAX_LINE_LENGTH) return line
  return `${open}\n${items.map((item) => inner + item).join(',\n')}\n${indent}${close}`
}

function hasObject(value: Json): boolean {
  return value instanceof Map || (Array.isArray(value) && value.some(hasObject))
}
