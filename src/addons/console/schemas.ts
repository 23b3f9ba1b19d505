// Holds the schemas for one cluster: its schema registry, if one is configured, and the schema
// files that the page sends with requests.
import { ownValue } from '../../../base/own-value.ts'
import type { Client } from '../../client/index.ts'
import type { RecordCodec, RegistryOptions } from '../registry/serde/index.ts'
import { codecOfFile, RegistryClient, SchemaRecords } from '../registry/serde/index.ts'
import { SchemaCache } from '../registry/serde/schema-cache.ts'
import type { Decoder, Decoders, SchemaFile } from './contract.ts'
import { PLAIN_CODECS } from './plain-codecs.ts'
import { ConsoleError, errorMessageOf } from './errors.ts'

/**
 * The timeout for registry requests, which limits how long a hung registry can delay a page of
 * records.
 */
const REQUEST_TIMEOUT_MS = 4000
/** The maximum number of cached schema files, and of decoder settings stored for downloads. */
const MAX_CACHE_ENTRIES = 8

export const NO_REGISTRY =
  'No schema registry is configured. Start the console with --schema-registry URL.'

/** A codec that needs no registry. */
export interface Codec extends Pick<RecordCodec, 'decode' | 'encode'> {
  /** The display name, such as "64-bit integer" or "Protobuf shop.Order". */
  readonly format: string
  /** True if `decode` returns JSON, and false if it returns plain text. */
  readonly isJson: boolean
}

export class Schemas {
  readonly #cache: SchemaCache | undefined
  /** The codecs of recently added schema files, oldest first. */
  readonly #files = new Map<string, Codec>()
  readonly #savedDecoders = new Map<string, Decoders>()

  /** Throws RegistryError if the registry's URL is invalid. */
  constructor(registry: RegistryOptions | undefined) {
    const options = registry && { timeoutMs: REQUEST_TIMEOUT_MS, ...registry }
    this.#cache = options && new SchemaCache(() => new SchemaRecords(new RegistryClient(options)))
  }

  /** Undefined if no registry is configured. */
  get records(): SchemaRecords | undefined {
    return this.#cache?.records
  }

  /** Drops the cached schemas if the topic has a new ID. */
  checkTopic(topic: string, client: Client): void {
    this.#cache?.checkTopic(topic, client.cachedTopic(topic)?.topicId)
  }

  /** Throws ConsoleError if no registry is configured. */
  registry(): SchemaRecords {
    if (this.records !== undefined) return this.records
    throw new ConsoleError(NO_REGISTRY)
  }

  /** Returns the codec for a decoder. Throws ConsoleError or InvalidSchema. */
  codec(decoder: Decoder): Codec {
    if (decoder.as === 'avro' || decoder.as === 'protobuf') return this.#codecOfFile(decoder)
    const codec = ownValue<Codec>(PLAIN_CODECS, decoder.as)
    if (codec === undefined) throw new ConsoleError(`Unknown decoder '${decoder.as}'.`, 400)
    return codec
  }

  keep(id: string, decoders: Decoders): void {
    addToCache(this.#savedDecoders, id, decoders)
  }

  /** Returns the decoders stored under `id`. Throws ConsoleError if they have been evicted. */
  kept(id: string): Decoders {
    const found = this.#savedDecoders.get(id)
    if (found !== undefined) return found
    throw new ConsoleError('This download link has expired. Open the export dialog again.', 404)
  }

  #codecOfFile({ as, base64, message }: SchemaFile): Codec {
    const key = `${as} ${message} ${base64}`
    const known = this.#files.get(key)
    if (known !== undefined) return known
    const bytes = Buffer.from(base64, 'base64')
    const found = codecOfFile({ type: as === 'avro' ? 'AVRO' : 'PROTOBUF', bytes, message })
    const format = as === 'avro' ? 'Avro' : `Protobuf ${message ?? ''}`.trim()
    const codec = { ...found, format, isJson: true }
    addToCache(this.#files, key, codec)
    return codec
  }
}

/** Returns an error message if the registry's URL is invalid. It does not contact the registry. */
export function problemWith(registry: RegistryOptions): string | undefined {
  try {
    // oxlint-disable-next-line no-new -- The constructor checks the URL.
    new RegistryClient(registry)
    return undefined
  } catch (error) {
    return errorMessageOf(error)
  }
}

function addToCache<Value>(map: Map<string, Value>, key: string, value: Value): void {
  if (map.size === MAX_CACHE_ENTRIES) map.delete(map.keys().next().value!)
  map.set(key, value)
}
