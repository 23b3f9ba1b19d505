// The schema language for declaring message fields, and the TypeScript types derived from it. A
// field has a type and properties, and each modifier returns a new field.
//
// A decoded value has every field. A draft (a value to encode) may omit fields that have an
// explicit default, are tagged, are ignorable or are absent in some versions.
import type { EncodedItems, RecordParts } from '../wire/part.ts'
import { bytesKind, recordsKind, stringKind } from './blobs.ts'
import { ArrayKind, StructKind } from './compound.ts'
import type { Kind, Member } from './kind.ts'
import * as scalars from './scalars.ts'

/** The fields of a struct, in wire order. One shape covers all versions. */
export interface Shape {
  readonly [name: string]: Field<Slot, boolean>
}

/**
 * The TypeScript types of a field when it is read and when it is written. These are named
 * interfaces to keep inferred types short.
 */
export interface Slot {
  readonly read: unknown
  readonly write: unknown
}

export interface Leaf<Value, Draft = Value> extends Slot {
  readonly read: Value
  readonly write: Draft
}

export interface StructOf<S> extends Slot {
  readonly read: Read<S>
  readonly write: DraftOf<S>
}

export interface ArrayOf<S> extends Slot {
  readonly read: readonly Read<S>[]
  readonly write: readonly DraftOf<S>[]
}

export interface ListOf<Item extends Slot> extends Slot {
  readonly read: readonly Item['read'][]
  readonly write: readonly Item['write'][]
}

export interface OrNull<Inner extends Slot> extends Slot {
  readonly read: Inner['read'] | null
  readonly write: Inner['write'] | null
}

export interface OrEncoded<Inner extends Slot> extends Slot {
  readonly read: Inner['read']
  readonly write: Inner['write'] | EncodedItems
}

/** The type that a reader returns for a shape. */
export type Read<S> = {
  readonly [Name in keyof S]: S[Name] extends { readonly $slot: infer T extends Slot }
    ? T['read']
    : never
}

/** The type that a writer accepts for a shape. */
export type DraftOf<S> = {
  readonly [Name in RequiredNames<S>]: WriteOf<S[Name]>
} & {
  readonly [Name in Exclude<keyof S, RequiredNames<S>>]?: WriteOf<S[Name]> | undefined
}

type WriteOf<F> = F extends { readonly $slot: infer T extends Slot } ? T['write'] : never
type RequiredNames<S> = {
  [Name in keyof S]: S[Name] extends { readonly $optional: false } ? Name : never
}[keyof S]

type FieldProperties = Omit<Member, 'name' | 'kind'>

const PLAIN: FieldProperties = {
  since: 0,
  until: Infinity,
  nullableFrom: Infinity,
  tag: undefined,
  taggedFrom: Infinity,
  default: undefined,
  ignorable: false,
  classic: false,
  optional: false,
}

export class Field<T extends Slot, Optional extends boolean = false> {
  /** Used only for type inference. These properties do not exist at run time. */
  declare readonly $slot: T
  declare readonly $optional: Optional
  readonly kind: Kind
  readonly facts: FieldProperties

  constructor(kind: Kind, facts: FieldProperties = PLAIN) {
    this.kind = kind
    this.facts = facts
  }

  /** The field exists in `version` and later. */
  since(version: number): Field<T, true> {
    return new Field(this.kind, { ...this.facts, since: version, optional: true })
  }

  /** The field exists up to and including `version`. */
  until(version: number): Field<T, true> {
    return new Field(this.kind, { ...this.facts, until: version, optional: true })
  }

  /** The field exists in versions `first` to `last`, inclusive. */
  between(first: number, last: number): Field<T, true> {
    return new Field(this.kind, { ...this.facts, since: first, until: last, optional: true })
  }

  /** The field can be null in version `from` and later. This does not change its default. */
  nullable(from = 0): Field<OrNull<T>, Optional> {
    return new Field(this.kind, { ...this.facts, nullableFrom: from })
  }

  /** The field is a tagged field in version `from` and later. */
  tagged(tag: number, from = 0): Field<T, true> {
    return new Field(this.kind, { ...this.facts, tag, taggedFrom: from, optional: true })
  }

  /**
   * Sets the value that is used if the version or the draft lacks the field. A field without an
   * explicit default has zero or an empty value as its default.
   */
  default(value: T['write']): Field<T, true> {
    return new Field(this.kind, { ...this.facts, default: value, optional: true })
  }

  /**
   * The value is silently dropped in versions that lack the field. Without this, a non-default
   * value is an error there.
   */
  ignorable(): Field<T, true> {
    return new Field(this.kind, { ...this.facts, ignorable: true, optional: true })
  }

  /** Allows an array to be written from pre-encoded items. */
  orEncoded(): Field<OrEncoded<T>, Optional> {
    return new Field(this.kind, this.facts)
  }

  /** Uses the classic (non-compact) encoding even in flexible versions. */
  classic(): Field<T, Optional> {
    return new Field(this.kind, { ...this.facts, classic: true })
  }
}

export const bool = new Field<Leaf<boolean>>(scalars.boolKind)
export const int8 = new Field<Leaf<number>>(scalars.int8Kind)
export const int16 = new Field<Leaf<number>>(scalars.int16Kind)
export const uint16 = new Field<Leaf<number>>(scalars.uint16Kind)
export const int32 = new Field<Leaf<number>>(scalars.int32Kind)
export const uint32 = new Field<Leaf<number>>(scalars.uint32Kind)
/** Values beyond +-2^53 become +-Infinity. */
export const int64 = new Field<Leaf<number>>(scalars.int64Kind)
export const float64 = new Field<Leaf<number>>(scalars.float64Kind)
/** A UUID, represented as 22 characters of unpadded URL-safe base64. */
export const uuid = new Field<Leaf<string>>(scalars.uuidKind)
export const string = new Field<Leaf<string>>(stringKind)
/** Decoded as a view of the frame, without copying. */
export const bytes = new Field<Leaf<Buffer, Uint8Array>>(bytesKind)
/** Decoded as a view of the frame. It can be written from bytes or from RecordParts. */
export const records = new Field<Leaf<Buffer, Uint8Array | RecordParts>>(recordsKind)

export function array<T extends Slot>(item: Field<T, boolean>): Field<ListOf<T>>
export function array<S extends Shape>(item: S): Field<ArrayOf<S>>
export function array(item: Field<Slot, boolean> | Shape): Field<Slot> {
  return new Field(new ArrayKind(item instanceof Field ? item.kind : kindOf(item)))
}

export function struct<S extends Shape>(shape: S): Field<StructOf<S>> {
  return new Field(kindOf(shape))
}

/** Returns the field type of a struct with these fields. */
export function kindOf(shape: Shape): Kind {
  return new StructKind(() =>
    Object.entries(shape).map(([name, { kind, facts }]) => ({ name, kind, ...facts })),
  )
}
