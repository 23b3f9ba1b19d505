// Converts a decoded FileDescriptorProto to the declarations of the equivalent .proto file. Every
// name is validated, because it is later written into .proto text.
import { type Json, JsonNumber, type JsonObject } from '../json.ts'
import { InvalidSchema, quoted } from '../errors.ts'
import { camelCase } from './link.ts'
import { unescapeLiteral } from './string-literals.ts'
import type {
  Enum,
  Extend,
  Field,
  Import,
  Message,
  Oneof,
  Option,
  OptionValue,
  Visibility,
} from './syntax.ts'
import { MAX_DECLARATION_DEPTH, type ProtoFile, type Range, type Reserved } from './syntax.ts'

export function fileOfDescriptor(json: JsonObject): ProtoFile {
  const syntax = textOf(json, 'syntax')
  const isEdition = syntax === 'editions'
  if (!/^(proto[23]|editions|)$/.test(syntax ?? ''))
    fail(`has the unknown syntax ${quoted(syntax!)}`)
  const reader = new Reader(isEdition ? 'editions' : syntax === 'proto3' ? syntax : 'proto2')
  const publics = new Set(
    listOf<JsonNumber>(json, 'public_dependency').map(({ text }) => Number(text)),
  )
  const side = (rpc: JsonObject, type: string, stream: string) => {
    return { type: nameOf(rpc, type, DOTTED), isStream: rpc.get(stream) === true }
  }
  return {
    syntax: isEdition || syntax === '' ? undefined : syntax,
    edition: isEdition ? (textOf(json, 'edition') ?? '2023').replace('EDITION_', '') : undefined,
    package:
      (textOf(json, 'package') ?? '') === '' ? '' : nameOf(json, 'package', /^(?!\.)[\w.]+$/),
    imports: [
      ...listOf<string>(json, 'dependency').map((path, i): Import => ({
        path,
        modifier: publics.has(i) ? 'public' : undefined,
      })),
      ...listOf<string>(json, 'option_dependency').map((path): Import => ({
        path,
        modifier: 'option',
      })),
    ],
    ...reader.container(json, 'message_type', 0),
    services: listOf(json, 'service').map((service) => ({
      name: nameOf(service),
      options: optionsOf(service),
      rpcs: listOf(service, 'method').map((rpc) => ({
        name: nameOf(rpc),
        request: side(rpc, 'input_type', 'client_streaming'),
        response: side(rpc, 'output_type', 'server_streaming'),
        options: optionsOf(rpc),
      })),
    })),
  }
}

const NAME = /^[A-Za-z_]\w*$/
const DOTTED = /^[\w.]+$/

class Reader {
  readonly #syntax: string

  constructor(syntax: string) {
    this.#syntax = syntax
  }

