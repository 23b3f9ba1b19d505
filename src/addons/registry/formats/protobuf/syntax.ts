// Parses a .proto file (proto2, proto3 or editions) into its declarations. Names are kept as
// written, and link.ts resolves them.
//
// The keywords `local` and `export` of edition 2024 are stored but not enforced.
import { Tokens } from './tokens.ts'

export const MAX_FIELD_NUMBER = 536_870_911
export const MAX_ENUM_NUMBER = 2_147_483_647
/**
 * The maximum nesting of messages, as in protoc. It also limits the brackets in an option's value.
 */
export const MAX_DECLARATION_DEPTH = 32

export type OptionValue =
  /** A 'word' is an unquoted value: a number, a boolean or an enum value name. */
  | { readonly kind: 'string' | 'word'; readonly text: string }
  | { readonly kind: 'list'; readonly items: readonly OptionValue[] }
  | { readonly kind: 'message'; readonly entries: ReadonlyMap<string, OptionValue> }
export interface Option {
  /** `(a.b).c` has the parts `(a.b)` and `c`. */
  readonly name: readonly string[]
  readonly value: OptionValue
}
export interface Field {
  readonly label: string | undefined
  /** The type name. For a map, this is the type of its values. */
  readonly type: string
  readonly mapKey: string | undefined
  readonly name: string
  readonly number: number
  readonly options: readonly Option[]
  readonly oneof: Oneof | undefined
  readonly group: Message | undefined
}
export interface Oneof {
  readonly name: string
  readonly options: Option[]
}
/** A range of numbers, inclusive at both ends. */
export type Range = readonly [from: number, to: number]
export type Reserved = readonly (Range | string)[]
export interface Extend {
  readonly type: string
  readonly fields: Field[]
}
/** A file or a message. */
export interface Container {
  readonly messages: Message[]
  readonly enums: Enum[]
  readonly extends: Extend[]
  readonly options: Option[]
}
export type Visibility = 'local' | 'export'
export interface Message extends Container {
  readonly name: string
  readonly visibility?: Visibility | undefined
  /** All fields, including those inside oneofs. */
  readonly fields: Field[]
  readonly reserved: Reserved[]
  readonly extensions: { readonly ranges: readonly Range[]; readonly options: readonly Option[] }[]
}
export interface Enum {
  readonly name: string
  readonly visibility?: Visibility | undefined
  readonly values: { name: string; number: number; options: readonly Option[] }[]
  readonly reserved: Reserved[]
  readonly options: Option[]
}
interface Rpc {
  readonly name: string
  readonly request: { readonly type: string; readonly isStream: boolean }
  readonly response: Rpc['request']
  readonly options: Option[]
}
export interface Service {
  readonly name: string
  readonly rpcs: Rpc[]
  readonly options: Option[]
}
export interface Import {
  readonly path: string
  /** `option` imports a file only for its custom options. */
  readonly modifier: 'public' | 'option' | undefined
}
export interface ProtoFile extends Container {
  syntax: string | undefined
  edition: string | undefined
  package: string
  readonly imports: Import[]
  readonly services: Service[]
}

export function parseProto(source: string): ProtoFile {
  return new Parser(source).file()
}

export function optionText(options: readonly Option[], name: string): string | undefined {
  const value = options.findLast((option) => option.name.join('.') === name)?.value
  return value !== undefined && 'text' in value ? value.text : undefined
}

/** Returns a feature of an edition, given as `features.name = X` or as `features = { name: X }`. */
export function featureText(options: readonly Option[], name: string): string | undefined {
  const aggregated = options.flatMap((option) => {
    const isAggregate = option.name.join('.') === 'features' && option.value.kind === 'message'
    const value = isAggregate ? option.value.entries.get(name) : undefined
    return value === undefined ? [] : { name: [name], value }
  })
  return optionText(options, `features.${name}`) ?? optionText(aggregated, name)
}

/** Parses a decimal, hexadecimal or octal integer. Returns undefined for anything else. */
export function integerOf(word: string): bigint | undefined {
  const [, sign, digits] =
    /^(-?)(0[xX][\da-fA-F]{1,32}|0[0-7]{0,32}|[1-9]\d{0,32})$/.exec(word) ?? []
  if (digits === undefined) return undefined
  const value = BigInt(digits.replace(/^0(?=\d)/, '0o'))
  return sign === '-' ? -value : value
}

const LABELS = new Set(['optional', 'required', 'repeated'])
const NO_OPTIONS: readonly Option[] = []

function emptyContainer(): Container {
  return { messages: [], enums: [], extends: [], options: [] }
}

class Parser {
  readonly #tokens: Tokens
  #depth = 0
  #edition: string | undefined

  constructor(source: string) {
    this.#tokens = new Tokens(source)
  }

