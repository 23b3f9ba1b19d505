// Encodes the keys and values for one topic with the schemas that schema-choice.ts selects.
// Encoding is synchronous, so `prepare` fetches a record's schemas first. The formats are loaded
// only when a record needs a schema.
import { isError } from '../../../../base/built-in-types.ts'
import { tryParseJson } from '../../../../base/exact-json.ts'
import { chooseSchema, type Content, type ContentWriter, encodeContent } from './schema-choice.ts'
import {
  type Part,
  PARTS,
  reasonFor,
  type SchemaSelector,
  subjectOf,
  unencodedAdvice,
} from './schema-choice.ts'
import type { RegisteredSchema } from './registry-client.ts'
import { isSchemaError, SUBJECT_NOT_FOUND } from './schema-errors.ts'
import type { SchemaRecords, SelectedWriter } from './schema-records.ts'
import { SCHEMA_HEADERS, schemaKeyOf } from './wire.ts'

type Writer = ContentWriter & Partial<SelectedWriter>
type ByPart<Value> = { readonly [Name in Part]?: Value | undefined }

export interface TopicEncoderOptions {
  readonly topic: string
  /** Without a registry, `advice` is the error for a record that names its schema. */
  readonly registry: { readonly open: () => Promise<SchemaRecords> } | { readonly advice: string }
  /** Names the format that stores each line unchanged, if it could read the same input. */
  readonly linesFormat?: string | undefined
  /** The writers that the user has chosen for all records, even those that name their schema. */
  readonly fixed?: ByPart<Writer>
  /** Saves the lookup of a missing subject, for a registry in this process. */
  readonly hasSubject?: (subject: string) => boolean
  /** Called when the topic's subject has been found, at most once for each part. */
  readonly onTopicSchema?: (part: Part, writer: SelectedWriter) => void
}

export interface RecordToEncode<Header> {
  readonly key: Content & { readonly bytes: Uint8Array | null }
  readonly value: Content & { readonly bytes: Uint8Array | null }
  readonly headers: readonly Header[]
}

export interface EncodedRecord<Header> {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly Header[]
}

/** A key or value cannot be encoded. `reason` is the error of the registry or the format. */
export class EncodingError extends Error {
  override readonly name = 'EncodingError'
  readonly reason: Error

  constructor(problem: string, reason: Error) {
    super(`${problem} ${reason.message}`)
    this.reason = reason
  }
}

/** A file has few schemas, but its records can name anything. */
const MAX_WRITERS = 1000

export class TopicEncoder {
  readonly #options: TopicEncoderOptions
  readonly #topicSchemas: Readonly<Record<Part, SchemaSelector>>
  /** The results of the lookups for the topic's subjects. Null if the subject does not exist. */
  readonly #ofTopic: { [Name in Part]?: SelectedWriter | EncodingError | null } = {}
  /** The results of the lookups for the schemas that records name. */
  readonly #named = new Map<string, SelectedWriter | EncodingError>()
  #records: Promise<SchemaRecords> | undefined

