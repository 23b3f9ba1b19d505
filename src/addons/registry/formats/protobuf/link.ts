// Links a .proto file with its imports by resolving type names and determining each field's
// encoding. It rejects what protoc would reject, as far as the error affects the encoding of
// records.
import { InvalidSchema, quoted, UnresolvedName } from '../errors.ts'
import { bytesOfLiteral } from './string-literals.ts'
import type { Container, Enum, Field, Message, ProtoFile } from './syntax.ts'
import { featureText, MAX_FIELD_NUMBER, optionText } from './syntax.ts'
import { wellKnownFile } from './well-known.ts'

const SCALARS = new Set(
  'double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string bytes'.split(
    ' ',
  ),
)
/**
 * The maximum length of a name. It is limited because a full name repeats the names of all
 * enclosing scopes. protoc has a similar limit.
 */
const MAX_NAME_LENGTH = 512
const MAX_PACKAGE_PARTS = 32

export interface MessageType {
  readonly kind: 'message'
  readonly fullName: string
  readonly file: ProtoFile
  readonly declaration: Message
  readonly isMapEntry: boolean
  /** The fields by number, in declaration order. */
  readonly fields: Map<number, LinkedField>
  /** The fields by declared name and by JSON name. */
  readonly names: Map<string, LinkedField>
}
export interface EnumType {
  readonly kind: 'enum'
  readonly fullName: string
  readonly first: number
  readonly names: ReadonlyMap<number, string>
  readonly numbers: ReadonlyMap<string, number>
}
export interface LinkedField {
  readonly declaration: Field
  /** The field name. For an extension, it is `[full.name]`. */
  readonly name: string
  readonly jsonName: string
  readonly number: number
  /** The name of a scalar type, or the resolved message or enum. */
  readonly type: string | MessageType | EnumType
  readonly isRepeated: boolean
  readonly isRequired: boolean
  readonly isPacked: boolean
  readonly isGroup: boolean
  /**
   * Whether the encoding distinguishes an unset field from one that is set to its default value.
   */
  readonly hasPresence: boolean
}

/**
 * Looks up extensions and the types inside an Any, which the codecs need in addition to the message
 * type.
 */
export type TypeLookup = Pick<ProtoSchema, 'extensions' | 'find'>

/** A package or a type, with the names that are declared in it. */
export interface Scope {
  readonly fullName: string
  readonly parent: Scope | undefined
  children?: Map<string, Scope>
  type?: MessageType | EnumType
  extension?: LinkedField
}

/**
 * A linked .proto file. The constructor takes the imported files by import path. Well-known files
 * can be imported without a reference.
 */
export class ProtoSchema {
  readonly file: ProtoFile
  /**
   * The extension fields, keyed first by the full name of the extended message and then by both
   * number and `[full.name]`.
   */
  readonly extensions = new Map<string, Map<number | string, LinkedField>>()
  readonly #root: Scope = { fullName: '', parent: undefined }
  readonly #scopes = new Map<Container, Scope>()
  readonly #types = new Map<Message, MessageType>()
  readonly #fields = new Map<Field, LinkedField>()
  readonly #missing: string[] = []
  readonly #features = new Map<ProtoFile, Map<string, string | undefined>>()
  readonly #declared = new Map<Scope, ProtoFile>()

  constructor(file: ProtoFile, references: ReadonlyMap<string, ProtoFile>) {
    this.file = file
    const files = new Set([file, ...references.values()])
    for (const { imports } of files) {
      for (const { path } of imports) {
        const imported = references.get(path) ?? wellKnownFile(path)
        if (imported === undefined) this.#missing.push(path)
        else files.add(imported)
      }
    }
    // The file itself comes last, so that its types win over imported ones of the same name.
    const ordered = [...files].reverse()
    for (const file of ordered) {
      const parts = file.package === '' ? [] : file.package.split('.')
      if (parts.length > MAX_PACKAGE_PARTS)
        fail(`The package name exceeds the limit of ${MAX_PACKAGE_PARTS} dot-separated parts`)
      this.#declare(file, parts.reduce(childOf, this.#root), file)
    }
    for (const each of ordered) this.#link(each, each)
    for (const { request, response } of file.services.flatMap(({ rpcs }) => rpcs)) {
      for (const { type } of [request, response]) this.resolve(type, file)
    }
  }

  typeOf(message: Message): MessageType {
    return this.#types.get(message)!
  }

  fieldOf(field: Field): LinkedField {
    return this.#fields.get(field)!
  }

