// Declarations of messages and APIs: name, versions and fields. codec.ts compiles readers and
// writers from them at first use.
import type { Reader } from '../wire/reader.ts'
import type { Writer } from '../wire/writer.ts'
import type { DraftOf, Read, Shape } from './field.ts'
import { kindOf } from './field.ts'
import type { Kind, FieldContext } from './kind.ts'
import type { VersionRange } from './versions.ts'
import { parseFlexible, parseVersions } from './versions.ts'

/** The declaration of a message, which is passed to `encode` and `decode`. */
export interface Message<S extends Shape = Shape> {
  readonly name: string
  readonly versions: VersionRange
  /** The first flexible version, Infinity if none is. */
  readonly flexible: number
  readonly fields: S
  readonly kind: Kind
  /** A cache of the readers and writers, indexed by version. */
  readonly made: CodecCache
}

interface CodecCache {
  readonly readers: ((reader: Reader) => unknown)[]
  readonly writers: ((writer: Writer, draft: unknown) => void)[]
}

/** A declared request with its response. */
export interface Api<Request extends Shape = Shape, Response extends Shape = Shape> {
  readonly key: number
  readonly name: string
  readonly versions: VersionRange
  /** The first flexible version, Infinity if none is. */
  readonly flexible: number
  /** Listeners on which Apache Kafka serves the request. */
  readonly listeners: readonly Listener[]
  /** True if Apache Kafka serves the highest version only with unstable.api.versions.enable. */
  readonly latestVersionUnstable: boolean
  readonly request: Message<Request>
  readonly response: Message<Response>
}

export type Listener = 'broker' | 'controller'

/** A decoded message: every field is present. */
export type Value<M extends { readonly fields: Shape }> = Read<M['fields']>
/** A message to encode: fields with a default may be missing. */
export type Draft<M extends { readonly fields: Shape }> = DraftOf<M['fields']>

type Sides = { readonly request: { fields: Shape }; readonly response: { fields: Shape } }
export type RequestOf<A extends Sides> = Value<A['request']>
export type RequestDraft<A extends Sides> = Draft<A['request']>
export type ResponseOf<A extends Sides> = Value<A['response']>
export type ResponseDraft<A extends Sides> = Draft<A['response']>

export interface MessageSpec<S extends Shape> {
  /** The valid versions, such as "0-4" or "0". */
  readonly versions: string
  /** The flexible versions, such as "3+" or "none". */
  readonly flexible: string
  readonly fields: S
}

export interface ApiSpec<Request extends Shape, Response extends Shape> {
  readonly versions: string
  readonly flexible: string
  /** Default: ['broker']. */
  readonly listeners?: readonly Listener[]
  readonly latestVersionUnstable?: boolean
  readonly request: Request
  readonly response: Response
}

export function message<S extends Shape>(name: string, spec: MessageSpec<S>): Message<S> {
  return {
    name,
    versions: parseVersions(spec.versions),
    flexible: parseFlexible(spec.flexible),
    fields: spec.fields,
    kind: kindOf(spec.fields),
    made: { readers: [], writers: [] },
  }
}

export function api<Request extends Shape, Response extends Shape>(
  key: number,
  name: string,
  spec: ApiSpec<Request, Response>,
): Api<Request, Response> {
  const { versions, flexible } = spec
  const request = message(`${name}Request`, { versions, flexible, fields: spec.request })
  const response = message(`${name}Response`, { versions, flexible, fields: spec.response })
  return {
    key,
    name,
    versions: request.versions,
    flexible: request.flexible,
    listeners: spec.listeners ?? ['broker'],
    latestVersionUnstable: spec.latestVersionUnstable ?? false,
    request,
    response,
  }
}

/** Returns the encoding context of a message's body in `version`. */
export function bodyContext(of: Message, version: number): FieldContext {
  const flexible = version >= of.flexible
  return { version, compact: flexible, flexible, nullable: false, inTag: false, path: of.name }
}
