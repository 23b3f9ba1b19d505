// The types of the console's HTTP API for schemas, decoders and encoders.

export type PlainFormat = 'text' | 'json' | 'long' | 'int' | 'double' | 'hex'

/** An uploaded schema file, used to decode records that have no schema ID. */
export interface SchemaFile {
  readonly as: 'avro' | 'protobuf'
  readonly name: string
  readonly base64: string
  /** The Protobuf message type (default: the first one in the file). */
  readonly message?: string
}

export type Decoder = { readonly as: PlainFormat } | SchemaFile

/**
 * The decoders for keys and values. A key or value without a decoder is decoded through the schema
 * registry if it has a schema ID, and is shown unchanged otherwise.
 */
export interface Decoders {
  readonly key?: Decoder
  readonly value?: Decoder
}

export interface WithDecoders {
  /** If omitted, nothing is decoded, not even through the schema registry. */
  readonly decoders?: Decoders
}

export type Decoded =
  | {
      readonly text: string
      readonly format: string
      readonly isJson: boolean
      /** The registry schema that was used. */
      readonly schema?: { readonly id: number; readonly message?: string }
    }
  | { readonly problem: string }

/** Identifies a registry schema. A subject refers to its latest version. */
export type SchemaName =
  | { readonly subject: string }
  | {
      readonly id: number
      /** The subject for which the ID is used, such as `orders-value`. It selects the context. */
      readonly forSubject?: string
    }

export type Encoder =
  | Decoder
  | ({ readonly as: 'registry'; readonly message?: string } & SchemaName)

export interface Encoders {
  readonly key?: Encoder
  readonly value?: Encoder
}

export interface SchemaInfo {
  readonly id: number
  readonly text: string
  /** The names of the message types in a Protobuf schema. */
  readonly messages: readonly string[]
}

export interface VersionName {
  readonly subject: string
  readonly version: number
}

export interface SubjectSummary {
  readonly version: number
  readonly id: number
  /** The registry's `schemaType`, such as AVRO, PROTOBUF or JSON. */
  readonly type: string
}

export interface VersionInfo extends SubjectSummary {
  /** The schema, indented for reading. */
  readonly text: string
  readonly references: readonly (VersionName & { readonly name: string })[]
}

export interface NewSchema extends Pick<VersionInfo, 'type' | 'text' | 'references'> {
  readonly subject: string
}

export interface Registered {
  readonly id: number
  /** Null if the registry did not report it. */
  readonly version: number | null
  /** False if the subject already had this schema. */
  readonly isNew: boolean | null
}

export interface SubjectInfo {
  /** The versions that are not deleted, in ascending order. */
  readonly versions: readonly number[]
  /** Null if the registry rejected the request for the compatibility level. */
  readonly compatibility: { readonly level: string; readonly isInherited: boolean } | null
}

export interface Referrers {
  /**
   * The subject versions whose schemas reference the requested version, or null if the registry
   * rejected the request.
   */
  readonly versions: readonly VersionName[] | null
  /** The number of referencing schemas that are not in `versions`. */
  readonly omitted: number
}
