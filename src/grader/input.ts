// A record that the check feeds to the learner's program, and what has become of it.
import { joinShortened } from '../../base/number-text.ts'
import { type Failure, placeName, type RecordPlace } from './failure.ts'
import type { Instance } from './instance.ts'
import type { Output } from './ledger.ts'

export interface NewInput {
  readonly id: string
  readonly partition: number
  readonly key: string
  readonly value: Buffer | null
}

export interface Input extends NewInput, RecordPlace {
  /** Whether the record follows another in its batch, so that one poll can return both. */
  readonly isLaterInBatch: boolean
  /** The outputs that account for this record. */
  readonly results: Output[]
  /** How often each instance has fetched the record. */
  readonly deliveries: Map<Instance, number>
  /** The instance that committed the record's offset before it had a result. */
  committedEarlyBy?: Instance
  /** Another topic to which the program has passed the record on, such as a retry topic. */
  forwardedTo?: string
  /** What the check did to the request that carried the record's result. */
  write?: 'held' | 'rejected'
  /** How many attempts to write the record's result the check has rejected. */
  rejections?: number
}

const MAX_LISTED_IDS = 8

export function idsOf(records: readonly NewInput[]): string {
  return joinShortened(
    records.map(({ id }) => id),
    MAX_LISTED_IDS,
  )
}

export function describeInput(input: Input): string {
  return `${input.id} (${placeName(input)})`
}

export function inputFailureFields({
  id,
  topic,
  partition,
  offset,
}: Input): Pick<Failure, 'id' | 'record'> {
  return { id, record: { topic, partition, offset } }
}

export function outputFailureFields({ topic, partition, offset }: Output): Pick<Failure, 'record'> {
  return { record: { topic, partition, offset } }
}
