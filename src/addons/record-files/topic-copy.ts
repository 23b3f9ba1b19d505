// Prepares the records of a dump for a topic, for `samsa produce` and the console's import. Each
// record gets the ID that its own schema has in the topic's registry, and a partition that fits its
// key. Nothing is registered, and only the registry that the user has chosen is contacted.
import { isError } from '../../../base/built-in-types.ts'
import type { RecordHeader } from '../../../protocol/records/index.ts'
import type { Partitioner } from '../../client/partitioner.ts'
import type { ParsedField } from '../../client/records/record-json.ts'
import type { CopyRegistry } from '../registry/serde/fingerprints.ts'
import { type Part, PARTS } from '../registry/serde/schema-choice.ts'
import { EncodingError, type TopicEncoder } from '../registry/serde/topic-encoder.ts'
import { idPrefix, prefixLength, SCHEMA_HEADERS } from '../registry/serde/wire.ts'
import { schemaHeader, type SchemaKey, schemaKeyOf } from '../registry/serde/wire.ts'
import { type CopiedRecord, type Move, partitionOfCopy, sourceKeyIdOf } from './copies.ts'
import { fingerprintIn, idOfLong, sourceSchemaOf, subjectsOfCopy } from './copies.ts'
import { keyInSource, UnnamedSchemas, unnamedSchemaProblem } from './copies.ts'
import { type ClusterIdentity, identityOf, type MetadataClient } from './dump-sources.ts'
import { KeyPlacement } from './key-placement.ts'

interface CopyTarget extends ClusterIdentity {
  readonly partitions: number
}

export async function copyTargetOf(
  client: MetadataClient,
  partitions: number,
): Promise<CopyTarget> {
  return { ...(await identityOf(client)), partitions }
}

export interface TopicCopyOptions {
  readonly topic: string
  readonly encoder: TopicEncoder
  readonly lookUpTarget: () => Promise<CopyTarget>
  /** The topic's registry, or undefined if none is known. */
  readonly registry: CopyRegistry | undefined
  /** Whether the user wants to keep schema IDs, whatever they mean in the target. */
  readonly isRaw?: boolean
  /** Says how to name a registry. */
  readonly registryAdvice: string
  /** Names the option that declares the hash, for messages. */
  readonly partitionerOption: string
  /** The hash for keys that move, if it is declared or a first reading has proven it. */
  readonly partitioner?: Partitioner | undefined
  /** Called once, with the reason why records do not keep their partitions. */
  readonly onMove?: ((notice: string) => void) | undefined
}

export interface Copy {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly RecordHeader[]
  /** Null if the producer chooses it. */
  readonly partition: number | null
  /** Set if several hashes still fit, so that the partition must come from `place`. */
  readonly isUnplaced?: true
}

/** A record would not mean in the target what it meant in its source. */
export class CopyError extends Error {
  override readonly name = 'CopyError'
}

/** The source's partitions contradict every hash, or the hash of the records already placed. */
export class HashError extends CopyError {}

/** A dump has few schemas, but its lines can name anything. */
const MAX_SCHEMAS = 1000
const RAW_ADVICE = 'To keep the bytes of all records unchanged, run samsa produce with --raw.'

/** All methods expect records that have a `source`. */
export class TopicCopy {
  readonly #options: TopicCopyOptions
  #target: CopyTarget | Error | undefined
  readonly #unnamed = new UnnamedSchemas()
  /** The target's key for each schema of the source. */
  readonly #schemas = new Map<string, SchemaKey | CopyError>()
  /** The result of `claimOf` for each ID with which a possible long starts. */
  readonly #claims = new Map<string, (bytes: Uint8Array) => boolean>()
  readonly #placement: KeyPlacement
  /** The latest move of a record with a key. */
  #move: Move | undefined

  constructor(options: TopicCopyOptions) {
    this.#options = options
    this.#placement = new KeyPlacement(options.partitioner)
  }

  /** Whether `prepare` has been called for any record. */
  get isUsed(): boolean {
    return this.#target !== undefined
  }

  get awaitsEvidence(): boolean {
    return this.#placement.awaitsEvidence
  }

  /** Returns the partition of a key that moves. The first call settles the hash. */
  place(key: Uint8Array): number {
    const { sourcePartitions, partitions } = this.#move!
    if (this.#placement.settled === undefined) {
      const { topic, onMove, partitionerOption } = this.#options
      const reason =
        sourcePartitions === partitions
          ? 'The keys get another schema ID'
          : `The source and ${topic} have ${sourcePartitions} and ${partitions} partitions`
      onMove?.(
        `${reason}, so records are partitioned by key with ${this.#placement.hashFor(partitions)}. ` +
          `To choose the hash, use ${partitionerOption}.`,
      )
    }
    return this.#placement.place(key, partitions)
  }

