// Gives the records that the fixture reads their schemas. Predicates are synchronous, so schemas
// are fetched in advance, and a key or value is decoded only when it is asked for.
import { getOrCreate } from '../../../base/maps.ts'
import type { SchemaRecords } from '../../addons/registry/bundled-formats.ts'
import { type RecordToDecode, schemaKeyIn } from '../../addons/registry/serde/topic-decoder.ts'
import { TopicDecoder } from '../../addons/registry/serde/topic-decoder.ts'
import type { StartedRegistry } from '../../addons/registry/started-registry.ts'
import type { ConsumedRecord } from '../../client/readers/consume.ts'
import type { StartedCluster } from '../brokers/started.ts'
import {
  type Decoding,
  KafkaRecord,
  NO_REGISTRY,
  PARTS,
  type RecordPart,
} from '../records/record.ts'
import { schemaRecordsOf } from './registry-access.ts'

type Decode = (record: RecordToDecode, part: RecordPart) => Decoding | undefined
/** Returns the JSON text of each part that a schema in the registry decodes. */
export type JsonOf = (
  topic: string,
  record: RecordToDecode,
) => Record<RecordPart, string | undefined>

export class SchemaDecoder {
  readonly #runningCluster: () => StartedCluster
  /** The cached schemas, and the registry that they are from. */
  #cache: { registry: StartedRegistry; records: Promise<SchemaRecords> } | undefined

  constructor(running: () => StartedCluster) {
    this.#runningCluster = running
  }

  /** Call this on a reset, after which an import may give an ID to another schema. */
  clear(): void {
    this.#cache = undefined
  }

  /** A record that cannot be decoded is returned too, and reports the reason when it is asked. */
  async records(topic: string, batch: readonly ConsumedRecord[]): Promise<KafkaRecord[]> {
    const decode = await this.#decoderFor(topic, batch)
    return batch.map((record) => new KafkaRecord(topic, record, (part) => decode(record, part)))
  }

  /** Calls `write` a second time if it has asked for records that have schemas. */
  async describe<Report>(write: (jsonOf: JsonOf) => Report): Promise<Report> {
    const asked = new Map<string, RecordToDecode[]>()
    const report = write((topic, record) => {
      if (hasSchemaId(record)) getOrCreate(asked, topic, () => []).push(record)
      return { key: undefined, value: undefined }
    })
    if (asked.size === 0) return report
    const decoders = new Map<string, Decode>()
    for (const [topic, batch] of asked) decoders.set(topic, await this.#decoderFor(topic, batch))
    return write((topic, record) => {
      const [key, value] = PARTS.map((part) => {
        const decoding = decoders.get(topic)?.(record, part)
        return decoding && 'json' in decoding ? decoding.json : undefined
      })
      return { key, value }
    })
  }

  async #decoderFor(topic: string, batch: readonly RecordToDecode[]): Promise<Decode> {
    const { registry, instruments } = this.#runningCluster()
    if (registry === undefined || !batch.some(hasSchemaId)) {
      return (record, part) =>
        schemaKeyIn(record, part) === undefined ? undefined : { error: NO_REGISTRY }
    }
    if (this.#cache?.registry !== registry)
      this.#cache = { registry, records: schemaRecordsOf(registry, instruments.machineClock) }
    const records = await this.#cache.records
    const { quotePreciseDecimals } = await import('../../addons/registry/bundled-formats.ts')
    const decoder = new TopicDecoder(records, topic)
    for (const record of batch) for (const part of PARTS) decoder.note(part, record)
    await decoder.fetchMissing()
    return (record, part) => {
      const found = decoder.decodeKnown(part, record)
      if (found === undefined) return undefined
      if ('json' in found) return { json: quotePreciseDecimals(found.json) }
      const prefix = found.failure === 'unknown' ? '' : `Schema ${found.schemaKey}: `
      return { error: prefix + found.message }
    }
  }
}

function hasSchemaId(record: RecordToDecode): boolean {
  return PARTS.some((part) => schemaKeyIn(record, part) !== undefined)
}
