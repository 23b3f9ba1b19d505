// The metadata of the offsets that a task commits: its times, and a description of the topology,
// which the next run compares with its own. Every release must be able to read it.
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { crc32c } from '../../../../protocol/records/crc32c.ts'
import type { TimedInput } from '../processor.ts'
import type { StoreKind } from '../state/state-store.ts'

export interface CommitMetadata {
  /** The stream time of each operator, and the highest timestamp that it has deferred, if any. */
  readonly times: readonly (readonly [name: string, ms: number, deferredMs?: number])[]
  /** The timestamps that the task has deferred. */
  readonly ahead?: readonly number[] | undefined
  /** Set once the application has had several instances, if its windows then need watermarks. */
  readonly shared?: true | undefined
  /** Set up to 0.10.0 if the events were so old that retention could delete their open windows. */
  readonly isOld?: true | undefined
  /** By store, the time before which its changelog may have lost expired windows. */
  readonly expired?: readonly (readonly [string, number])[] | undefined
  /** The checksums of the names of the task's other inputs that have had records. */
  readonly started?: readonly number[] | undefined
  /** The partitions of this input below this number have offsets. Missing up to 0.11.0. */
  readonly partitions?: number | undefined
  /** The record that has set the task's stream time. */
  readonly newest?: TimedInput
  /** Earlier releases wrote this instead of `newest`, and only for a time in the future. */
  readonly future?: TimedInput
  /** The checksums of the names of the topology's stores. */
  readonly stores?: readonly number[]
  /**
   * Missing up to 0.6.0, and if it does not fit even when it is compressed. Changed windows and
   * store types are then not detected.
   */
  readonly layout?: Layout | undefined
}

/** The stores and repartition topics that the records of one input topic reach. */
export interface Layout {
  readonly stores: readonly StoreLayout[]
  readonly repartitions: readonly Named[]
}

export interface Named {
  readonly name: string
  /** A checksum of the output topics that it feeds, which tells generated names apart. */
  readonly outputs: number
}

export interface StoreLayout extends Named {
  readonly kind: StoreKind | undefined
  readonly windows: string | undefined
  /** The serde of its values, if they are binary numbers. Missing up to 0.10.0. */
  readonly numbers?: string | undefined
  /** True if no repartition topic is between the input and the store. */
  readonly isDirect: boolean
  /**
   * The input's side of a stream-stream join. Missing up to 0.7.0, and if it feeds both. Swapped
   * sides are then not detected.
   */
  readonly side?: 'left' | 'right' | undefined
}

/**
 * Brokers reject offset metadata larger than offset.metadata.max.bytes, which defaults to 4,096.
 */
const MAX_METADATA_BYTES = 4096
const MAX_UNPACKED_BYTES = 1024 * 1024

/**
 * Returns as much of the metadata as fits into MAX_METADATA_BYTES. Members that do not fit as text
 * are compressed into `packed`, which releases up to 0.11.0 ignore.
 */
export function formatMetadata(metadata: CommitMetadata): string {
  const { times, shared, newest, stores, partitions, layout } = metadata
  const ahead = metadata.ahead?.length ? metadata.ahead : undefined
  const expired = metadata.expired?.length ? metadata.expired : undefined
  const started = metadata.started?.length ? metadata.started : undefined
  const short = { times, ahead, shared, newest, expired, stores }
  const least = { times: [], shared, newest }
  const forms = [
    () => ({ ...short, started, partitions, layout }),
    () => ({ ...short, packed: pack({ started, partitions, layout }) }),
    () => ({ ...least, packed: pack({ ...short, started, partitions, layout }) }),
    () => short,
    () => ({ ...least, packed: pack(short) }),
    () => ({ times, ahead, shared }),
  ]
  for (const form of forms) {
    const text = JSON.stringify(form())
    if (Buffer.byteLength(text) <= MAX_METADATA_BYTES) return text
  }
  return JSON.stringify(least)
}

function pack(members: object): string {
  return deflateRawSync(JSON.stringify(members)).toString('base64')
}

function unpack(packed: string): Partial<CommitMetadata> {
  const json = inflateRawSync(Buffer.from(packed, 'base64'), {
    maxOutputLength: MAX_UNPACKED_BYTES,
  })
  return JSON.parse(json.toString()) as Partial<CommitMetadata>
}

export function withoutLayout(text: string): string {
  return formatMetadata({
    ...parseMetadata(text),
    layout: undefined,
    started: undefined,
    partitions: undefined,
  })
}

/** Returns true if the metadata of a commit has these stores and this layout, and no finding. */
export function describesLayout(
  text: string | undefined,
  { stores, layout }: Pick<CommitMetadata, 'stores' | 'layout'>,
): boolean {
  const old = parseMetadata(text)
  return JSON.stringify([old.stores, old.layout]) === JSON.stringify([stores, layout]) && !old.isOld
}

/** Ignores other metadata, which tools and other releases may have committed. */
export function parseMetadata(text: string | undefined): CommitMetadata {
  if (!text?.startsWith('{"times":')) return { times: [] }
  const { packed, ...plain } = JSON.parse(text) as CommitMetadata & { packed?: string }
  return packed === undefined ? plain : { ...plain, ...unpack(packed) }
}

export function checksumOf(name: string): number {
  return crc32c(Buffer.from(name), 0, name.length)
}
