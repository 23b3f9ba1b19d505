// The job of a schema worker.

export interface SchemasJob {
  readonly library: 'samsa' | 'avsc' | 'protobufjs' | 'ajv'
  readonly format: 'AVRO' | 'PROTOBUF' | 'JSON'
  readonly operation: 'encode' | 'decode'
  readonly schema: string
  readonly registryUrl: string
  /** The subject under which the schema is registered, and the ID that it has. */
  readonly subject: string
  readonly schemaId: number
  /** How long to repeat the operation. */
  readonly ms: number
  /** The values to encode. For `decode`, the payloads in base64, without a schema ID. */
  readonly inputs: readonly unknown[]
  /** Values that the library must refuse to encode. */
  readonly invalid: readonly unknown[]
}

export interface SchemasOutput {
  /** The last result for each input: a payload in base64 without a schema ID, or a value. */
  readonly results: readonly unknown[]
  /** How many of the invalid values were rejected. */
  readonly rejected: number
}