  /** Makes the lookups for `convert`. Returns undefined if the record needs none. */
  prepare(record: CopiedRecord): Promise<void> | undefined {
    const lacks = (part: Part) => this.#lacks(record, part) || this.#lacksClaim(record, part)
    if (this.#target === undefined || lacks('key') || lacks('value')) return this.#lookUp(record)
    return this.#prepareEncoder(record)
  }

  /** Call this once for each prepared record. Throws CopyError, or the error of `lookUpTarget`. */
  convert(record: CopiedRecord): Copy {
    const target = this.#target!
    if (isError(target)) throw target
    for (const part of PARTS) this.#checkIds(record, part, target)
    const key = this.#translated(record, 'key')
    const value = this.#translated(record, 'value')
    const headers = record.headers.map((header) => this.#translatedHeader(record, header))
    try {
      const encoded = this.#options.encoder.encode({ key, value, headers })
      const partition = this.#partitionOf(record, encoded.key, target)
      const copy = {
        key: encoded.key,
        value: encoded.value,
        headers: encoded.headers,
        partition: partition ?? null,
      }
      return partition === undefined ? { ...copy, isUnplaced: true } : copy
    } catch (error) {
      throw error instanceof EncodingError ? new CopyError(error.message) : error
    }
  }

  async #lookUp(record: CopiedRecord): Promise<void> {
    this.#target ??= await this.#options.lookUpTarget().catch((error: Error) => error)
    if (this.#schemas.size >= MAX_SCHEMAS) this.#schemas.clear()
    if (this.#claims.size >= MAX_SCHEMAS) this.#claims.clear()
    const { topic, registry } = this.#options
    for (const part of PARTS) {
      if (this.#lacksClaim(record, part)) {
        const claim = await registry!
          .claimOf(idOfLong(record, part)!, subjectsOfCopy(topic, record, part))
          .catch((error: Error) => () => {
            throw lookupError(part, error)
          })
        this.#claims.set(this.#claimNameOf(record, part)!, claim)
      }
      if (!this.#lacks(record, part)) continue
      this.#schemas.set(this.#nameOf(record, part)!, await this.#find(record, part))
    }
    await this.#prepareEncoder(record)
  }

  #prepareEncoder(record: CopiedRecord): Promise<void> | undefined {
    if (PARTS.some((part) => isError(this.#found(record, part)))) return undefined
    const key = this.#translated(record, 'key')
    return this.#options.encoder.prepare({ key, value: this.#translated(record, 'value') })
  }

  async #find(record: CopiedRecord, part: Part): Promise<SchemaKey | CopyError> {
    const { topic, registry } = this.#options
    const { key, fingerprint } = sourceSchemaOf(record, part)!
    const subjects = subjectsOfCopy(topic, record, part)
    const found = await registry!
      .find({ key, fingerprint: fingerprint!, subjects })
      .catch((error: Error) => lookupError(part, error))
    return found ?? missingSchemaError(part, key, subjects)
  }

  /** Identifies the part's schema in `#schemas`. Returns undefined if it is not to be looked up. */
  #nameOf(record: CopiedRecord, part: Part): string | undefined {
    const { registry, isRaw, encoder } = this.#options
    if (registry === undefined || !fingerprintIn(record, part)) return undefined
    const schema = sourceSchemaOf(record, part)
    if (record[part].isDecoded ? encoder.isFixed(part) : isRaw) return undefined
    return schema && `${part} ${schema.key} ${schema.fingerprint}`
  }

  #found(record: CopiedRecord, part: Part): SchemaKey | CopyError | undefined {
    const name = this.#nameOf(record, part)
    return name === undefined ? undefined : this.#schemas.get(name)
  }

  #lacks(record: CopiedRecord, part: Part): boolean {
    const name = this.#nameOf(record, part)
    return name !== undefined && !this.#schemas.has(name)
  }

  /** Identifies a possible long in `#claims`. Returns undefined if it is not to be looked up. */
  #claimNameOf(record: CopiedRecord, part: Part): string | undefined {
    const id = idOfLong(record, part)
    if (id === undefined || this.#options.registry === undefined || this.#keepsIds(record))
      return undefined
    return `${part} ${id} ${record.source!.topic}`
  }

  #lacksClaim(record: CopiedRecord, part: Part): boolean {
    const name = this.#claimNameOf(record, part)
    return name !== undefined && !this.#claims.has(name)
  }

  #keepsIds({ source }: CopiedRecord): boolean {
    const target = this.#target
    if (this.#options.isRaw || target === undefined || isError(target)) return true
    const { cluster, registry = target.registry } = source!
    return target.cluster !== null && cluster === target.cluster && registry === target.registry
  }

  /** Throws CopyError unless the part's schema ID, if it has one, is right or can be replaced. */
  #checkIds(record: CopiedRecord, part: Part, target: CopyTarget): void {
    const found = this.#found(record, part)
    if (isError(found)) throw found
    const { registryAdvice } = this.#options
    if (found !== undefined || record[part].isDecoded || this.#keepsIds(record)) return
    if (sourceSchemaOf(record, part)?.fingerprint !== undefined) {
      const problem = `The ${part} has a schema ID from another cluster.`
      throw new CopyError(`${problem} ${registryAdvice} ${RAW_ADVICE}`)
    }
    if (record[part].schema === null) return
    const name = this.#claimNameOf(record, part)
    const isClaimed = name
      ? this.#claims.get(name)!(record[part].bytes!)
      : target.registry !== undefined
    if (!this.#unnamed.isIn(record, part, isClaimed)) return
    const problem =
      name === undefined && idOfLong(record, part) !== undefined
        ? `The ${part} may be a long or have a schema ID. ${registryAdvice}`
        : unnamedSchemaProblem(record, part)
    throw new CopyError(`${problem} ${RAW_ADVICE}`)
  }

  /** Returns the key or value with the target's schema ID, as the encoder must see it. */
  #translated(record: CopiedRecord, part: Part): ParsedField {
    const field = record[part]
    const { bytes, isDecoded } = field
    const id = this.#found(record, part)
    if (isDecoded)
      return typeof id === 'number'
        ? { ...field, schema: { ...(field.schema as object), id } }
        : field
    if (sourceSchemaOf(record, part) === undefined) {
      // A dump writes stored text as a string, which only an explicit choice may encode.
      const isStored = field.schema === undefined && field.json?.[0] === '"'
      return isStored ? { bytes, json: field.json, isDecoded, schema: null } : field
    }
    const hasPrefix = typeof id === 'number' && schemaHeader(record.headers, part) === undefined
    return { bytes: hasPrefix ? withId(bytes!, id, 1) : bytes, json: undefined, isDecoded }
  }

  #translatedHeader(record: CopiedRecord, header: RecordHeader): RecordHeader {
    const part = PARTS.find((each) => SCHEMA_HEADERS[each] === header.key)
    const id =
      part && header.value === schemaHeader(record.headers, part) && this.#found(record, part)
    if (typeof id !== 'number') return header
    return {
      key: header.key,
      value: withId(header.value!, id, sourceSchemaOf(record, part!)!.key!),
    }
  }

