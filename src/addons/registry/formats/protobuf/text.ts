// Formats a .proto file in the layout that Confluent's registry stores and uses to look up known
// schemas. The normalized form also sorts declarations and fully qualifies type names.
import { compareTexts } from '../../../../../base/arrays.ts'
import { InvalidSchema, MAX_TOTAL_LENGTH } from '../errors.ts'
import { mapEntryOf, type LinkedField, type ProtoSchema } from './link.ts'
import { escapeLiteral } from './string-literals.ts'
import type { Container, Enum, Field, Message, Oneof, Option, OptionValue } from './syntax.ts'
import type { ProtoFile, Range, Reserved, Service } from './syntax.ts'
import { mergeOptionValues, integerOf, MAX_ENUM_NUMBER, MAX_FIELD_NUMBER } from './syntax.ts'

export function protoText(schema: ProtoSchema, isNormalized: boolean): string {
  return new Writer(schema, isNormalized).file(schema.file)
}

/** Returns an option's value in nested form, so that `(a).b = 1` becomes `(a) = { b: 1 }`. */
export function nestedValue({ name, value }: Option): OptionValue {
  const wrap = (inner: OptionValue, part: string): OptionValue => {
    return { kind: 'message', entries: new Map([[part.replace(/^\(\.?(.*)\)$/, '[$1]'), inner]]) }
  }
  return name.slice(1).reduceRight(wrap, value)
}

/** Merges the values that several statements assign to one option. */
export function mergeValues(
  values: readonly OptionValue[],
  field: LinkedField | undefined,
): OptionValue {
  if (field === undefined || field.isRepeated) return mergeOptionValues(values)
  const { type } = field
  if (typeof type === 'string' || type.kind === 'enum') return values.at(-1)!
  const all = values.flatMap((value) => (value.kind === 'message' ? [...value.entries] : []))
  const entries = new Map<string, OptionValue>()
  for (const [key, same] of Map.groupBy(all, ([name]) => name)) {
    entries.set(
      key,
      mergeValues(
        same.map(([, value]) => value),
        type.names.get(key),
      ),
    )
  }
  return { kind: 'message', entries }
}

const LAST_OPTIONS = ['default', 'json_name']

class Writer {
  readonly #schema: ProtoSchema
  readonly #isNormalized: boolean
  readonly #lines: string[] = []
  #length = 0
  #indent = ''
  #container: Container

  constructor(schema: ProtoSchema, isNormalized: boolean) {
    this.#schema = schema
    this.#isNormalized = isNormalized
    this.#container = schema.file
  }

