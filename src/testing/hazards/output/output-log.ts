// Counts equal records in what clients write during one run of a command, on all of its clusters.
// Only checksums of the values are kept.
import { startOf } from '../../../../base/printable.ts'
import { crc32c, type DecodedRecord } from '../../../../protocol/records/index.ts'
import { isStreamsTopic } from '../../../../protocol/streams-topics.ts'
import { Selection } from '../../../addons/mirror/selection.ts'
import type { ReaderExemptions } from '../spared-readers.ts'
import { topicSelection } from '../topic-selection.ts'
import { latin1 } from '../../records/fingerprint.ts'
import { maskVaryingParts, maskedTopic } from '../../records/masking.ts'

/** Patterns for the client IDs and topics to ignore. */
export interface OutputFilter extends ReaderExemptions {
  /** The topics of --may-repeat, in which the copies that a hazard has caused do not count. */
  readonly mayRepeat?: readonly string[]
  readonly spare: readonly string[]
  readonly spareTopics?: readonly string[]
}

/** The records of a topic that have the same key and value after masking. */
export interface RecordCount {
  /** The masked and shortened key, or null if there is none or it is binary. */
  readonly key: string | null
  count: number
  /** How many of them got no response because of 'lost-ack', and so may be written again. */
  unconfirmed: number
}

export interface TopicOutput {
  /** The masked name. Topics whose names differ only in an ID are counted together. */
  readonly topic: string
  /** By checksum. Null if the topic has reached a limit, and so cannot be compared. */
  readonly records: Readonly<Record<string, Readonly<RecordCount>>> | null
}

/** Output warnings do not compare the topics and records beyond these limits. */
export const MAX_TOPICS = 1000
export const MAX_DISTINCT_RECORDS = 10_000
const MAX_DISTINCT_RECORDS_PER_TOPIC = 2000
/** Values are compared by this many characters at their start, after masking. */
const MAX_COMPARED_LENGTH = 4096
const MAX_KEY_LENGTH = 40

export class OutputLog {
  readonly filter: OutputFilter
  readonly #clients: Selection
  readonly #selectsTopic: (topic: string) => boolean
  readonly #topics = new Map<string, Map<string, RecordCount> | null>()
  #size = 0

  constructor(filter: OutputFilter) {
    this.filter = filter
    this.#clients = new Selection([], filter.spare)
    this.#selectsTopic = topicSelection(filter)
  }

  /**
   * Returns a counter for each record of a batch, which the caller increments once the batch counts
   * as written. Returns none if the batch is ignored. `decode` is called only if necessary.
   */
  countersOf(
    clientId: string,
    name: string,
    decode: () => readonly DecodedRecord[],
  ): RecordCount[] {
    // The content of a streams topic depends on when the application's caches are flushed.
    if (!this.#clients.has(clientId) || !this.#selectsTopic(name) || isStreamsTopic(name)) {
      return []
    }
    const topic = maskedTopic(name)
    if (!this.#topics.has(topic) && this.#topics.size < MAX_TOPICS) {
      this.#topics.set(topic, new Map())
    }
    const counts = this.#topics.get(topic)
    if (!counts) return []
    this.#size -= counts.size
    const counters = decode().map((record) => counterIn(counts, record))
    const room = Math.min(MAX_DISTINCT_RECORDS_PER_TOPIC, MAX_DISTINCT_RECORDS - this.#size)
    if (counts.size > room) {
      this.#topics.set(topic, null)
      return []
    }
    this.#size += counts.size
    return counters
  }

  report(): TopicOutput[] {
    return [...this.#topics].map(([topic, counts]) => {
      const written = counts && [...counts].filter(([, { count }]) => count > 0)
      return { topic, records: written && Object.fromEntries(written) }
    })
  }
}

/** Adds up the output of several processes, within the limits of a single log. */
export function mergeOutput(all: readonly TopicOutput[]): TopicOutput[] {
  const topics = new Map<string, Record<string, RecordCount> | null>()
  let size = 0
  for (const { topic, records } of all) {
    if (!topics.has(topic) && topics.size < MAX_TOPICS) topics.set(topic, {})
    const sums = topics.get(topic)
    if (!sums) continue
    for (const [id, { key, count, unconfirmed }] of Object.entries(records ?? {})) {
      if (sums[id] === undefined) size++
      const sum = (sums[id] ??= { key, count: 0, unconfirmed: 0 })
      sum.count += count
      sum.unconfirmed += unconfirmed
    }
    if (records !== null && size <= MAX_DISTINCT_RECORDS) continue
    size -= Object.keys(sums).length
    topics.set(topic, null)
  }
  return [...topics].map(([topic, records]) => ({ topic, records }))
}

function counterIn(counts: Map<string, RecordCount>, record: DecodedRecord): RecordCount {
  const key = maskedText(record.key)
  const value = maskedText(record.value)
  const id = `${checksum(key)}:${checksum(value)}`
  let counter = counts.get(id)
  if (counter === undefined) {
    counter = { key: key === null ? null : labelOf(key), count: 0, unconfirmed: 0 }
    counts.set(id, counter)
  }
  return counter
}

/** Returns Latin-1 text, which keeps every byte of a binary format. */
function maskedText(bytes: Uint8Array | null): string | null {
  if (bytes === null) return null
  const text = latin1(bytes.subarray(0, 4 * MAX_COMPARED_LENGTH))
  return maskVaryingParts(text).slice(0, MAX_COMPARED_LENGTH)
}

function checksum(text: string | null): string {
  return text === null ? '' : crc32c(Buffer.from(text, 'latin1'), 0, text.length).toString(36)
}

/** Returns the start of a key, or null if there is none or it is binary. */
export function keyLabel(key: Uint8Array | null): string | null {
  return key && labelOf(latin1(key))
}

function labelOf(key: string): string | null {
  const text = Buffer.from(key.slice(0, 4 * MAX_KEY_LENGTH), 'latin1').toString()
  const label = startOf(text, MAX_KEY_LENGTH)
  if (!/^[^\p{C}\uFFFD]+$/u.test(label)) return null
  return label === text ? label : `${label}...`
}
