// Reads seed.yaml and samsa.yaml field by field. Every error names the file and the line. An error
// in a field also names the field's path.
import { isTooDeep } from '../../../base/json-nesting.ts'
import { closestMatch } from '../../../base/nearest.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { Document, LineCounter } from './bundled-yaml.ts'
import { HeapBudget, LARGER_HEAP } from './heap-limits.ts'

type Yaml = typeof import('./bundled-yaml.ts')

interface Source {
  readonly yaml: Yaml
  readonly file: string
  readonly lines: LineCounter
  /** The node that each alias refers to. */
  readonly targets: ReadonlyMap<unknown, unknown>
  /** The entries of each map with those of its merge key, or 'open' while they are collected. */
  readonly merged: Map<unknown, readonly Pair[] | 'open'>
  /** The length of the JSON that `Field.json` has created so far. */
  jsonCharacters: number
}

interface Pair {
  readonly key: unknown
  readonly value: unknown
}

const MAX_YAML_BYTES = 4 * 1024 * 1024
/** With aliases, a short file can describe a huge or an endless value. */
const MAX_INLINE_CHARACTERS = 4_000_000
const MAX_INLINE_NESTING = 100
const JSON_LITERAL =
  /^(?:true|True|TRUE|false|False|FALSE|Null|NULL|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/

const TOO_DEEP = 'the values are nested too deeply'

/** Replaces those messages of the parser that are unclear or could quote a password. */
const YAML_ERRORS: Readonly<Record<string, string>> = {
  BAD_DQ_ESCAPE: 'invalid escape sequence. Use single quotes around text with backslashes',
  UNEXPECTED_TOKEN: 'unexpected text. Put quotes around values with special characters',
  BAD_SCALAR_START: 'put quotes around text that starts with a special character, as in "|"',
  RESOURCE_EXHAUSTION: TOO_DEEP,
  MULTIPLE_DOCS: 'the file must contain only one document',
  TAG_RESOLVE_FAILED: 'the file cannot contain tags. Put quotes around text that starts with !',
}

/** Parses a YAML file and returns its root. Rejects with StartFailure. */
export async function parseYaml(file: string, text: string): Promise<Field> {
  const advice = 'Move its records into record files.'
  if (Buffer.byteLength(text) > MAX_YAML_BYTES)
    throw usageFailure(`${file} exceeds the limit of ${MAX_YAML_BYTES} bytes. ${advice}`)
  // The parser would take seconds to run out of stack.
  if (isTooDeep(text)) throw usageFailure(`${file}: Invalid YAML: ${TOO_DEEP}.`)
  const yaml = await import('./bundled-yaml.ts')
  if (!new HeapBudget().takeYaml(new yaml.Lexer().lex(text)))
    throw usageFailure(`${file} has too many values for the heap. ${advice} ${LARGER_HEAP}`)
  const lines = new yaml.LineCounter()
  // The failsafe schema keeps scalars as written, so that 007 and 64-bit integers stay intact.
  const options = { schema: 'failsafe', lineCounter: lines, prettyErrors: false } as const
  const document = yaml.parseDocument(text.replaceAll(/\r\n?/g, '\n'), options)
  // The parser drops an unknown tag, so `!env PASSWORD` would become the text PASSWORD.
  const tags = document.warnings.filter(({ code }) => code === 'TAG_RESOLVE_FAILED')
  const [error] = [...document.errors, ...tags]
  if (error === undefined) {
    const targets = aliasTargets(yaml, document)
    const source = { yaml, file, lines, targets, merged: new Map(), jsonCharacters: 0 }
    return new Field(source, document.contents)
  }
  const why = YAML_ERRORS[error.code] ?? error.message.replace(/\.$/, '')
  throw usageFailure(`${file}:${lines.linePos(error.pos[0]).line}: Invalid YAML: ${why}.`)
}

/** Resolves all aliases in one pass. The parser would search the document again for each. */
function aliasTargets(yaml: Yaml, document: Document): Map<unknown, unknown> {
  const anchors = new Map<string, unknown>()
  const targets = new Map<unknown, unknown>()
  yaml.visit(document, {
    Node(_, node) {
      if (yaml.isAlias(node)) targets.set(node, anchors.get(node.source))
      else if (node.anchor) anchors.set(node.anchor, node)
    },
  })
  return targets
}

/** A value in the file. Its methods throw StartFailure if the value has the wrong form. */
export class Field {
  readonly #source: Source
  readonly #node: unknown
  readonly #path: string
  /** The index in the text that errors point to. */
  readonly #start: number

  constructor(source: Source, node: unknown, path = '', start = 0) {
    this.#source = source
    this.#node = source.yaml.isAlias(node) ? source.targets.get(node) : node
    this.#path = path
    this.#start = start
    if (node !== null && this.#node === undefined) {
      this.fail(
        'This YAML alias refers to an anchor that is not defined. If you meant text that ' +
          'starts with *, put it in quotes.',
      )
    }
  }

  get isMap(): boolean {
    return this.#source.yaml.isMap(this.#node)
  }

  /** Whether the field has no value, as in `orders:` or `orders: null`. */
  get isEmpty(): boolean {
    const node = this.#node
    if (!this.#source.yaml.isScalar(node)) return node === null
    return node.type === 'PLAIN' && ['', '~', 'null'].includes(String(node.value))
  }

  /** The file and the line, such as `seed.yaml:3`. */
  get place(): string {
    const { file, lines } = this.#source
    return `${file}:${lines.linePos(this.#start).line || 1}`
  }

  fail(message: string): never {
    throw usageFailure(this.located(message))
  }

  /** Puts the file, the line and the field's path in front of the message. */
  located(message: string): string {
    return `${this.place}: ${this.#path === '' ? '' : `${this.#path}: `}${message}`
  }

  text(): string {
    if (this.isEmpty) this.fail('The value is missing.')
    const node = this.#node
    if (this.#source.yaml.isScalar(node)) return String(node.value)
    return this.fail(`Expected a single value, but found ${this.isMap ? 'a map' : 'a list'}.`)
  }

  integer(min: number, max: number): number {
    const text = this.text()
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text)
    return this.fail(`Invalid value '${text}': expected an integer from ${min} to ${max}.`)
  }

  /** Returns the matching choice, ignoring case, hyphens and underscores. */
  oneOf<Choice extends string>(choices: readonly Choice[]): Choice {
    const text = this.text()
    const plain = (word: string): string => word.toUpperCase().replaceAll(/[-_]/g, '')
    const found = choices.find((choice) => plain(choice) === plain(text))
    return found ?? this.fail(`Invalid value '${text}': expected one of ${choices.join(', ')}.`)
  }

  /**
   * Returns the items of a list. An empty value has no items, and any other value counts as a list
   * of one item.
   */
  items(): Field[] {
    const node = this.#node
    if (!this.#source.yaml.isSeq(node)) return this.isEmpty ? [] : [this]
    return node.items.map(
      (item, i) => new Field(this.#source, item, `${this.#path}[${i}]`, this.#startOf(item)),
    )
  }

  /** Returns the entries of a map whose keys the user chooses. */
  entries(): [string, Field][] {
    if (this.isEmpty) return []
    return this.#pairs().map(({ key, value }) => {
      const start = this.#startOf(key)
      const name = new Field(this.#source, key, this.#path, start)
      const text = this.#source.yaml.isScalar(key) ? String(key.value) : name.text()
      if (text === '') name.fail('A name is empty.')
      const path = this.#path === '' ? text : `${this.#path}.${text}`
      return [text, new Field(this.#source, value, path, start)]
    })
  }

  /** Returns the fields of a map that may have only these keys, and `ignored` ones. */
  fields<Name extends string>(
    names: readonly Name[],
    ignored?: RegExp,
  ): Partial<Record<Name, Field>> {
    const found: Partial<Record<Name, Field>> = {}
    for (const [key, field] of this.entries()) {
      if (ignored?.test(key)) continue
      const name = names.find((each) => each === key)
      if (name === undefined) field.fail(`Unknown field. ${suggestion(key, names)}`)
      else found[name] = field
    }
    return found
  }

  /** Returns `field`, or fails because this map lacks it. */
  required(name: string, field: Field | undefined): Field {
    return field ?? this.fail(`The field ${name} is missing.`)
  }

  /**
   * Returns the value as JSON. Unquoted text is a number only if JSON would write it the same way,
   * so 007 stays text, and numbers keep their digits. As in YAML 1.2, `no` is text.
   */
  json(depth = 0): string {
    const { yaml } = this.#source
    const node = this.#node
    if (depth > MAX_INLINE_NESTING) {
      this.#failBriefly(`The value is nested more than ${MAX_INLINE_NESTING} levels deep.`)
    }
    if (yaml.isSeq(node)) {
      const items = this.items().map((item) => item.json(depth + 1))
      return `${this.#countToken('[')}${items.join()}]`
    }
    if (this.isMap) {
      const members = this.entries().map(([name, field]) => {
        // YAML reads {a:1} as the name "a:1", and {price: 12,50} as two fields.
        if (field.#node === null) {
          field.fail(
            'This field has no value. Put a space after each colon, and quotes around text that ' +
              'contains a comma.',
          )
        }
        return `${this.#countToken(JSON.stringify(name))}:${field.json(depth + 1)}`
      })
      return `${this.#countToken('{')}${members.join()}}`
    }
    if (this.isEmpty) return this.#countToken('null')
    const isPlain = yaml.isScalar(node) && node.type === 'PLAIN' && node.tag === undefined
    const text = this.text()
    const literal = /^[TFN]/.test(text) ? text.toLowerCase() : text
    return this.#countToken(isPlain && JSON_LITERAL.test(text) ? literal : JSON.stringify(text))
  }

  /** Counts a token, with its punctuation, toward the limit. */
  #countToken(json: string): string {
    this.#source.jsonCharacters += json.length + 4
    if (this.#source.jsonCharacters <= MAX_INLINE_CHARACTERS) return json
    return this.#failBriefly(
      `The records in this file exceed the limit of ${MAX_INLINE_CHARACTERS / 1e6} MB. Move ` +
        'them to a record file.',
    )
  }

  /** Omits the path, which can be very long. */
  #failBriefly(message: string): never {
    return new Field(this.#source, null, '', this.#start).fail(message)
  }

  /** Returns the entries of a map. Its own take precedence over those that `<<` merges into it. */
  #pairs(): readonly Pair[] {
    const { yaml, merged } = this.#source
    const node = this.#node
    if (!yaml.isMap(node)) return this.fail('Expected a map of NAME: VALUE entries.')
    const isMerge = ({ key }: Pair) =>
      yaml.isScalar(key) && key.type === 'PLAIN' && key.value === '<<'
    const merge = node.items.find(isMerge)
    const known = merge === undefined ? node.items : merged.get(node)
    if (known === 'open') this.fail('This map is merged into itself.')
    if (known !== undefined) return known
    merged.set(node, 'open')
    const others = new Field(this.#source, merge!.value, this.#path, this.#startOf(merge!.key))
    const byName = new Map<unknown, Pair>()
    for (const pair of [node.items, ...others.items().map((other) => other.#pairs())].flat()) {
      const name = yaml.isScalar(pair.key) ? pair.key.value : pair.key
      if (pair !== merge && !byName.has(name)) byName.set(name, pair)
    }
    const pairs = [...byName.values()]
    merged.set(node, pairs)
    return pairs
  }

  #startOf(node: unknown): number {
    return (node as { readonly range?: readonly number[] } | null)?.range?.[0] ?? this.#start
  }
}

/** Returns a sentence that suggests the nearest of the known names, or lists them. */
export function suggestion(name: string, known: readonly string[]): string {
  const near = closestMatch(name, known)
  if (near !== undefined) return `Did you mean ${near}?`
  if (known.length === 0) return `Declare it in seed.yaml.`
  return `Expected one of ${known.slice(0, 10).join(', ')}${known.length > 10 ? ', ...' : '.'}`
}