  /** Returns undefined if the key moves and several hashes still fit. */
  #partitionOf(
    record: CopiedRecord,
    key: Uint8Array | null,
    target: CopyTarget,
  ): number | null | undefined {
    const { partition = null, source } = record
    if (partition === null) return null
    const { partitions } = target
    const move = { sourcePartitions: source!.partitions, partitions, key: changeOf(record, key) }
    const kept = partitionOfCopy(partition, move)
    if (kept !== null) return kept
    if (partitions === 1) return 0
    this.#move = move
    const { bytes, isDecoded } = record.key
    const original = isDecoded ? keyInSource(key!, sourceKeyIdOf(record)) : bytes!
    this.#placement.add(original, partition, move.sourcePartitions)
    const problem = this.#placement.problem(partitions, this.#options.partitionerOption)
    if (problem !== undefined) throw new HashError(problem)
    return this.#placement.isOpen ? undefined : this.place(key!)
  }
}

function missingSchemaError(
  part: Part,
  key: SchemaKey | undefined,
  subjects: readonly string[],
): CopyError {
  const [own, named] = subjects
  // A dump can name any topic, and the user pastes these commands into a shell.
  const original = /^[\w.-]+$/.test(named!) ? named : 'SUBJECT'
  return new CopyError(
    `The registry does not have the schema of the ${part}, which is schema ${key} in the ` +
      `source. Find its version N, and register it as ${own}. SOURCE and TARGET are the URLs ` +
      'of the registries:\n' +
      `  samsa schemas versions ${original} --schema-registry SOURCE\n` +
      `  samsa schemas show ${original} --version N --schema-registry SOURCE > schema.avsc\n` +
      `  samsa schemas register ${own} --schema schema.avsc --schema-registry TARGET\n` +
      'For Protobuf or JSON Schema, name the file schema.proto or schema.json. ' +
      "If the schema has references, copy the topic with 'samsa export' and 'samsa seed'.",
  )
}

function lookupError(part: Part, { message }: Error): CopyError {
  return new CopyError(`Cannot look up the schema of the ${part}. ${message}`)
}

/** Replaces the start of `bytes`, which holds a key of the same kind as `old`. */
function withId(bytes: Uint8Array, id: number, old: SchemaKey): Buffer {
  return Buffer.concat([idPrefix(id), bytes.subarray(prefixLength(old))])
}

function changeOf(record: CopiedRecord, key: Uint8Array | null): Move['key'] {
  if (key === null) return 'none'
  const { bytes, isDecoded } = record.key
  const isSame = isDecoded
    ? schemaKeyOf(key) === sourceKeyIdOf(record)
    : key === bytes || Buffer.compare(key, bytes!) === 0
  return isSame ? 'same' : 'changed'
}
