// Classifies a JSON Schema into the kinds that Confluent's compatibility rules use. A schema with
// several kinds of constraint becomes an `allOf` of them, and a list of types becomes an `anyOf`.
import type { Json, JsonObject } from '../json.ts'
import { type JsonSchema, type Subschema } from './document.ts'

export interface Shape {
  readonly kind:
    | ('anything' | 'nothing' | 'reference' | 'enum' | 'const' | 'not' | 'if')
    | ('null' | 'boolean' | 'object' | 'array' | 'number' | 'string')
    | ('allOf' | 'anyOf' | 'oneOf')
  readonly keywords: JsonObject
  readonly isInteger?: boolean
  /**
   * The subschemas of an allOf, anyOf or oneOf. A `Shape` is synthesized by this file, whereas a
   * `Subschema` is written in the schema.
   */
  readonly parts?: readonly (Shape | Subschema)[]
}

const ANYTHING: Shape = { kind: 'anything', keywords: new Map() }
const NOTHING: Shape = { kind: 'nothing', keywords: new Map() }

/** The keywords from which a kind is inferred if the schema's `type` does not name it. */
export const KIND_KEYWORDS = Object.entries({
  array:
    'items prefixItems additionalItems unevaluatedItems minItems maxItems uniqueItems contains',
  object: `properties required minProperties maxProperties dependencies dependentRequired
    dependentSchemas patternProperties additionalProperties unevaluatedProperties propertyNames`,
  number: 'minimum maximum exclusiveMinimum exclusiveMaximum multipleOf',
  string: 'minLength maxLength pattern format',
  if: 'if then else',
}).map(([kind, keys]) => [kind as Shape['kind'], keys.split(/\s+/)] as const)

export class Shapes {
  readonly schema: JsonSchema
  readonly #cache = new Map<JsonObject, Shape>()

  constructor(schema: JsonSchema) {
    this.schema = schema
  }

  /**
   * Returns the shape of a subschema, following at most one `$ref`. Repeated calls return the same
   * object.
   */
  of(part: Shape | Subschema): Shape {
    const shape = this.#own(part)
    return shape.kind === 'reference' ? this.#own(this.schema.targetOf(shape.keywords)!) : shape
  }

  #own(part: Shape | Subschema): Shape {
    if (typeof part === 'boolean') return part ? ANYTHING : NOTHING
    if (!(part instanceof Map)) return part
    if (!this.#cache.has(part)) this.#cache.set(part, this.#classify(part))
    return this.#cache.get(part)!
  }

  #classify(keywords: JsonObject): Shape {
    const parts: Shape[] = []
    if (this.schema.targetOf(keywords) !== undefined) parts.push({ kind: 'reference', keywords })
    if (parts.length > 0 && !this.schema.isModern(keywords)) return parts[0]!
    for (const kind of ['enum', 'const', 'not'] as const)
      if (keywords.has(kind)) parts.push({ kind, keywords })
    for (const kind of ['allOf', 'anyOf', 'oneOf'] as const) {
      if (keywords.has(kind))
        parts.push({ kind, keywords, parts: keywords.get(kind) as Subschema[] })
    }
    const type = keywords.get('type') ?? []
    const typed = [...new Set<Json>(Array.isArray(type) ? type : [type])].map((name): Shape => {
      return name === 'integer'
        ? { kind: 'number', keywords, isInteger: true }
        : { kind: name as Shape['kind'], keywords }
    })
    if (typed.length > 0)
      parts.push(Array.isArray(type) ? { kind: 'anyOf', keywords, parts: typed } : typed[0]!)
    for (const [kind, keys] of KIND_KEYWORDS) {
      const isTold = keys.some(
        (key) => keywords.has(key) && !(key === 'format' && this.schema.isModern(keywords)),
      )
      if (isTold && !typed.some((each) => each.kind === kind)) parts.push({ kind, keywords })
    }
    return parts.length > 1 ? { kind: 'allOf', keywords, parts } : (parts[0] ?? ANYTHING)
  }
}
