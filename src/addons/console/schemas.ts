// The schemas of one cluster: its registry, if the console was told of one, and the files that
// pages send along with their questions.
import { ownValue } from '../../../base/own-value.ts'
import type { RecordCodec, RegistryOptions } from '../registry/serde/index.ts'
import { codecOfFile, RegistryClient, SchemaRecords } from '../registry/serde/index.ts'
import type { Decoder, Decoders, SchemaFile } from './contract.ts'
import { PLAIN_CODECS } from './plain-codecs.ts'
import { Refused, sentenceOf } from './sentences.ts'

/** A registry that hangs holds up a page of records for so long. */
const PATIENCE_MS = 4000
/** Of files, and of the decoders of downloads. */
const MOST_KEPT = 8

/** A codec that needs no registry. */
export interface Codec extends RecordCodec {
  /** For people: "64-bit number", "Protobuf shop.Order". */
  readonly format: string
  /** Whether `decode` gives JSON; otherwise it is plain text. */
  readonly isJson: boolean
}

export class Schemas {
  /** undefined without a registry. */
  readonly records: SchemaRecords | undefined
  /** The oldest comes first. */
  readonly #files = new Map<string, Codec>()
  readonly #kept = new Map<string, Decoders>()

  /** Throws RegistryError for an address that is no URL. */
  constructor(registry: RegistryOptions | undefined) {
    const client = registry && new RegistryClient({ timeoutMs: PATIENCE_MS, ...registry })
    this.records = client && new SchemaRecords(client)
  }

  /** Throws Refused without one. */
  registry(): SchemaRecords {
    if (this.records !== undefined) return this.records
    throw new Refused(
      'No schema registry is configured. Start the console with --schema-registry URL.',
    )
  }

  /** Throws Refused or InvalidSchema. */
  codec(decoder: Decoder): Codec {
    if (decoder.as === 'avro' || decoder.as === 'protobuf') return this.#ofFile(decoder)
    const codec = ownValue<Codec>(PLAIN_CODECS, decoder.as)
    if (codec === undefined) throw new Refused(`Unknown decoder '${decoder.as}'.`, 400)
    return codec
  }

  keep(id: string, decoders: Decoders): void {
    remember(this.#kept, id, decoders)
  }

  /** Throws Refused when newer ones have replaced them. */
  kept(id: string): Decoders {
    const found = this.#kept.get(id)
    if (found !== undefined) return found
    throw new Refused('This download link has expired. Open the export dialog again.', 404)
  }

  #ofFile({ as, base64, message }: SchemaFile): Codec {
    const key = `${as} ${message} ${base64}`
    const known = this.#files.get(key)
    if (known !== undefined) return known
    const bytes = Buffer.from(base64, 'base64')
    const found = codecOfFile({ type: as === 'avro' ? 'AVRO' : 'PROTOBUF', bytes, message })
    const format = as === 'avro' ? 'Avro' : `Protobuf ${message ?? ''}`.trim()
    const codec = { ...found, format, isJson: true }
    remember(this.#files, key, codec)
    return codec
  }
}

/** A sentence if the address is of no use. The registry is not asked. */
export function problemWith(registry: RegistryOptions): string | undefined {
  try {
    void new RegistryClient(registry)
    return undefined
  } catch (error) {
    return sentenceOf(error)
  }
}

function remember<Value>(map: Map<string, Value>, key: string, value: Value): void {
  if (map.size === MOST_KEPT) map.delete(map.keys().next().value!)
  map.set(key, value)
}