  file(): ProtoFile {
    const tokens: Tokens = this.#tokens
    const head = { syntax: undefined, edition: undefined, package: '' }
    const file: ProtoFile = { ...head, imports: [], services: [], ...emptyContainer() }
    if (tokens.is('syntax') || tokens.is('edition')) {
      const key = tokens.advance() as 'syntax' | 'edition'
      tokens.expect('=')
      if (key === 'syntax' && !/^proto[23]$/.test(tokens.text)) tokens.expected('proto2 or proto3')
      file[key] = tokens.take('string')
      this.#edition = file.edition
      tokens.expect(';')
    }
    while (tokens.kind !== 'end') {
      if (tokens.takes(';') || this.#tryDeclaration(file)) continue
      if (file.package === '' && tokens.takes('package')) {
        file.package = this.#dottedName()
        tokens.expect(';')
      } else if (tokens.takes('import')) {
        if (tokens.is('option')) this.#requireEdition2024('"import option"')
        const modifier = (['public', 'option'] as const).find((word) => tokens.takes(word))
        tokens.takes('weak')
        file.imports.push({ path: tokens.take('string'), modifier })
        tokens.expect(';')
      } else if (tokens.takes('service')) file.services.push(this.#service())
      else tokens.expected('a declaration such as "message"')
    }
    return file
  }

  #tryDeclaration(container: Container): boolean {
    const tokens = this.#tokens
    const visibility = this.#visibility()
    if (tokens.takes('message'))
      container.messages.push({ ...this.#message(tokens.take('name')), visibility })
    else if (tokens.takes('enum')) container.enums.push({ ...this.#enum(), visibility })
    else if (tokens.takes('extend')) {
      const extend: Extend = { type: this.#typeName(), fields: [] }
      this.#block(() => extend.fields.push(this.#field(undefined)))
      container.extends.push(extend)
    } else return this.#tryOption(container.options)
    return true
  }

  #visibility(): Visibility | undefined {
    const tokens = this.#tokens
    if (!tokens.is('local') && !tokens.is('export')) return undefined
    // In `local message = 1;` the same words are the type and the name of a field.
    const [keyword, name] = tokens.peek(2)
    if (!/^(message|enum)$/.test(keyword!.text) || name!.kind !== 'name') return undefined
    this.#requireEdition2024(`"${tokens.text}"`)
    return tokens.advance() as Visibility
  }

  #requireEdition2024(what: string): void {
    if (!(Number(this.#edition) >= 2024))
      this.#tokens.fail(`${what} requires edition 2024 or later`)
  }

  #block(statement: () => unknown): void {
    this.#tokens.expect('{')
    this.#nested(() => {
      while (!this.#tokens.takes('}')) if (!this.#tokens.takes(';')) statement()
    })
  }

  #nested(read: () => void): void {
    if (++this.#depth > MAX_DECLARATION_DEPTH) {
      this.#tokens.fail(
        `The schema exceeds the limit of ${MAX_DECLARATION_DEPTH} levels of nested declarations`,
      )
    }
    read()
    this.#depth--
  }

  #message(name: string): Message {
    const tokens = this.#tokens
    const message: Message = { name, fields: [], reserved: [], extensions: [], ...emptyContainer() }
    this.#block(() => {
      if (this.#tryDeclaration(message)) return
      if (tokens.takes('reserved')) message.reserved.push(this.#reserved(MAX_FIELD_NUMBER))
      else if (tokens.takes('extensions')) {
        const ranges = this.#list(() => this.#range(MAX_FIELD_NUMBER))
        message.extensions.push({ ranges, options: this.#bracketedOptions() })
        tokens.expect(';')
      } else if (tokens.takes('oneof')) {
        const oneof: Oneof = { name: tokens.take('name'), options: [] }
        this.#block(() => this.#tryOption(oneof.options) || message.fields.push(this.#field(oneof)))
      } else message.fields.push(this.#field(undefined))
    })
    return message
  }

  #field(oneof: Oneof | undefined): Field {
    const tokens = this.#tokens
    const label = tokens.kind === 'name' && LABELS.has(tokens.text) ? tokens.advance() : undefined
    let type = this.#typeName()
    let mapKey: string | undefined
    if (type === 'map' && tokens.takes('<')) {
      mapKey = tokens.take('name')
      tokens.expect(',')
      type = this.#typeName()
      tokens.expect('>')
    }
    const name = tokens.take('name')
    tokens.expect('=')
    const number = this.#integer()
    const options = this.#bracketedOptions()
    if (type === 'group' && tokens.is('{')) {
      const group = this.#message(name)
      return { label, type: name, mapKey, name: name.toLowerCase(), number, options, oneof, group }
    }
    tokens.expect(';')
    return { label, type, mapKey, name, number, options, oneof, group: undefined }
  }

  #enum(): Enum {
    const tokens = this.#tokens
    const type: Enum = { name: tokens.take('name'), values: [], reserved: [], options: [] }
    this.#block(() => {
      if (this.#tryOption(type.options)) return
      if (tokens.takes('reserved')) type.reserved.push(this.#reserved(MAX_ENUM_NUMBER))
      else {
        const name = tokens.take('name')
        tokens.expect('=')
        type.values.push({ name, number: this.#integer(), options: this.#bracketedOptions() })
        tokens.expect(';')
      }
    })
    return type
  }

  #service(): Service {
    const tokens = this.#tokens
    const service: Service = { name: tokens.take('name'), rpcs: [], options: [] }
    const side = () => {
      tokens.expect('(')
      const found = { isStream: tokens.takes('stream'), type: this.#typeName() }
      tokens.expect(')')
      return found
    }
    this.#block(() => {
      if (this.#tryOption(service.options)) return
      tokens.expect('rpc')
      const name = tokens.take('name')
      const request = side()
      tokens.expect('returns')
      const rpc: Rpc = { name, request, response: side(), options: [] }
      if (!tokens.is('{')) tokens.expect(';')
      else this.#block(() => this.#tryOption(rpc.options) || tokens.expected('"option"'))
      service.rpcs.push(rpc)
    })
    return service
  }

  #reserved(max: number): Reserved {
    const tokens = this.#tokens
    const isName = () => tokens.kind === 'string' || tokens.kind === 'name'
    const reserved = this.#list(() => (isName() ? tokens.advance() : this.#range(max)))
    tokens.expect(';')
    return reserved
  }

  #range(max: number): Range {
    const from = this.#integer()
    if (!this.#tokens.takes('to')) return [from, from]
    return [from, this.#tokens.takes('max') ? max : this.#integer()]
  }

  #integer(): number {
    const tokens: Tokens = this.#tokens
    const sign = tokens.takes('-') ? '-' : ''
    const value = tokens.kind === 'number' ? integerOf(sign + tokens.text) : undefined
    if (value === undefined || BigInt.asIntN(32, value) !== value) {
      tokens.expected('a 32-bit integer')
    }
    tokens.advance()
    return Number(value)
  }

  #tryOption(options: Option[]): boolean {
    if (!this.#tokens.takes('option')) return false
    options.push(this.#option())
    this.#tokens.expect(';')
    return true
  }

  #bracketedOptions(): readonly Option[] {
    if (!this.#tokens.takes('[')) return NO_OPTIONS
    const options = this.#list(() => this.#option())
    this.#tokens.expect(']')
    return options
  }

  #option(): Option {
    const tokens = this.#tokens
    const name = this.#list(() => {
      if (!tokens.takes('(')) return tokens.take('name')
      const extension = this.#typeName()
      tokens.expect(')')
      return `(${extension})`
    }, '.')
    if (name.length > MAX_DECLARATION_DEPTH)
      tokens.fail('The name of a Protobuf option is too long')
    tokens.expect('=')
    return { name, value: this.#value() }
  }

  #value(): OptionValue {
    const tokens = this.#tokens
    if (tokens.takes('{')) return this.#entries('}')
    if (tokens.takes('<')) return this.#entries('>')
    if (tokens.takes('[')) {
      let items: OptionValue[] = []
      if (!tokens.is(']')) this.#nested(() => (items = this.#list(() => this.#value())))
      tokens.expect(']')
      return { kind: 'list', items }
    }
    if (tokens.kind === 'string') {
      let text = ''
      while (tokens.kind === 'string') text += tokens.advance()
      return { kind: 'string', text }
    }
    const sign = tokens.takes('-') ? '-' : ''
    tokens.takes('+')
    return {
      kind: 'word',
      text: sign + (tokens.kind === 'number' ? tokens.advance() : this.#dottedName()),
    }
  }

  /** Parses a message in Protobuf's text format. The values of a repeated key become a list. */
  #entries(closing: string): OptionValue {
    const tokens = this.#tokens
    const found = new Map<string, OptionValue[]>()
    this.#nested(() => {
      while (!tokens.takes(closing)) {
        const isExtension = tokens.takes('[')
        const key = isExtension
          ? `[${this.#list(() => this.#dottedName(), '/').join('/')}]`
          : tokens.take('name')
        if (isExtension) tokens.expect(']')
        tokens.takes(':')
        const value = this.#value()
        if (found.get(key)?.push(value) === undefined) found.set(key, [value])
        if (!tokens.takes(',')) tokens.takes(';')
      }
    })
    const entries = new Map<string, OptionValue>()
    for (const [key, values] of found) entries.set(key, mergeOptionValues(values))
    return { kind: 'message', entries }
  }

  #typeName(): string {
    return (this.#tokens.takes('.') ? '.' : '') + this.#dottedName()
  }

  #dottedName(): string {
    return this.#list(() => this.#tokens.take('name'), '.').join('.')
  }

  #list<Item>(item: () => Item, separator = ','): Item[] {
    const items = [item()]
    while (this.#tokens.takes(separator)) items.push(item())
    return items
  }
}

export function mergeOptionValues(values: readonly OptionValue[]): OptionValue {
  if (values.length === 1) return values[0]!
  return {
    kind: 'list',
    items: values.flatMap((each) => (each.kind === 'list' ? each.items : each)),
  }
}
