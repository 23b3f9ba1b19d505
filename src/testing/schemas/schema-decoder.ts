// Gives the records that the fixture reads their schemas. Predicates are synchronous, so schemas
// are fetched in advance, and a key or value is decoded only when it is asked for.
import { isError } from '../../../base/built-in-types.ts'
import { getOrCreate } from '../../../base/maps.ts'
import { schemaHeader, type SchemaKey, schemaKeyOf } from '../../addons/registry/serde/wire.ts'
import type { ConsumedRecord } from '../../client/readers/consume.ts'
import type { StartedCluster } from '../brokers/started.ts'
import {
  type Decoding,
  KafkaRecord,
  NO_REGISTRY,
  PARTS,
  type RecordPart,
} from '../records/record.ts'
import { registryClientOf } from './registry-access.ts'

const MAX_CACHED_SCHEMAS = 1000
/** Other binary data can look like schema IDs. The limit is for one batch's keys, or its values. */
const MAX_FAILED_LOOKUPS = 200

type Decode = (bytes: Uint8Array, header: Uint8Array | undefined) => Decoding
type Payload = Pick<ConsumedRecord, RecordPart | 'headers'>
/** Returns the JSON text of each part that a schema in the registry decodes. */
export type JsonOf = (topic: string, record: Payload) => Record<RecordPart, string | undefined>

export class SchemaDecoder {
  readonly #runningCluster: () => StartedCluster
  /** Has no failed lookups, because the missing schema may be registered at any time. */
  #cache = new Map<string, Decode>()

  constructor(running: () => StartedCluster) {
    this.#runningCluster = running
  }

  /** Call this on a reset, after which an import may give an ID to another schema. */
  clear(): void {
    this.#cache = new Map()
  }

  /** A record that cannot be decoded is returned too, and reports the reason when it is asked. */
  async records(topic: string, batch: readonly ConsumedRecord[]): Promise<KafkaRecord[]> {
    const decoders = new Map<RecordPart, ReadonlyMap<SchemaKey, Decode>>()
    const hasRegistry = this.#runningCluster().registry !== undefined
    for (const part of hasRegistry ? PARTS : []) {
      const keys = new Set(batch.flatMap((record) => schemaKeyIn(record, part) ?? []))
      decoders.set(part, await this.#decodersOf(keys, `${topic}-${part}`))
    }
    const error = hasRegistry
      ? `More than ${MAX_FAILED_LOOKUPS} schema IDs in the topic are not in the registry.`
      : NO_REGISTRY
    const decodingOf = (record: ConsumedRecord, part: RecordPart): Decoding | undefined => {
      const key = schemaKeyIn(record, part)
      if (key === undefined) return undefined
      const decode = decoders.get(part)?.get(key)
      return decode?.(record[part]!, schemaHeader(record.headers, part)) ?? { error }
    }
    return batch.map((record) => new KafkaRecord(topic, record, (part) => decodingOf(record, part)))
  }

  /** Calls `write` a second time if it has asked for schemas that had to be fetched. */
  async describe<Report>(write: (jsonOf: JsonOf) => Report): Promise<Report> {
    const missing = new Map<string, Set<SchemaKey>>()
    const jsonOf: JsonOf = (topic, record) => {
      const [key, value] = PARTS.map((part) => {
        const id = this.#runningCluster().registry && schemaKeyIn(record, part)
        if (id === undefined) return undefined
        const decode = this.#cache.get(`${id} ${topic}-${part}`)
        if (decode === undefined) getOrCreate(missing, `${topic}-${part}`, () => new Set()).add(id)
        const decoding = decode?.(record[part]!, schemaHeader(record.headers, part))
        return decoding && 'json' in decoding ? decoding.json : undefined
      })
      return { key, value }
    }
    const report = write(jsonOf)
    for (const [subject, ids] of missing) await this.#decodersOf(ids, subject)
    return missing.size === 0 ? report : write(jsonOf)
  }

  async #decodersOf(keys: Iterable<SchemaKey>, subject: string): Promise<Map<SchemaKey, Decode>> {
    const cache = this.#cache
    const found = new Map<SchemaKey, Decode>()
    let failures = 0
    for (const key of keys) {
      const name = `${key} ${subject}`
      if (failures > MAX_FAILED_LOOKUPS && !cache.has(name)) continue
      try {
        const decode = cache.get(name) ?? (await this.#fetch(key, subject))
        if (cache.size >= MAX_CACHED_SCHEMAS) cache.clear()
        cache.set(name, decode)
        found.set(key, decode)
      } catch (error) {
        failures++
        found.set(key, () => failure(key, error))
      }
    }
    return found
  }

  async #fetch(key: SchemaKey, subject: string): Promise<Decode> {
    const { registry, instruments } = this.#runningCluster()
    const formats = await import('../../addons/registry/bundled-formats.ts')
    const client = await registryClientOf(registry!, instruments.machineClock)
    await client.schema(key, subject)
    const records = new formats.SchemaRecords(client)
    return (bytes, header) => {
      try {
        const { json } = records.decodeKnown(bytes, header, subject)!
        return { json: formats.quotePreciseDecimals(json) }
      } catch (error) {
        return failure(key, error)
      }
    }
  }
}

function schemaKeyIn(record: Payload, part: RecordPart): SchemaKey | undefined {
  const bytes = record[part]
  return bytes === null ? undefined : schemaKeyOf(bytes, schemaHeader(record.headers, part))
}

function failure(key: SchemaKey, error: unknown): Decoding {
  return { error: `Schema ${key}: ${isError(error) ? error.message : String(error)}` }
}