  file(file: ProtoFile): string {
    if (file.edition !== undefined) this.#line(`edition = "${escapeLiteral(file.edition)}";`)
    else if (file.syntax === 'proto3' || (file.syntax !== undefined && !this.#isNormalized)) {
      this.#line(`syntax = "${file.syntax}";`)
    }
    if (file.package !== '') this.#line(`package ${file.package};`)
    const imports = [undefined, 'public', 'option'].flatMap((modifier) => {
      const paths = file.imports
        .filter((each) => each.modifier === modifier)
        .map(({ path }) => path)
      const ordered = this.#isNormalized ? [...new Set(paths)].sort() : paths
      return ordered.map((path) => `import ${withModifier(modifier, `"${escapeLiteral(path)}"`)};`)
    })
    this.#section(imports, (line) => this.#line(line))
    this.#optionSection(file.options)
    this.#types(file)
    this.#extends(file)
    this.#section(file.services, (service) => this.#service(service))
    return this.#lines.join('')
  }

  #types({ messages: all, enums }: Container): void {
    const isShown = (message: Message) =>
      !this.#isNormalized || !this.#schema.typeOf(message).isMapEntry
    this.#section([...all.filter(isShown), ...enums], (type) => {
      if ('values' in type) this.#enum(type)
      else this.#message(withModifier(type.visibility, `message ${type.name}`), type)
    })
  }

  #message(head: string, message: Message): void {
    const outer = this.#container
    this.#container = message
    this.#block(head, () => {
      this.#section(this.#reserved(message.reserved, MAX_FIELD_NUMBER), (line) => this.#line(line))
      this.#optionSection(message.options)
      const oneofs = Map.groupBy(this.#byNumber(message.fields), (field) => field.oneof)
      const plain = oneofs.get(undefined) ?? []
      oneofs.delete(undefined)
      this.#section(
        plain.filter(({ group }) => group === undefined),
        (field) => this.#field(field),
      )
      this.#section([...oneofs], ([oneof, fields]) => this.#oneof(oneof!, fields))
      this.#section(
        plain.filter(({ group }) => group !== undefined),
        (field) => this.#field(field),
      )
      const extensions = !this.#isNormalized
        ? message.extensions
        : message.extensions
            .flatMap(({ ranges, options }) => ranges.map((range) => ({ ranges: [range], options })))
            .sort((a, b) => a.ranges[0]![0] - b.ranges[0]![0])
      this.#section(extensions, ({ ranges, options }) => {
        const numbers = ranges.map((range) => rangeText(range, MAX_FIELD_NUMBER)).join(', ')
        this.#line(`extensions ${numbers}${this.#bracketed(options)};`)
      })
      this.#extends(message)
      this.#types(message)
    })
    this.#container = outer
  }

  #oneof(oneof: Oneof, fields: readonly Field[]): void {
    this.#block(`oneof ${oneof.name}`, () => {
      this.#optionSection(oneof.options)
      this.#section(fields, (field) => this.#field(field))
    })
  }

  #field(field: Field): void {
    const rank = (option: Option) => LAST_OPTIONS.indexOf(option.name[0]!)
    const tail = `= ${field.number}${this.#bracketed(field.options.toSorted((a, b) => rank(a) - rank(b)))}`
    const label = field.label === undefined ? '' : `${field.label} `
    if (field.group !== undefined)
      return this.#message(`${label}group ${field.type} ${tail}`, field.group)
    let type =
      field.mapKey === undefined ? label + field.type : `map<${field.mapKey}, ${field.type}>`
    if (this.#isNormalized) {
      const linked = this.#schema.fieldOf(field)
      const entry = mapEntryOf(linked)?.fields
      type =
        entry === undefined
          ? label + fullType(linked)
          : `map<${fullType(entry.get(1)!)}, ${fullType(entry.get(2)!)}>`
    }
    this.#line(`${type} ${field.name} ${tail};`)
  }

  #enum(type: Enum): void {
    this.#block(withModifier(type.visibility, `enum ${type.name}`), () => {
      this.#blank()
      for (const line of this.#reserved(type.reserved, MAX_ENUM_NUMBER)) this.#line(line)
      for (const option of this.#options(type.options)) this.#line(`option ${option};`)
      const values = this.#isNormalized
        ? type.values.toSorted((a, b) => compareTexts(a.name, b.name))
        : type.values
      for (const { name, number, options } of this.#byNumber(values)) {
        this.#line(`${name} = ${number}${this.#bracketed(options)};`)
      }
    })
  }

  #extends(container: Container): void {
    const all = !this.#isNormalized
      ? container.extends
      : [...Map.groupBy(container.extends, ({ type }) => this.#typeName(type))].map(
          ([type, same]) => {
            return { type, fields: same.flatMap(({ fields }) => fields) }
          },
        )
    this.#section(all, ({ type, fields }) => {
      this.#block(`extend ${type}`, () =>
        this.#section(this.#byNumber(fields), (field) => this.#field(field)),
      )
    })
  }

  #service(service: Service): void {
    this.#block(`service ${service.name}`, () => {
      this.#optionSection(service.options)
      this.#section(service.rpcs, (rpc) => {
        const [request, response] = [rpc.request, rpc.response].map(({ type, isStream }) => {
          return `(${isStream ? 'stream ' : ''}${this.#typeName(type)})`
        })
        const options = this.#options(rpc.options).map((option) => `option ${option};`)
        const body = options.length === 0 ? '' : ` {\n${indentText(options.join('\n'))}\n}`
        this.#line(`rpc ${rpc.name} ${request} returns ${response}${body};`)
      })
    })
  }

  #reserved(statements: readonly Reserved[], max: number): string[] {
    const start = (item: Range | string) => (typeof item === 'string' ? 2 ** 31 : item[0])
    const quote = this.#schema.file.edition === undefined ? '"' : ''
    const text = (item: Range | string) =>
      typeof item === 'string' ? `${quote}${escapeLiteral(item)}${quote}` : rangeText(item, max)
    const ordered = !this.#isNormalized
      ? statements
      : statements
          .flat()
          .sort((a, b) => start(a) - start(b) || compareTexts(text(a), text(b)))
          .map((item) => [item])
    return ordered.map((items) => `reserved ${items.map(text).join(', ')};`)
  }

  #optionSection(options: readonly Option[]): void {
    this.#section(this.#options(options), (option) => this.#line(`option ${option};`))
  }

  #bracketed(options: readonly Option[]): string {
    const texts = options.length === 0 ? [] : this.#options(options)
    if (texts.length === 0) return ''
    return texts.length === 1 ? ` [${texts[0]}]` : ` ${listText('[', texts, ']')}`
  }

  #options(options: readonly Option[]): string[] {
    const text = (name: string, value: OptionValue) => `${name} = ${this.#value(value)}`
    if (!this.#isNormalized) return options.map(({ name, value }) => text(name.join('.'), value))
    const resolved = options.map((option) => {
      const first = option.name[0]!
      const field = first.startsWith('(')
        ? this.#schema.resolveExtension(first.slice(1, -1), this.#container)
        : undefined
      if (field === undefined) return { field, name: option.name.join('.'), value: option.value }
      return { field, name: `(${field.name.slice(1, -1)})`, value: nestedValue(option) }
    })
    const bare = ({ name }: { name: string }) => name.replaceAll(/[()]/g, '')
    resolved.sort((a, b) => compareTexts(bare(a), bare(b)))
    return [...Map.groupBy(resolved, ({ name }) => name)].flatMap(([name, same]) => {
      const { field } = same[0]!
      const values = same.map(({ value }) => value)
      return (field?.isRepeated === false ? [mergeValues(values, field)] : values).map((each) =>
        text(name, each),
      )
    })
  }

  #value(value: OptionValue): string {
    if (value.kind === 'list') {
      if (this.#isNormalized && value.items.length === 1) return this.#value(value.items[0]!)
      return listText(
        '[',
        value.items.map((item) => this.#value(item)),
        ']',
      )
    }
    if (value.kind === 'message') {
      let entries = [...value.entries]
      if (this.#isNormalized) {
        entries = entries.filter(([, each]) => each.kind !== 'list' || each.items.length > 0)
        entries.sort(([a], [b]) => compareTexts(a, b))
      }
      return listText(
        '{',
        entries.map(([key, each]) => `${key}: ${this.#value(each)}`),
        '}',
      )
    }
    if (value.kind === 'string') return `"${escapeLiteral(value.text)}"`
    if (!this.#isNormalized || !/^-?[\d.]/.test(value.text)) return value.text
    const number = integerOf(value.text) ?? parseFloat(value.text)
    return Math.abs(Number(number)) === Infinity ? value.text : String(number)
  }

  #typeName(name: string): string {
    return this.#isNormalized ? `.${this.#schema.resolve(name, this.#container).fullName}` : name
  }

  #byNumber<Item extends { readonly number: number }>(items: readonly Item[]): readonly Item[] {
    return this.#isNormalized ? items.toSorted((a, b) => a.number - b.number) : items
  }

  /**
   * Writes a block. The opening line has no line break, because the first section adds it. An empty
   * block is written as `{}`.
   */
  #block(head: string, body: () => void): void {
    this.#line(`${head} {`, '')
    const opened = this.#lines.length
    this.#indent += '  '
    body()
    this.#indent = this.#indent.slice(2)
    if (this.#lines.length === opened) this.#lines.push('}\n')
    else this.#line('}')
  }

  #section<Item>(items: readonly Item[], write: (item: Item) => void): void {
    if (items.length > 0) this.#blank()
    for (const item of items) write(item)
  }

  /** Writes a blank line. Confluent also indents the blank lines within a nested declaration. */
  #blank(): void {
    const isOpen = this.#lines.at(-1)?.endsWith('\n') === false
    this.#lines.push(isOpen ? '\n' : `${this.#indent.slice(2)}\n`)
  }

  #line(text: string, end = '\n'): void {
    const line = this.#indent + text.replaceAll('\n', `\n${this.#indent}`) + end
    this.#length += line.length
    if (this.#length > MAX_TOTAL_LENGTH) {
      throw new InvalidSchema(
        `The formatted schema exceeds the limit of ${MAX_TOTAL_LENGTH} characters.`,
      )
    }
    this.#lines.push(line)
  }
}

function withModifier(modifier: string | undefined, text: string): string {
  return modifier === undefined ? text : `${modifier} ${text}`
}

function fullType({ type }: LinkedField): string {
  return typeof type === 'string' ? type : `.${type.fullName}`
}

function rangeText([from, to]: Range, max: number): string {
  return from === to ? String(from) : `${from} to ${to >= max ? 'max' : to}`
}

function listText(opening: string, items: readonly string[], closing: string): string {
  return `${opening}\n${items.length === 0 ? '' : `${indentText(items.join(',\n'))}\n`}${closing}`
}

function indentText(text: string): string {
  if (text.length > MAX_TOTAL_LENGTH) {
    throw new InvalidSchema(
      `A formatted Protobuf option exceeds the limit of ${MAX_TOTAL_LENGTH} characters.`,
    )
  }
  return `  ${text.replaceAll('\n', '\n  ')}`
}
