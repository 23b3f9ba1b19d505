// The interface of a field type (a "kind"). Each kind generates source text for the compiler and
// closures for the interpreter, so shared code never has to switch on the kind.
//
// Generated source uses these local variables: b (the buffer), p (the position), end (the end of
// the input), r (the Reader) and w (the Writer).
import type { Reader } from '../wire/reader.ts'
import type { Writer } from '../wire/writer.ts'
import type { Source } from './source.ts'

/** The encoding context of a value in one version of one message. */
export interface FieldContext {
  readonly version: number
  /**
   * True if lengths use the compact encoding: the version is flexible and the field is not marked
   * classic.
   */
  readonly compact: boolean
  /** True in flexible versions, where structs end with tagged fields. */
  readonly flexible: boolean
  readonly nullable: boolean
  /** True if the value is the payload of a tagged field. */
  readonly inTag: boolean
  /** The field's path for error messages, such as "ProduceRequest.topicData.name". */
  readonly path: string
}

export type ReadValue = (reader: Reader) => unknown
export type WriteValue = (writer: Writer, value: unknown) => void

export interface Kind {
  /** Kafka's name for the type, such as "int32", "[]string", "struct" or "[]struct". */
  readonly type: string
  /** The encoded size, if it is constant. Only such kinds support readAtText and writeAtText. */
  readonly fixedBytes: number | undefined
  /** Returns the minimum encoded size, which is used to reject impossible array lengths. */
  minBytes(context: FieldContext): number
  /** Returns the implicit default: 0, false, "", an empty array or a struct of defaults. */
  zero(): unknown

  /** Emits code that declares `to` and reads a value into it. */
  readText(out: Source, to: string, context: FieldContext): void
  /**
   * Like readText, for a fixed-size kind at p + `offset`. It does not advance p or check bounds.
   */
  readAtText(out: Source, to: string, offset: number): void
  writeText(out: Source, from: string, context: FieldContext): void
  /**
   * Like writeText, for a fixed-size kind at p + `offset`. It does not advance p or grow the
   * buffer.
   */
  writeAtText(out: Source, from: string, offset: number, path: string): void
  /**
   * Returns an expression that creates `value`, or the implicit default if `value` is undefined.
   */
  valueText(value: unknown): string
  /**
   * Returns an expression that tests whether `from` equals `value`, or the implicit default if
   * `value` is undefined.
   */
  isText(from: string, value: unknown): string

  reads(context: FieldContext): ReadValue
  writes(context: FieldContext): WriteValue
  is(actual: unknown, value: unknown): boolean
  /** Returns the fields of a struct or of an array's structs, and undefined for other kinds. */
  members(): readonly Member[] | undefined
}

/** One field of a struct, with its properties. Version numbers refer to the enclosing message. */
export interface Member {
  readonly name: string
  readonly kind: Kind
  readonly since: number
  readonly until: number
  /** The first version in which the field is nullable, or Infinity if it never is. */
  readonly nullableFrom: number
  readonly tag: number | undefined
  /** The first version in which the field is tagged, or Infinity if it never is. */
  readonly taggedFrom: number
  /** The explicit default, or undefined to use the kind's implicit default. */
  readonly default: unknown
  /** If true, the value is dropped without an error in versions that lack the field. */
  readonly ignorable: boolean
  /** If true, the field never uses the compact encoding. */
  readonly classic: boolean
  /** If true, a draft may omit the field, and the writer uses the default. */
  readonly optional: boolean
}

export function isPresent(member: Member, version: number): boolean {
  return version >= member.since && version <= member.until
}

export function isTagged(member: Member, version: number): boolean {
  return version >= member.taggedFrom
}

/**
 * The names of fields that hold error codes. Writers combine their values into Writer.errorCodes
 * with bitwise OR.
 */
export const ERROR_CODES: ReadonlySet<string> = new Set([
  'errorCode',
  'partitionErrorCode',
  'acknowledgeErrorCode',
])

/** Returns the context of `member` within a struct whose context is `parent`. */
export function contextOf(member: Member, parent: FieldContext): FieldContext {
  return {
    version: parent.version,
    compact: parent.flexible && !member.classic,
    flexible: parent.flexible,
    nullable: parent.version >= member.nullableFrom,
    inTag: isTagged(member, parent.version),
    path: `${parent.path}.${member.name}`,
  }
}

/**
 * Returns code that calls a Writer method, and syncs the local position and buffer around the call.
 */
export function writerCall(call: string): string {
  return `w.position = p; w.${call}; p = w.position; b = w.buffer`
}

/** Returns code that ensures capacity for `bytes`, which may be an expression. */
export function roomText(bytes: number | string): string {
  return `if (p + ${bytes} > b.length) { ${writerCall(`room(${bytes})`)} }`
}

/** Emits code that declares `to` and reads a uvarint into it. */
export function readUvarintText(out: Source, to: string, path: string): void {
  out.line(`if (p >= end) r.short(p, ${JSON.stringify(path)})`)
  out.line(`let ${to} = b[p++]`)
  out.line(`if (${to} > 127) {`)
  out.line(`r.position = p - 1; ${to} = r.uvarint(${JSON.stringify(path)}); p = r.position`)
  out.line('}')
}

/**
 * Emits code that declares `to` and reads a length into it, which is negative for null. A classic
 * length has `bytes` bytes.
 */
export function readLengthText(out: Source, to: string, bytes: 2 | 4, context: FieldContext): void {
  if (context.compact) {
    readUvarintText(out, to, context.path)
    out.line(`${to}--`)
    return
  }
  out.line(`if (p + ${bytes} > end) r.short(p, ${JSON.stringify(context.path)})`)
  if (bytes === 2) out.line(`const ${to} = (b[p] << 24 | b[p + 1] << 16) >> 16`)
  else out.line(`const ${to} = b[p] << 24 | b[p + 1] << 16 | b[p + 2] << 8 | b[p + 3]`)
  out.line(`p += ${bytes}`)
}

/** Emits code that writes the null length. A classic length has `bytes` bytes. */
export function writeNullText(out: Source, bytes: 2 | 4, context: FieldContext): void {
  if (!context.nullable) {
    out.line(`w.bad(${JSON.stringify(context.path)}, null)`)
  } else if (context.compact) {
    out.line(roomText(1))
    out.line('b[p++] = 0')
  } else {
    out.line(roomText(bytes))
    for (let i = 0; i < bytes; i++) out.line('b[p++] = 255')
  }
}

/**
 * Reads a length, which is negative for null. A non-compact length has `bytes` bytes. Throws if the
 * value is null and the field is not nullable.
 */
export function readLength(reader: Reader, bytes: 2 | 4, context: FieldContext): number {
  const length = rawLength(reader, bytes, context)
  if (length < 0 && !context.nullable) reader.badNull(context.path)
  return length
}

function rawLength(reader: Reader, bytes: 2 | 4, context: FieldContext): number {
  if (context.compact) return reader.uvarint(context.path) - 1
  return bytes === 2 ? reader.int16(context.path) : reader.int32(context.path)
}

export function writeNull(writer: Writer, bytes: 2 | 4, context: FieldContext): void {
  if (!context.nullable) writer.bad(context.path, null)
  if (context.compact) writer.uvarint(0)
  else if (bytes === 2) writer.int16(-1, context.path)
  else writer.int32(-1, context.path)
}

export function notFixed(): never {
  throw new TypeError(
    'Invalid protocol schema: a variable-length field is used where a fixed-size field is ' +
      'required',
  )
}