  /** Finds a type by its full name, without a leading dot. */
  find(fullName: string): MessageType | EnumType | undefined {
    return descendantScope(this.#root, fullName.split('.'))?.type
  }

  /** Resolves a type name as seen from `container`. Throws InvalidSchema if it is not defined. */
  resolve(name: string, container: Container): MessageType | EnumType {
    const found = this.#lookUp(name, container, 'type')
    if (found !== undefined) return found
    const [path] = this.#missing
    const hint =
      path === undefined ? '' : `, and the import ${quoted(path)} is not among the references`
    throw new UnresolvedName(`The type ${quoted(name)} is not defined${hint}.`, path)
  }

  resolveExtension(name: string, container: Container): LinkedField | undefined {
    return this.#lookUp(name, container, 'extension')
  }

  #lookUp<Key extends 'type' | 'extension'>(
    name: string,
    from: Container,
    key: Key,
  ): Scope[Key] | undefined {
    const parts = name.split('.')
    if (parts[0] === '') return descendantScope(this.#root, parts.slice(1))?.[key]
    for (let scope = this.#scopes.get(from); scope !== undefined; scope = scope.parent) {
      const found = descendantScope(scope, parts)?.[key]
      if (found !== undefined) return found
    }
    return undefined
  }

  #declare(container: Container, scope: Scope, file: ProtoFile): void {
    this.#scopes.set(container, scope)
    const place = (name: string): Scope => {
      const child = childOf(scope, name)
      if (this.#declared.get(child) === file) fail(`${quoted(child.fullName)} is defined twice`)
      this.#declared.set(child, file)
      return child
    }
    for (const declaration of container.enums) {
      const child = place(declaration.name)
      child.type = enumType(child.fullName, declaration)
    }
    for (const declaration of messagesIn(container)) {
      const child = place(declaration.name)
      child.type = messageType(child.fullName, declaration, file)
      this.#types.set(declaration, child.type)
      this.#declare(declaration, child, file)
    }
  }

  #link(container: Container, file: ProtoFile): void {
    for (const { type, fields } of container.extends) {
      const extended = this.resolve(type, container).fullName
      const known = this.extensions.get(extended) ?? new Map<number | string, LinkedField>()
      this.extensions.set(extended, known)
      for (const field of fields) {
        const scope = childOf(this.#scopes.get(container)!, field.name)
        const linked = this.#field(field, container, file)
        const name = `[${scope.fullName}]`
        scope.extension = { ...linked, name, jsonName: name, hasPresence: true }
        known.set(field.number, scope.extension).set(scope.extension.name, scope.extension)
      }
    }
    for (const message of messagesIn(container)) {
      const type = this.typeOf(message)
      for (const field of message.fields)
        addField(type, this.#field(field, message, file, type.isMapEntry))
      for (const field of type.fields.values()) {
        if (!type.names.has(field.jsonName)) type.names.set(field.jsonName, field)
      }
      if (type.isMapEntry && !(type.fields.has(1) && type.fields.has(2))) {
        fail(`The map entry type ${type.fullName} needs fields numbered 1 (key) and 2 (value)`)
      }
      this.#link(message, file)
    }
  }

  #field(field: Field, container: Container, file: ProtoFile, isInMapEntry = false): LinkedField {
    const { name, number, label, mapKey } = field
    const reject = (detail: string) => fail(`The field ${quoted(name)} ${detail}`)
    if (name.length > MAX_NAME_LENGTH)
      reject(`has a name longer than ${MAX_NAME_LENGTH} characters`)
    if (number < 1 || number > MAX_FIELD_NUMBER || (number >= 19_000 && number < 20_000)) {
      reject(
        `has the invalid number ${number}: expected 1 to ${MAX_FIELD_NUMBER}, excluding 19000 ` +
          'to 19999',
      )
    }
    if (label === 'required' && file.syntax === 'proto3') reject('cannot be required in proto3')
    if (label !== undefined && (field.oneof ?? mapKey) !== undefined)
      reject(`cannot be ${label} because it is a map or part of a oneof`)
    const type =
      mapKey !== undefined
        ? this.#mapEntry(field, container, file)
        : SCALARS.has(field.type)
          ? field.type
          : this.resolve(field.type, container)
    const feature = (key: string) =>
      file.edition === undefined
        ? undefined
        : (featureText(field.options, key) ?? this.#featureOf(file, key))
    const isMessage = typeof type !== 'string' && type.kind === 'message'
    const isRepeated = label === 'repeated' || mapKey !== undefined
    const isPackedByDefault =
      file.edition === undefined
        ? file.syntax === 'proto3'
        : feature('repeated_field_encoding') !== 'EXPANDED'
    const isImplicit = file.syntax === 'proto3' || feature('field_presence') === 'IMPLICIT'
    // The entries of a map and their values are always length-prefixed.
    const isDelimited =
      isMessage && !type.isMapEntry && !isInMapEntry && feature('message_encoding') === 'DELIMITED'
    const isPacked = (optionText(field.options, 'packed') ?? String(isPackedByDefault)) === 'true'
    const jsonName = optionText(field.options, 'json_name')
    const linked: LinkedField = {
      declaration: field,
      name,
      jsonName: jsonName === undefined ? camelCase(name) : bytesOfLiteral(jsonName).toString(),
      number,
      type,
      isRepeated,
      isRequired:
        label === 'required' || (!isRepeated && feature('field_presence') === 'LEGACY_REQUIRED'),
      isPacked: isPacked && isRepeated && !isMessage && type !== 'string' && type !== 'bytes',
      isGroup: field.group !== undefined || isDelimited,
      hasPresence:
        !isRepeated && (!isImplicit || isMessage || (label ?? field.oneof) !== undefined),
    }
    this.#fields.set(field, linked)
    return linked
  }

  #featureOf(file: ProtoFile, key: string): string | undefined {
    const known = this.#features.get(file) ?? new Map<string, string | undefined>()
    if (!known.has(key)) this.#features.set(file, known.set(key, featureText(file.options, key)))
    return known.get(key)
  }

  /** On the wire a map is a repeated message with the fields `key` and `value`. */
  #mapEntry(field: Field, container: Container, file: ProtoFile): MessageType {
    const key = field.mapKey!
    if (!SCALARS.has(key) || /^(double|float|bytes)$/.test(key) || field.oneof !== undefined) {
      fail(
        `Invalid map field ${quoted(field.name)}: a map must have an integer, bool or ` +
          'string key, and must not be inside a oneof',
      )
    }
    const plain = { ...field, mapKey: undefined, options: [] }
    const declaration: Message = {
      name: `${camelCase(`_${field.name}`)}Entry`,
      fields: [
        { ...plain, name: 'key', number: 1, type: key },
        { ...plain, name: 'value', number: 2 },
      ],
      options: [{ name: ['map_entry'], value: { kind: 'word', text: 'true' } }],
      messages: [],
      enums: [],
      extends: [],
      reserved: [],
      extensions: [],
    }
    const { fullName } = this.#scopes.get(container)!
    const entry = messageType(`${fullName}.${declaration.name}`, declaration, file)
    for (const each of declaration.fields) addField(entry, this.#field(each, container, file, true))
    return entry
  }
}

/** Returns the messages declared directly in a container, including the messages of groups. */
export function messagesIn(container: Container): readonly Message[] {
  const own = 'fields' in container ? (container as Message).fields : []
  const fields = [...own, ...container.extends.flatMap((extend) => extend.fields)]
  return [...container.messages, ...fields.flatMap(({ group }) => group ?? [])]
}

/** Returns the entry message type if the field is a map. */
export function mapEntryOf({ type, isRepeated }: LinkedField): MessageType | undefined {
  return isRepeated && typeof type !== 'string' && type.kind === 'message' && type.isMapEntry
    ? type
    : undefined
}

export function camelCase(name: string): string {
  return name.replaceAll(/_+(.?)/g, (_, letter: string) => letter.toUpperCase())
}

function childOf(parent: Scope, name: string): Scope {
  let child = parent.children?.get(name)
  if (child !== undefined) return child
  child = { parent, fullName: parent.fullName === '' ? name : `${parent.fullName}.${name}` }
  if (child.fullName.length > MAX_NAME_LENGTH) {
    fail(`The name ${quoted(child.fullName)} exceeds the limit of ${MAX_NAME_LENGTH} characters`)
  }
  parent.children = (parent.children ?? new Map<string, Scope>()).set(name, child)
  return child
}

function descendantScope(scope: Scope, parts: readonly string[]): Scope | undefined {
  let found: Scope | undefined = scope
  for (let i = 0; i < parts.length && found !== undefined; i++)
    found = found.children?.get(parts[i]!)
  return found
}

function messageType(fullName: string, declaration: Message, file: ProtoFile): MessageType {
  const isMapEntry = optionText(declaration.options, 'map_entry') === 'true'
  return {
    kind: 'message',
    fullName,
    file,
    declaration,
    isMapEntry,
    fields: new Map(),
    names: new Map(),
  }
}

function addField(type: MessageType, field: LinkedField): void {
  const other = type.fields.get(field.number)
  if (other !== undefined) {
    fail(
      `The message ${type.fullName} uses the field number ${field.number} for both ` +
        `${other.name} and ${field.name}`,
    )
  }
  if (type.names.has(field.name))
    fail(`The message ${type.fullName} has a duplicate field ${field.name}`)
  type.fields.set(field.number, field)
  type.names.set(field.name, field)
}

function enumType(fullName: string, { values }: Enum): EnumType {
  const first = values[0]?.number ?? fail(`The enum ${fullName} has no values`)
  const numbers = new Map(values.map(({ name, number }) => [name, number]))
  if (numbers.size < values.length) fail(`The enum ${fullName} has two values with the same name`)
  const names = new Map(values.toReversed().map(({ name, number }) => [number, name]))
  return { kind: 'enum', fullName, first, names, numbers }
}

function fail(problem: string): never {
  throw new InvalidSchema(`${problem}.`)
}
