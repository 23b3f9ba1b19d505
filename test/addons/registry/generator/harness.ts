// Generates records from schema text, for the generator's tests.
import { parseSchema, type SchemaType } from '../../../../src/addons/registry/formats/format.ts'
import { recordGenerator, textsOf } from '../../../../src/addons/registry/generator/index.ts'
import { recordTypeOf } from '../../../../src/addons/registry/serde/index.ts'

export const NOW = Date.UTC(2026, 2, 4, 5, 6, 7, 890)

interface Options {
  first?: number
  count?: number
  seed?: number
  set?: Record<string, string>
  keyField?: string
  key?: unknown
  warn?: (notice: string) => void
  references?: { name: string; text: string }[]
}

export function records(type: SchemaType, schema: unknown, options: Options = {}) {
  const { first = 0, count = 20, seed = 1, set = {}, keyField, key, references = [] } = options
  const typeOf = (each: unknown) => {
    const text = type === 'PROTOBUF' ? String(each) : JSON.stringify(each)
    return recordTypeOf(parseSchema({ type, text, references }), undefined)
  }
  const generate = recordGenerator({
    value: { type: typeOf(schema), fixed: new Map(Object.entries(set)) },
    key: key === undefined ? undefined : { type: typeOf(key) },
    keyField,
    warn: (notice) => options.warn?.(notice),
    randomSeed: seed,
    advice: (_, path) => `Set ${path}.`,
  })
  return Array.from({ length: count }, (_, index) => textsOf(generate(first + index, NOW)))
}

export function values(type: SchemaType, schema: unknown, options: Options = {}) {
  return records(type, schema, options).map(({ value }) => JSON.parse(value))
}