  container(json: JsonObject, key: string, depth: number, fields?: Field[]) {
    const nested = new Map(
      listOf(json, key).map((each) => [nameOf(each), this.#message(each, depth + 1)]),
    )
    // A proto2 group declares its message type together with its field, so `take` removes that type
    // from the nested messages.
    const take = (name: string): Message | undefined => {
      const group = nested.get(name)
      nested.delete(name)
      return group
    }
    const oneofs = listOf(json, 'oneof_decl').map((oneof) => ({
      name: nameOf(oneof),
      options: optionsOf(oneof),
    }))
    for (const field of listOf(json, 'field')) fields?.push(this.#field(field, oneofs, take))
    const extensions = Map.groupBy(listOf(json, 'extension'), (field) =>
      nameOf(field, 'extendee', DOTTED),
    )
    const extended = [...extensions].map(([type, same]): Extend => {
      return { type, fields: same.map((field) => this.#field(field, [], take)) }
    })
    const enums = listOf(json, 'enum_type').map(enumOf)
    return { messages: [...nested.values()], enums, extends: extended, options: optionsOf(json) }
  }

  #message(json: JsonObject, depth: number): Message {
    if (depth >= MAX_DECLARATION_DEPTH)
      fail(`has ${MAX_DECLARATION_DEPTH} or more levels of nesting`)
    const fields: Field[] = []
    return {
      name: nameOf(json),
      visibility: visibilityOf(json),
      ...this.container(json, 'nested_type', depth, fields),
      fields,
      reserved: reservedOf(json, 1),
      extensions: listOf(json, 'extension_range').map((range) => ({
        ranges: [rangeOf(range, 1)],
        options: [],
      })),
    }
  }

  #field(
    json: JsonObject,
    oneofs: readonly Oneof[],
    take: (name: string) => Message | undefined,
  ): Field {
    const name = nameOf(json)
    const kind = textOf(json, 'type')?.replace('TYPE_', '').toLowerCase()
    const type = json.has('type_name')
      ? nameOf(json, 'type_name', DOTTED)
      : (kind ?? fail(`has no type for the field ${name}`))
    const isOptional = json.get('proto3_optional') === true
    const oneof =
      json.has('oneof_index') && !isOptional ? oneofs[numberOf(json, 'oneof_index')] : undefined
    const label = textOf(json, 'label')?.replace('LABEL_', '').toLowerCase() ?? 'optional'
    const isLabelExplicit = label !== 'optional' || isOptional || this.#syntax === 'proto2'
    const group =
      kind === 'group' && this.#syntax === 'proto2' ? take(type.split('.').at(-1)!) : undefined
    const options = optionsOf(json)
    const given = textOf(json, 'default_value')
    const jsonName = textOf(json, 'json_name')
    if (given !== undefined) {
      const isText = kind === 'string' || kind === 'bytes' || !/^[\w.+-]+$/.test(given)
      const text = kind === 'bytes' ? unescapeLiteral(given) : given
      options.push({ name: ['default'], value: { kind: isText ? 'string' : 'word', text } })
    }
    // Some compilers fill in every JSON name. Default names are dropped, so that they do not
    // produce a different schema.
    if (jsonName !== undefined && jsonName !== camelCase(name)) {
      options.push({ name: ['json_name'], value: { kind: 'string', text: jsonName } })
    }
    return {
      label: isLabelExplicit && oneof === undefined ? label : undefined,
      type: group?.name ?? type,
      mapKey: undefined,
      name,
      number: numberOf(json, 'number'),
      options,
      oneof,
      group,
    }
  }
}

function enumOf(json: JsonObject): Enum {
  const values = listOf(json, 'value').map((value) => {
    return { name: nameOf(value), number: numberOf(value, 'number'), options: optionsOf(value) }
  })
  return {
    name: nameOf(json),
    visibility: visibilityOf(json),
    values,
    reserved: reservedOf(json, 0),
    options: optionsOf(json),
  }
}

function visibilityOf(json: JsonObject): Visibility | undefined {
  const symbol = textOf(json, 'visibility')
  return (['local', 'export'] as const).find(
    (word) => symbol === `VISIBILITY_${word.toUpperCase()}`,
  )
}

function reservedOf(json: JsonObject, beyond: number): Reserved[] {
  const ranges = listOf(json, 'reserved_range').map((range) => rangeOf(range, beyond))
  return [...ranges, ...listOf<string>(json, 'reserved_name')].map((item) => [item])
}

function rangeOf(json: JsonObject, beyond: number): Range {
  return [numberOf(json, 'start'), numberOf(json, 'end') - beyond]
}

/**
 * Converts the options of a declaration. The decoder has represented their values using the
 * conventions of the Protobuf text format (see its `isLiteral` option).
 */
function optionsOf(json: JsonObject): Option[] {
  const options = (json.get('options') ?? new Map()) as JsonObject
  return [...options].flatMap(([key, value]) => {
    const name = [key.replace(/^\[(.*)\]$/, '($1)')]
    if (key === 'features' && value instanceof Map) {
      return [...value].map(([feature, each]) => ({
        name: [key, feature.replace(/^\[(.*)\]$/, '($1)')],
        value: valueOf(each),
      }))
    }
    return (Array.isArray(value) ? value : [value]).map((each) => ({ name, value: valueOf(each) }))
  })
}

function valueOf(json: Json): OptionValue {
  if (Array.isArray(json)) return { kind: 'list', items: json.map(valueOf) }
  if (json instanceof Map) {
    return {
      kind: 'message',
      entries: new Map([...json].map(([key, each]) => [key, valueOf(each)])),
    }
  }
  if (typeof json === 'string') return { kind: 'string', text: json }
  return { kind: 'word', text: json instanceof JsonNumber ? json.text : String(json) }
}

function listOf<Item extends Json = JsonObject>(json: JsonObject, key: string): Item[] {
  return (json.get(key) ?? []) as Item[]
}

function textOf(json: JsonObject, key: string): string | undefined {
  const value = json.get(key)
  return value instanceof JsonNumber ? value.text : (value as string | undefined)
}

function numberOf(json: JsonObject, key: string): number {
  return Number(textOf(json, key) ?? 0)
}

function nameOf(json: JsonObject, key = 'name', pattern = NAME): string {
  const name = textOf(json, key) ?? ''
  const isWhole =
    pattern === NAME ||
    name
      .replace(/^\./, '')
      .split('.')
      .every((part) => NAME.test(part))
  return pattern.test(name) && isWhole ? name : fail(`contains the invalid name ${quoted(name)}`)
}

function fail(detail: string): never {
  throw new InvalidSchema(`The Protobuf descriptor ${detail}.`)
}
