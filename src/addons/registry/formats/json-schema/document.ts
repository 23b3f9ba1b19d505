// Parses a JSON Schema (drafts 4 to 2020-12) with its references. It checks the value type of each
// keyword and resolves each `$ref`, using only the given texts.
import { PatternError } from '../../../../../base/java-pattern.ts'
import { describeJson, type Json, JsonNumber, type JsonObject, parseJson } from '../json.ts'
import { InvalidSchema, quoted, truncateText, UnresolvedName } from '../errors.ts'
import { declaredDraft, type Draft, isModern, isUnknownIn } from './drafts.ts'
import { compilePattern, type Pattern } from './pattern.ts'

export type Subschema = boolean | JsonObject

const TYPES = ['null', 'boolean', 'object', 'array', 'number', 'integer', 'string']
const REFERENCE_KEYWORDS = ['$ref', '$dynamicRef', '$recursiveRef']

const words = (text: string) => new Set(text.split(/\s+/))
const HOLDS_ONE = words(`additionalProperties additionalItems unevaluatedProperties items contains
  unevaluatedItems propertyNames not if then else`)
const HOLDS_LIST = words('allOf anyOf oneOf prefixItems')
const HOLDS_NAMED = words('properties patternProperties definitions $defs dependentSchemas')
const COUNTS = words(`minLength maxLength minItems maxItems minProperties maxProperties minContains
  maxContains`)
const NUMBERS = words('minimum maximum multipleOf exclusiveMinimum exclusiveMaximum')

/** The base URI of a schema without `$id`. */
const DEFAULT_BASE_URI = 'registry://schemas/'
const MAX_ADDRESS_LENGTH = 500
const MAX_PATTERN_LENGTH = 10_000
const MAX_PATTERNS = 5000

/** A schema resource: a schema with its own base URI. */
interface Resource {
  readonly address: string
  readonly schema: Json
  readonly anchors: Map<string, JsonObject>
  readonly draft: Draft
  /**
   * The enclosing resource, set if the draft ignores this resource's `$id` or `id`. A `$ref` is
   * then resolved against `base` first, and against this resource as a fallback, because earlier
   * releases always used the ignored identifier.
   */
  readonly base?: Resource | undefined
}

export class JsonSchema {
  /** The root schema, without the keywords that its draft ignores. */
  readonly root: Subschema
  readonly #text: string
  readonly #references: readonly { name: string; text: string }[]
  readonly #hasDraft7Keywords: boolean
  readonly #unresolved = new Map<JsonObject, string>()
  /** The keywords that were removed from each schema. A `$ref` may still point into them. */
  readonly #ignored = new Map<JsonObject, JsonObject>()
  /** The members of ignored `$defs`. They are read only if a `$ref` needs them. */
  readonly #unreadDefs = new Map<JsonObject, { resource: Resource; place: string }>()
  readonly #modernSchemas = new Set<JsonObject>()
  readonly #resources = new Map<string, Resource>()
  readonly #targets = new Map<JsonObject, Subschema>()
  readonly #visited = new Set<JsonObject>()
  readonly #pendingRefs: { from: JsonObject; to: string; resource: Resource }[] = []
  readonly #patterns = new Map<string, Pattern | undefined>()

