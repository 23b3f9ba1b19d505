// Decodes and filters the records that a command reads, with a registry or with schema files.
import { printableLines } from '../../../base/printable.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { fieldOf } from '../../addons/record-files/dump-fields.ts'
import type { RecordCodec } from '../../addons/registry/serde/index.ts'
import { SchemaCache } from '../../addons/registry/serde/schema-cache.ts'
import type { Part } from '../../addons/registry/serde/schema-choice.ts'
import { isSchemaError } from '../../addons/registry/serde/schema-errors.ts'
import { mayBeLong, schemaKeyIn, TopicDecoder } from '../../addons/registry/serde/topic-decoder.ts'
import { schemaKeyOf } from '../../addons/registry/serde/wire.ts'
import type { Client, ConsumedRecord } from '../../client/index.ts'
import type { DecodedField, DecodedFields } from '../../client/records/record-json.ts'
import { RecordView } from '../../client/records/record-view.ts'
import type { CommandContext } from './context.ts'
import { ownRegistryUrl } from './default-cluster.ts'
import { fileCodec, hasSchemaFile, openSchemas, type SchemaOptions } from './record-schemas.ts'

export interface ShownRecord extends ConsumedRecord {
  readonly decoded?: DecodedFields
}

interface RecordFilter {
  readonly readsKey: boolean
  matches(record: ShownRecord): boolean
}

export interface RecordReader {
  /**
   * Adds `decoded` to the records, and returns the first `max` that pass the filter. Rejects with
   * StartFailure if a registry request fails.
   */
  read(topic: string, records: readonly ConsumedRecord[], max: number): Promise<ShownRecord[]>
  /** Lets the reader notice that a topic was recreated, after which schema IDs may differ. */
  watch(client: Client): void
  /** Returns the exit code. */
  finish(): number
}

export interface ReaderOptions extends SchemaOptions {
  /** Whether the registry is that of the project, which the user has not named. */
  readonly isImplied?: boolean
  /** Whether the records are decoded only for the filter, and returned as they are stored. */
  readonly keepsBytes?: boolean
  /** Whether the records are printed as JSON that `samsa produce --json` can read. */
  readonly json?: boolean
}

const MAX_REPORTED_RECORDS = 10

/** Without --schema-registry, the broker's own registry decodes the records. */
export async function readerOptions(
  context: CommandContext,
  options: ReaderOptions & Parameters<typeof ownRegistryUrl>[1] & { readonly raw: boolean },
): Promise<ReaderOptions> {
  if (options['schema-registry'] !== undefined) return { ...options, keepsBytes: options.raw }
  const url = await ownRegistryUrl(context, options)
  return { ...options, 'schema-registry': url, isImplied: true, keepsBytes: options.raw }
}

/**
 * Returns a reader that decodes records. A key or value that is invalid or has an unknown schema is
 * printed unchanged. This is reported, except for a key whose schema ID the registry does not know.
 * Other registry errors fail the read.
 */
export async function recordReader(
  context: CommandContext,
  options: ReaderOptions,
  showsKeys: boolean,
  filter?: RecordFilter,
): Promise<RecordReader> {
  if (options.keepsBytes && filter === undefined) return plainReader(context, filter, false)
  const open = () => openReader(context, options, showsKeys, filter)
  const isLazy =
    options.isImplied && options['schema-registry'] !== undefined && !hasSchemaFile(options)
  return isLazy ? lazyReader(plainReader(context, filter, false), open) : open()
}

/** Uses `plain` until a record may have a schema ID, because the formats take a while to load. */
function lazyReader(plain: RecordReader, open: () => Promise<RecordReader>): RecordReader {
  let decoding: RecordReader | undefined
  let client: Client | undefined
  return {
    async read(topic, records, max) {
      if (decoding === undefined && !records.every(isPlainView)) {
        decoding = await open()
        if (client !== undefined) decoding.watch(client)
      }
      return (decoding ?? plain).read(topic, records, max)
    },
    watch: (watched) => void (client = watched),
    finish: () => (decoding ?? plain).finish(),
  }
}

async function openReader(
  context: CommandContext,
  options: ReaderOptions,
  showsKeys: boolean,
  filter: RecordFilter | undefined,
): Promise<RecordReader> {
  const opened = await openSchemas(context, options)
  if (opened === undefined) return plainReader(context, filter, true)
  const { formats, connect } = opened
  const settings = { avroLengthPrefix: options['avro-length-prefix'] }
  const files = {
    key: fileCodec(context, formats, options, 'key'),
    value: fileCodec(context, formats, options, 'value'),
  }
  return new DecodingReader(context, {
    ...options,
    cache: connect && new SchemaCache(() => new formats.SchemaRecords(connect(), settings)),
    files,
    filter,
    decodesKeys: (showsKeys && !options.keepsBytes) || filter?.readsKey === true,
  })
}

interface Decoding extends Pick<ReaderOptions, 'isImplied' | 'keepsBytes' | 'json'> {
  readonly cache: SchemaCache | undefined
  readonly files: Readonly<Record<Part, RecordCodec | undefined>>
  readonly filter: RecordFilter | undefined
  readonly decodesKeys: boolean
}

class DecodingReader implements RecordReader {
  readonly #context: CommandContext
  readonly #decoding: Decoding
  #client: Client | undefined
  #failures = 0

  constructor(context: CommandContext, decoding: Decoding) {
    this.#context = context
    this.#decoding = decoding
  }

  watch(client: Client): void {
    this.#client = client
  }

