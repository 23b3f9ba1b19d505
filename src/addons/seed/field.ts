// Reads seed.yaml field by field. Every error names the file and the line. An error in a field also
// names the field's path.
import { nearest } from '../../config/nearest.ts'
import { usageFailure } from '../../config/start-failure.ts'
import type { Document, LineCounter } from './bundled-yaml.ts'

type Yaml = typeof import('./bundled-yaml.ts')

interface Source {
  readonly yaml: Yaml
  readonly file: string
  readonly document: Document
  readonly lines: LineCounter
}

/** Replaces those messages of the parser that are unclear or could quote a password. */
const YAML_ERRORS: Readonly<Record<string, string>> = {
  BAD_DQ_ESCAPE: 'invalid escape sequence. Use single quotes around text with backslashes',
  UNEXPECTED_TOKEN: 'unexpected text. Put quotes around values with special characters',
  MULTIPLE_DOCS: 'the file must contain only one document',
  TAG_RESOLVE_FAILED: 'a seed cannot contain tags. Put quotes around text that starts with !',
}

/** Parses a YAML file and returns its root. Rejects with StartFailure. */
export async function parseYaml(file: string, text: string): Promise<Field> {
  const yaml = await import('./bundled-yaml.ts')
  const lines = new yaml.LineCounter()
  // The failsafe schema keeps scalars as written, so that 007 and 64-bit integers stay intact.
  const options = { schema: 'failsafe', lineCounter: lines, prettyErrors: false } as const
  const document = yaml.parseDocument(text.replaceAll(/\r\n?/g, '\n'), options)
  // The parser drops an unknown tag, so `!env PASSWORD` would become the text PASSWORD.
  const tags = document.warnings.filter(({ code }) => code === 'TAG_RESOLVE_FAILED')
  const [error] = [...document.errors, ...tags]
  if (error === undefined) return new Field({ yaml, file, document, lines }, document.contents)
  const why = YAML_ERRORS[error.code] ?? error.message.replace(/\.$/, '')
  throw usageFailure(`${file}:${lines.linePos(error.pos[0]).line}: Invalid YAML: ${why}.`)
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
    this.#node = source.yaml.isAlias(node) ? node.resolve(source.document) : node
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

  fail(message: string): never {
    const { file, lines } = this.#source
    const path = this.#path === '' ? '' : `${this.#path}: `
    throw usageFailure(`${file}:${lines.linePos(this.#start).line || 1}: ${path}${message}`)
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
    const node = this.#node
    if (this.isEmpty) return []
    if (!this.#source.yaml.isMap(node)) return this.fail('Expected a map of NAME: VALUE entries.')
    return node.items.map(({ key, value }) => {
      const start = this.#startOf(key)
      const name = new Field(this.#source, key, this.#path, start)
      const text = this.#source.yaml.isScalar(key) ? String(key.value) : name.text()
      if (text === '') name.fail('A name is empty.')
      const path = this.#path === '' ? text : `${this.#path}.${text}`
      return [text, new Field(this.#source, value, path, start)]
    })
  }

  /** Returns the fields of a map that may have only these keys. */
  fields<Name extends string>(names: readonly Name[]): Partial<Record<Name, Field>> {
    const found: Partial<Record<Name, Field>> = {}
    for (const [key, field] of this.entries()) {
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

  #startOf(node: unknown): number {
    return (node as { readonly range?: readonly number[] } | null)?.range?.[0] ?? this.#start
  }
}

/** Returns a sentence that suggests the nearest of the known names, or lists them. */
export function suggestion(name: string, known: readonly string[]): string {
  const near = nearest(name, known)
  if (near !== undefined) return `Did you mean ${near}?`
  if (known.length === 0) return `Declare it in seed.yaml.`
  return `Expected one of ${known.slice(0, 10).join(', ')}${known.length > 10 ? ', ...' : '.'}`
}