  /**
   * Stored schemas from Confluent's registry may contain a `$ref` to a web address. Unless `isNew`
   * is set, an unresolved `$ref` accepts any value.
   */
  constructor(
    text: string,
    references: readonly { name: string; text: string }[],
    isNew: boolean,
    hasDraft7Keywords = false,
  ) {
    this.#references = references
    this.#hasDraft7Keywords = hasDraft7Keywords
    const root = read(text)
    const home = this.#add(root, DEFAULT_BASE_URI, undefined)
    this.#text = text
    this.root = root as Subschema
    for (const { name, text: other } of references) {
      const resource = this.#add(read(other), resolveUri(name, home.address), home.draft)
      this.#resources.set(resolveUri(name, DEFAULT_BASE_URI), resource)
    }
    for (const { from, to, resource } of this.#pendingRefs) {
      const isMetaSchema = /^https?:\/\/json-schema\.org\//.test(to)
      let target = this.#resolve(to, resource)
      if (target === undefined && !isMetaSchema) {
        // Reading a member may add nested ones, which this loop also reaches.
        for (const member of this.#unreadDefs.keys()) this.#readMember(member)
        target = this.#resolve(to, resource)
      }
      if (target === undefined && isNew && !isMetaSchema) {
        throw new UnresolvedName(
          `Cannot resolve the $ref ${quoted(to)} in the schema or its references.`,
        )
      }
      if (target === undefined) this.#unresolved.set(from, to)
      this.#targets.set(from, target ?? true)
    }
  }

  /** Returns the schema as it was written, with all keywords. */
  written(): Json {
    return this.#ignored.size === 0 ? this.root : read(this.#text)
  }

  /**
   * Whether this subschema uses draft 2019-09 or later, in which the sibling keywords of a `$ref`
   * apply.
   */
  isModern(schema: JsonObject): boolean {
    return this.#modernSchemas.has(schema)
  }

  /**
   * Returns this schema with the keywords of draft 7, such as `const` and `if`, in effect even if
   * it declares an earlier draft. Some validators read schemas in this way.
   */
  withDraft7Keywords(): JsonSchema {
    const ignored = [...this.#ignored.values()].flatMap((keywords) => [...keywords.keys()])
    if (ignored.every((key) => isUnknownIn(7, key))) return this
    try {
      return new JsonSchema(this.#text, this.#references, false, true)
    } catch (error) {
      if (error instanceof InvalidSchema) return this
      throw error
    }
  }

  /** Returns the subschema's `$ref` if its target is unknown, so that it accepts any value. */
  unresolvedReference(schema: JsonObject): string | undefined {
    return this.#unresolved.get(schema)
  }

  unresolvedReferences(): string[] {
    return [...new Set(this.#unresolved.values())]
  }

  targetOf(schema: JsonObject): Subschema | undefined {
    return this.#targets.get(schema)
  }

  /** Returns undefined for a pattern that cannot be matched here, such as `\p{InGreek}`. */
  pattern(source: string): Pattern | undefined {
    if (!this.#patterns.has(source)) this.#patterns.set(source, compileWithinLimit(source))
    if (this.#patterns.size > MAX_PATTERNS)
      fail(`The schema exceeds the limit of ${MAX_PATTERNS} different regular expressions`)
    return this.#patterns.get(source)
  }

  #add(schema: Json, address: string, defaultDraft: Draft): Resource {
    const draft = declaredDraft(schema) ?? defaultDraft
    const resource: Resource = { address, schema, anchors: new Map(), draft }
    this.#resources.set(address, resource)
    const own = this.#visit(schema, resource, '#')
    this.#resources.set(address, own)
    return own
  }

  #visit(schema: Json | undefined, enclosing: Resource, place: string): Resource {
    if (typeof schema === 'boolean') return enclosing
    if (!(schema instanceof Map)) {
      fail(
        `${truncateText(place)} must be a schema (an object or a boolean), but is ` +
          describeJson(schema),
      )
    }
    if (this.#visited.has(schema)) return enclosing
    this.#visited.add(schema)
    const resource = this.#identify(schema, enclosing)
    if (isModern(resource.draft)) this.#modernSchemas.add(schema)
    this.#removeUnknown(schema, resource, place)
    for (const [key, value] of schema) this.#keyword(key, value, resource, `${place}/${key}`)
    const to = REFERENCE_KEYWORDS.map((key) => schema.get(key)).find(
      (each) => typeof each === 'string',
    )
    if (to !== undefined) this.#pendingRefs.push({ from: schema, to, resource })
    return resource
  }

  #removeUnknown(schema: JsonObject, resource: Resource, place: string): void {
    for (const [key, value] of schema) {
      if (!isUnknownIn(resource.draft, key)) continue
      if (this.#hasDraft7Keywords && !isUnknownIn(7, key)) continue
      schema.delete(key)
      this.#ignored.set(
        schema,
        (this.#ignored.get(schema) ?? new Map<string, Json>()).set(key, value),
      )
      for (const [name, each] of key === '$defs' && value instanceof Map ? value : []) {
        if (each instanceof Map)
          this.#unreadDefs.set(each, { resource, place: `${place}/$defs/${name}` })
      }
    }
  }

  #readMember(schema: JsonObject): void {
    const unread = this.#unreadDefs.get(schema)
    this.#unreadDefs.delete(schema)
    if (unread !== undefined) this.#visit(schema, unread.resource, unread.place)
  }

  #identify(schema: JsonObject, enclosing: Resource): Resource {
    const id = schema.get('$id') ?? schema.get('id')
    const [path = '', fragment] = typeof id === 'string' ? id.split('#') : []
    let resource = enclosing
    if (path !== '') {
      const draft = declaredDraft(schema) ?? enclosing.draft
      const isOfOtherDraft = draft !== undefined && !schema.has(draft === 4 ? 'id' : '$id')
      const isIgnored = isOfOtherDraft || (schema.has('$ref') && !isModern(draft))
      const base = isIgnored ? (enclosing.base ?? enclosing) : undefined
      resource = {
        address: resolveUri(path, enclosing.address),
        schema,
        anchors: new Map(),
        draft,
        base,
      }
      const known = this.#resources.get(resource.address)
      if (known === undefined || known.schema === schema)
        this.#resources.set(resource.address, resource)
    }
    for (const anchor of [fragment, schema.get('$anchor'), schema.get('$dynamicAnchor')]) {
      if (typeof anchor === 'string') resource.anchors.set(anchor, schema)
    }
    return resource
  }

  #keyword(key: string, value: Json, resource: Resource, place: string): void {
    const must = (what: string) =>
      fail(`${truncateText(place)} must be ${what}, but is ${describeJson(value)}`)
    if (HOLDS_LIST.has(key) || (key === 'items' && Array.isArray(value))) {
      if (!Array.isArray(value)) return must('an array')
      for (const [i, each] of value.entries()) this.#visit(each, resource, `${place}/${i}`)
    } else if (HOLDS_ONE.has(key)) this.#visit(value, resource, place)
    else if (HOLDS_NAMED.has(key) || key === 'dependencies' || key === 'dependentRequired') {
      if (!(value instanceof Map)) return must('an object')
      for (const [name, each] of value) {
        if (key === 'patternProperties') this.pattern(name)
        const isList = !HOLDS_NAMED.has(key) && (key === 'dependentRequired' || Array.isArray(each))
        if (isList) this.#keyword('required', each, resource, `${place}/${name}`)
        else this.#visit(each, resource, `${place}/${name}`)
      }
    } else if (key === 'type') {
      const types = Array.isArray(value) ? value : [value]
      const isKnown = types.every((type) => typeof type === 'string' && TYPES.includes(type))
      if (!isKnown) must(`one of ${TYPES.join(', ')}`)
    } else if (key === 'required') {
      if (!Array.isArray(value) || value.some((name) => typeof name !== 'string'))
        must('an array of names')
    } else if (key === 'enum') {
      if (!Array.isArray(value)) must('an array')
    } else if (key === 'pattern' || key === '$ref') {
      if (typeof value !== 'string') return must('a string')
      if (key === 'pattern') this.pattern(value)
    } else if (COUNTS.has(key) || NUMBERS.has(key)) {
      const isOfDraft4 = typeof value === 'boolean' && key.startsWith('exclusive')
      if (!(value instanceof JsonNumber) && !isOfDraft4) must('a number')
    }
  }

  #resolve(reference: string, from: Resource): Subschema | undefined {
    return (from.base && this.#find(reference, from.base)) ?? this.#find(reference, from)
  }

  #find(reference: string, from: Resource): Subschema | undefined {
    const hash = reference.includes('#') ? reference.indexOf('#') : reference.length
    const path = reference.slice(0, hash)
    const fragment = decodeFragment(reference.slice(hash + 1))
    const resource =
      path === ''
        ? from
        : (this.#resources.get(resolveUri(path, from.address)) ??
          this.#resources.get(resolveUri(path, DEFAULT_BASE_URI)))
    if (resource === undefined) return undefined
    const isPointer = fragment === '' || fragment.startsWith('/')
    if (!isPointer) return resource.anchors.get(fragment)
    let target: Json | undefined = resource.schema
    for (const part of fragment === '/' ? [] : fragment.split('/').slice(1)) {
      const key = part.replaceAll('~1', '/').replaceAll('~0', '~')
      target =
        target instanceof Map
          ? (this.#ignored.get(target)?.get(key) ?? target.get(key))
          : Array.isArray(target)
            ? target[Number(key)]
            : undefined
      // The pointer may pass through an unread `$defs` member, whose `$id` sets the base URI.
      if (target instanceof Map) this.#readMember(target)
    }
    if (target === undefined) return undefined
    // The target may be nested under a keyword that JSON Schema does not define, so it may not have
    // been visited yet.
    this.#visit(target, resource, reference)
    return target as Subschema
  }
}

function read(text: string): Json {
  try {
    return parseJson(text)
  } catch (error) {
    return fail(`The schema is not valid JSON: ${(error as Error).message}`)
  }
}

function resolveUri(path: string, base: string): string {
  const address = URL.canParse(path, base) ? new URL(path, base).href : path
  if (address.length > MAX_ADDRESS_LENGTH) {
    fail(`The URI ${quoted(address)} exceeds the limit of ${MAX_ADDRESS_LENGTH} characters`)
  }
  return address.replace(/#$/, '')
}

function decodeFragment(fragment: string): string {
  if (!fragment.includes('%')) return fragment
  try {
    return decodeURIComponent(fragment)
  } catch {
    return fragment
  }
}

function compileWithinLimit(source: string): Pattern | undefined {
  if (source.length > MAX_PATTERN_LENGTH) {
    fail(`The pattern ${quoted(source)} exceeds the limit of ${MAX_PATTERN_LENGTH} characters`)
  }
  try {
    return compilePattern(source)
  } catch (error) {
    if (!(error instanceof PatternError)) throw error
    try {
      // This only checks the syntax. The pattern is never run.
      RegExp(source)
      return undefined
    } catch {
      return fail(
        `The pattern ${quoted(source)} is not a valid regular expression: ${error.message}`,
      )
    }
  }
}

function fail(problem: string): never {
  throw new InvalidSchema(`${problem}.`)
}
