// Finds the input of a write among the records that groups hold. No request names that input, but
// an application often keeps its key, or gives its consumer and its producer the same name.
//
// A name matches apart from a number and words such as "producer" and "consumer", and default
// client IDs do not count. If the group holds records with the write's keys, only those are its
// input, together with any that have such a key in their value.
import type { DecodedRecord } from '../../../../protocol/records/index.ts'
import { latin1 } from '../../records/fingerprint.ts'
import type { ClusterView } from '../behavior.ts'
import type { RecordPosition } from '../hazard.ts'
import { type HeldRange, recordsIn } from '../held-records.ts'
import { chosenName } from '../libraries.ts'
import type { PartitionRead } from '../partition-read.ts'
import { checksumOf } from './rescues.ts'

const MAX_INPUTS = 2000
const MAX_COMPARED_OUTPUTS = 20
const MAX_TEXT_BYTES = 4096
/** A shorter key, such as a counter, appears in unrelated values by chance. */
const MIN_QUOTED_KEY_BYTES = 4

interface Content {
  readonly key: string
  readonly value: string
  readonly keyText: string
  /** The start of the value. */
  readonly text: string
}

/** The records of one group that may have caused a write. */
export interface OwnInput {
  readonly group: string
  readonly ranges: readonly HeldRange[]
  /** The checksums of their values. */
  readonly values: readonly string[]
  /** The keys of all records that the group holds, if they include every key of the write. */
  readonly keys: readonly string[]
  /** Whether the write and one of these records share a key or a value. */
  readonly sharesData: boolean
  /** Whether the group or one of its members has the name of the write's producer. */
  readonly isNamed: boolean
}

export class OwnInputs {
  readonly #cluster: ClusterView
  /** The latest deliveries, by position. */
  readonly #inputs = new Map<string, Content>()

  constructor(cluster: ClusterView) {
    this.#cluster = cluster
  }

  add({ topic, partition }: PartitionRead, records: readonly DecodedRecord[]): void {
    for (const record of records.slice(0, MAX_INPUTS)) {
      this.#inputs.set(idOf({ topic, partition, offset: record.offset }), contentOf(record))
      if (this.#inputs.size > MAX_INPUTS) this.#inputs.delete(this.#inputs.keys().next().value!)
    }
  }

  clear(): void {
    this.#inputs.clear()
  }

  /**
   * Returns the groups that match both by name and by key, or else in one way, or else all groups.
   * They keep the order of `held`.
   */
  of(clientId: string, sent: readonly DecodedRecord[], held: readonly HeldRange[]): OwnInput[] {
    const groups = [...new Set(held.map(({ group }) => group))].map((group) => {
      const ranges = held.filter((one) => one.group === group)
      return { group, isNamed: this.#isNamed(group, clientId), ...this.#byKey(ranges, sent) }
    })
    const both = groups.filter(({ isNamed, keys }) => isNamed && keys.length > 0)
    if (both.length > 0) return both
    if (!groups.some(({ isNamed, keys }) => isNamed || keys.length > 0)) return groups
    const hasKeyMatch = groups.some(({ keys }) => keys.length > 0)
    return groups.filter(({ isNamed, mayHaveKey }) => isNamed || (hasKeyMatch && mayHaveKey))
  }

  #isNamed(group: string, clientId: string): boolean {
    const name = chosenName(clientId)
    const members = this.#cluster.members.inGroup(group).map((one) => one.clientId)
    return name !== '' && [group, ...members].some((one) => chosenName(one) === name)
  }

  #byKey(
    ranges: readonly HeldRange[],
    sent: readonly DecodedRecord[],
  ): Omit<OwnInput, 'group' | 'isNamed'> & { readonly mayHaveKey: boolean } {
    const unknown = { ranges, values: [], keys: [], sharesData: false, mayHaveKey: true }
    if (recordsIn(ranges) > MAX_INPUTS) return unknown
    const records = ranges.flatMap(singleRecords).flatMap((range) => {
      const input = this.#inputs.get(idOf(range))
      return input === undefined ? [] : [{ range, ...input }]
    })
    if (records.length < recordsIn(ranges)) return unknown
    const wanted = new Set(sent.map(({ key }) => checksumOf(key)))
    const texts = keyTextsOf(sent)
    // An application may take the key of its output from a field of its input.
    const matches = records.filter(
      ({ key, text }) => wanted.has(key) || texts.some((one) => text.includes(one)),
    )
    const keys = records.map(({ key }) => key)
    const keepsKeys = [...wanted].every((key) => key !== '' && keys.includes(key))
    const own = keepsKeys ? matches : records
    const outputs = sent.slice(0, MAX_COMPARED_OUTPUTS).map(contentOf)
    return {
      ranges: own.map(({ range }) => range),
      values: own.map(({ value }) => value),
      keys: keepsKeys ? keys : [],
      sharesData: own.some((input) => outputs.some((output) => shareData(input, output))),
      mayHaveKey: matches.length > 0,
    }
  }
}

export function keyTextsOf(records: readonly DecodedRecord[]): string[] {
  return [...new Set(records.flatMap(({ key }) => (key?.length ? latin1(key) : [])))]
}

function contentOf({ key, value }: DecodedRecord): Content {
  const textOf = (bytes: Uint8Array | null): string =>
    bytes === null ? '' : latin1(bytes.subarray(0, MAX_TEXT_BYTES))
  return {
    key: checksumOf(key),
    value: checksumOf(value),
    keyText: textOf(key),
    text: textOf(value),
  }
}

function shareData(a: Content, b: Content): boolean {
  const isEqual = (part: 'key' | 'value'): boolean => a[part] !== '' && a[part] === b[part]
  const quotes = ({ text }: Content, { keyText }: Content): boolean =>
    keyText.length >= MIN_QUOTED_KEY_BYTES && text.includes(keyText)
  return isEqual('key') || isEqual('value') || quotes(a, b) || quotes(b, a)
}

function singleRecords(range: HeldRange): HeldRange[] {
  return Array.from({ length: range.end - range.offset }, (_, index) => {
    return { ...range, offset: range.offset + index, end: range.offset + index + 1 }
  })
}

function idOf({ topic, partition, offset }: RecordPosition): string {
  return `${topic}-${partition}@${offset}`
}