  async read(topic: string, batch: readonly ConsumedRecord[], max: number): Promise<ShownRecord[]> {
    const { cache, files, filter, decodesKeys, keepsBytes, json = false } = this.#decoding
    const hasFile = (files.key ?? files.value) !== undefined
    cache?.checkTopic(topic, this.#client?.cachedTopic(topic)?.topicId)
    const decoder = cache && new TopicDecoder(cache.records, topic)
    const shown: ShownRecord[] = []
    for (const record of batch) {
      if (shown.length >= max) break
      const mayHaveId = decoder !== undefined && !isPlainView(record)
      const keyHasId = mayHaveId && decodesKeys && decoder.note('key', record)
      const valueHasId = mayHaveId && decoder.note('value', record)
      // Most records of a project have no schema, and should be printed at full speed.
      if (!keyHasId && !valueHasId && !hasFile) {
        if (filter?.matches(record) ?? true) shown.push(record)
        continue
      }
      if (decoder?.hasMissing) await decoder.fetchMissing()
      const isChecked = json && filter === undefined
      const decoded = {
        key: decodesKeys ? this.#decode(decoder, record, 'key', isChecked) : undefined,
        value: this.#decode(decoder, record, 'value', isChecked),
      }
      if ((decoded.key ?? decoded.value) === undefined) {
        if (filter?.matches(record) ?? true) shown.push(record)
        continue
      }
      const whole = Object.assign(record, { decoded })
      if (filter?.matches(whole) === false) continue
      if (keepsBytes) whole.decoded = { key: undefined, value: undefined }
      else if (json && !isChecked) {
        // The filter needed numbers, where the output may have strings.
        decoded.key &&= this.#decode(decoder, record, 'key', true)
        decoded.value &&= this.#decode(decoder, record, 'value', true)
      }
      shown.push(whole)
    }
    return shown
  }

  finish(): number {
    const more = this.#failures - MAX_REPORTED_RECORDS
    if (more > 0) this.#context.error(`samsa: ${more} more keys or values could not be decoded.\n`)
    return this.#failures === 0 ? 0 : EXIT_FAILURE
  }

  #decode(
    decoder: TopicDecoder | undefined,
    record: ConsumedRecord,
    part: Part,
    isChecked: boolean,
  ): DecodedField | undefined {
    const { files, isImplied } = this.#decoding
    const bytes = record[part]
    if (bytes === null) return undefined
    const found = decoder?.decodeKnown(part, record, isChecked)
    if (found !== undefined && 'json' in found) return fieldOf(found)
    const missed = found !== undefined && 'failure' in found ? found : undefined
    if (missed?.failure === 'unavailable') {
      const advice = isImplied ? ' To print the records without decoding them, pass --raw.' : ''
      throw new StartFailure(missed.message + advice)
    }
    try {
      // The file applies after a failure too, because plain data can start like a schema ID.
      const file = files[part]
      if (file && isChecked) return file.decodeChecked(bytes, undefined, part === 'key')
      if (file) return { json: file.decode(bytes) }
    } catch (error) {
      if (!isSchemaError(error)) throw error
      const mayNeedRegistry = decoder === undefined && schemaKeyIn(record, part) !== undefined
      this.#report(record, part, error.message + (mayNeedRegistry ? ' Try --schema-registry.' : ''))
      return undefined
    }
    // A numeric key often seems to start with a schema ID, and so may a value without a schema.
    const mayBePlain = missed?.failure === 'unknown' || mayBeLong(record, part)
    if (missed !== undefined && !(mayBePlain && (part === 'key' || isImplied)))
      this.#report(record, part, missed.message)
    return undefined
  }

  #report({ offset, partition }: ConsumedRecord, part: Part, reason: string): void {
    if (++this.#failures > MAX_REPORTED_RECORDS) return
    const what = `the ${part} at offset ${offset} of partition ${partition}`
    const use = this.#decoding.filter ? 'filtered' : 'printed'
    const problem = `Cannot decode ${what}, so it is ${use} unchanged. ${reason}`
    this.#context.error(`samsa: ${printableLines(problem)}\n`)
  }
}

/** Rules out a schema ID without creating the key, value and headers of the view. */
function isPlainView(record: ConsumedRecord): boolean {
  if (!(record instanceof RecordView) || record.headerCount > 0) return false
  const { bytes, keyStart, keyLength, valueStart, valueLength } = record
  return (keyLength <= 0 || bytes[keyStart] !== 0) && (valueLength <= 0 || bytes[valueStart] !== 0)
}

/**
 * Returns a reader that does not decode. On a terminal or with a filter, it prints one hint if the
 * values seem to have a schema.
 */
function plainReader(
  context: CommandContext,
  filter: RecordFilter | undefined,
  wantsJson: boolean,
): RecordReader {
  let mayHint = wantsJson && (context.isInteractive || filter !== undefined)
  return {
    read(_, records, max) {
      if (
        mayHint &&
        records.some(({ value }) => value !== null && schemaKeyOf(value) !== undefined)
      ) {
        context.error(
          'These values appear to be encoded with a schema. Use --schema-registry URL to ' +
            'decode them.\n',
        )
        mayHint = false
      }
      if (filter === undefined) return Promise.resolve(records.slice(0, max))
      const shown: ShownRecord[] = []
      for (const record of records) {
        if (shown.length >= max) break
        if (filter.matches(record)) shown.push(record)
      }
      return Promise.resolve(shown)
    },
    watch() {},
    finish: () => 0,
  }
}