  constructor(options: TopicEncoderOptions) {
    this.#options = options
    const { topic } = options
    this.#topicSchemas = {
      key: { subject: subjectOf(topic, 'key') },
      value: { subject: subjectOf(topic, 'value') },
    }
    for (const part of PARTS) {
      const mayExist = options.hasSubject?.(subjectOf(topic, part)) ?? true
      if (!mayExist || 'advice' in options.registry) this.#ofTopic[part] = null
    }
  }

  /** False if it is certain that only a record that names its schema has this part encoded. */
  mayEncode(part: Part): boolean {
    return this.#ofTopic[part] !== null || this.#options.fixed?.[part] !== undefined
  }

  /** Whether the user has chosen one schema for the part of all records. */
  isFixed(part: Part): boolean {
    return this.#options.fixed?.[part] !== undefined
  }

  /** Returns the writer of the topic's subject, if that exists. Rejects with EncodingError. */
  async topicWriter(part: Part): Promise<SelectedWriter | undefined> {
    if (this.#ofTopic[part] === undefined) await this.#lookUpTopic(part)
    return unwrapped(this.#ofTopic[part])
  }

  /** Fetches the record's schemas. Returns undefined if the record can be encoded at once. */
  prepare(record: Readonly<Record<Part, Content>>): Promise<void> | undefined {
    const isReady =
      this.#found('key', record.key) !== undefined &&
      this.#found('value', record.value) !== undefined
    return isReady ? undefined : this.#lookUp(record)
  }

  /** Whether a prepared key or value has a schema. */
  hasSchema(part: Part, content: Content): boolean {
    return this.#found(part, content) !== null
  }

  /** Returns the registry's schema for a prepared key or value. Throws EncodingError. */
  schemaOf(part: Part, content: Content): RegisteredSchema | undefined {
    return unwrapped(this.#found(part, content))?.registered
  }

  /** Encodes a prepared record. `isText` is that of `encodeContent`. Throws EncodingError. */
  encode<Header extends { readonly key: string }>(
    record: RecordToEncode<Header>,
    isText = false,
  ): EncodedRecord<Header> {
    const key = this.encodePart('key', record.key, isText)
    const value = this.encodePart('value', record.value, isText)
    let { headers } = record
    // A schema ID header describes the original bytes, and could contradict the new ones.
    if (headers.length > 0) {
      const outdated = [key && SCHEMA_HEADERS.key, value && SCHEMA_HEADERS.value] as unknown[]
      headers = headers.filter((header) => !outdated.includes(header.key))
    }
    return { key: key ?? record.key.bytes, value: value ?? record.value.bytes, headers }
  }

  /** Like `encode`, for a key or value. Returns undefined if it has no schema. */
  encodePart(part: Part, content: Content, isText = false): Buffer | undefined {
    const writer = unwrapped(this.#found(part, content))
    if (writer === undefined) return undefined
    const result = encodeContent(content, writer, isText)
    if (typeof result !== 'string') return result
    if (content.isNullWithSchema) return undefined
    const { linesFormat } = this.#options
    const useLines = linesFormat && `use ${linesFormat}`
    const advice = writer === this.#ofTopic[part] ? unencodedAdvice(part, content, useLines) : ''
    const reason = new Error(reasonFor(part, result) + advice)
    throw new EncodingError(`The ${part} does not match its schema.`, reason)
  }

  /** Returns null if the content has no schema, and undefined if a lookup is needed. */
  #found(part: Part, content: Content): Writer | EncodingError | null | undefined {
    const fixed = this.#options.fixed?.[part]
    if (fixed !== undefined) return (content.json ?? content.native) === undefined ? null : fixed
    // This spares most records without a schema the creation of their JSON.
    if (this.#ofTopic[part] === null && !content.schema) return null
    if (isStoredText(content)) return null
    const selector = chooseSchema(content, this.#topicSchemas[part])
    if (selector === undefined) return null
    if (selector === this.#topicSchemas[part]) return this.#ofTopic[part]
    return this.#named.get(keyOf(part, selector))
  }

  async #lookUp(record: Readonly<Record<Part, Content>>): Promise<void> {
    if (this.#named.size >= MAX_WRITERS) this.#named.clear()
    for (const part of PARTS) {
      if (this.#found(part, record[part]) !== undefined) continue
      const selector = chooseSchema(record[part], this.#topicSchemas[part])!
      if (selector === this.#topicSchemas[part]) await this.#lookUpTopic(part)
      else {
        const problem = `Cannot use the ${part}Schema of this record.`
        this.#named.set(keyOf(part, selector), await this.#select(selector, problem))
      }
    }
  }

  async #lookUpTopic(part: Part): Promise<void> {
    const selector = this.#topicSchemas[part]
    const problem = `Cannot find out whether the ${part}s need the schema of ${selector.subject}.`
    const found = await this.#select(selector, problem)
    const isMissing =
      isError(found) && isSchemaError(found.reason) && found.reason.code === SUBJECT_NOT_FOUND
    this.#ofTopic[part] = isMissing ? null : found
    if (!isError(found)) this.#options.onTopicSchema?.(part, found)
  }

  async #select(
    selector: SchemaSelector,
    problem: string,
  ): Promise<SelectedWriter | EncodingError> {
    const { registry } = this.#options
    if ('advice' in registry) return new EncodingError(problem, new Error(registry.advice))
    try {
      return await (await (this.#records ??= registry.open())).select(selector)
    } catch (error) {
      if (!isSchemaError(error)) throw error
      return new EncodingError(problem, error)
    }
  }
}

/** Text that starts with a schema ID is from a dump, even if that does not name its source. */
function isStoredText({ json, schema }: Content): boolean {
  if (schema !== undefined || !json?.startsWith('"\\u0000')) return false
  return schemaKeyOf(Buffer.from(String(tryParseJson(json)))) !== undefined
}

function keyOf(part: Part, selector: SchemaSelector): string {
  return `${part} ${JSON.stringify(selector)}`
}

function unwrapped<Found extends Writer>(
  found: Found | EncodingError | null | undefined,
): Found | undefined {
  if (found instanceof EncodingError) throw found
  return found ?? undefined
}
