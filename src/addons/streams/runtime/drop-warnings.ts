// Warns about input that gives no result, once for each cause. The warning about late records waits
// for the end of a backlog, so that its count shows the size of the loss.
//
// That warning appears when the application has caught up, closes, or has been behind for another
// eight seconds. Only the first record that a task reads from a topic is checked for a timestamp in
// seconds.
//
// An application warns once for each topic or store about late, keyless, skipped or rejected
// records, and about event times that are too old or seem to be in seconds. It also reports input
// that was deleted before it was read.
import { inspect } from 'node:util'
import type { Alarm, Clock } from '../../../../base/clock.ts'
import type { Warnings } from '../../../../base/warnings.ts'
import { describeKey, describeRecord, describeTime, type ErrorPolicy } from '../failure-policy.ts'
import type { KeylessCause, TimedInput } from '../processor.ts'
import type { RecordMetadata } from '../record.ts'
import type { RecordCounts } from '../record-counts.ts'
import type { RawRecord } from '../record-queue.ts'
import type { DropListener } from '../task.ts'
import type { EventClock } from './event-clock.ts'
import type { Names } from './plan.ts'

/** The longest time for which a backlog delays a warning. */
const MAX_DELAY_MS = 8000
/** A timestamp that is less than this ahead of the clock does not count as a future time. */
export const CLOCK_SKEW_MS = 1000
/** As seconds, this range covers the years 2001 to 2286. As milliseconds, it is in 1970. */
const MIN_EPOCH_SECONDS = 1e9
const MAX_EPOCH_SECONDS = 1e10
/** A few records without a match are normal. */
const MIN_UNMATCHED = 100

export const FUTURE_TIME_REMEDY =
  "Correct the producer's clock, or make the timestamp extractor throw for such times, so that " +
  'unreadableRecords applies'

interface LateRecords {
  count: number
  maxBehindMs: number
  readonly store: string
  readonly advice: string
  readonly alarm: Alarm
}

export interface DropWarningsOptions {
  readonly clock: Clock
  readonly eventClock: EventClock
  readonly warnings: Warnings
  readonly names: Names
  readonly counts: RecordCounts
  /** Returns the record with the highest timestamp of each task. */
  readonly newestInputs: () => readonly TimedInput[]
}

export class DropWarnings implements DropListener {
  readonly #options: DropWarningsOptions
  /** By cause. */
  readonly #lateRecords = new Map<string, LateRecords>()
  /** The ID of each input topic, by its name on the cluster. */
  readonly #topicIds = new Map<string, string>()

  constructor(options: DropWarningsOptions) {
    this.#options = options
  }

  late(store: string, timestamp: number, streamTime: number, input: () => RawRecord | null): void {
    const { clock, warnings } = this.#options
    const cause = `late ${store}`
    if (warnings.has(cause)) return
    let late = this.#lateRecords.get(cause)
    if (late === undefined) {
      const newest = `${this.#describeNewest(streamTime)} has the timestamp ${describeTime(streamTime)}`
      const remedy =
        `Stream time is later, because ${newest}. If either time is wrong, correct the producer's ` +
        'clock or time zone, or the timestamp extractor: if it returns null, the Kafka timestamp ' +
        'applies. Otherwise, raise the grace period'
      const record = input()
      const key = record?.key ? `the key ${describeKey(record.key)} and ` : ''
      const advice = `The first was ${this.#describe(record)}, with ${key}the time ${describeTime(timestamp)}. ${remedy}`
      const alarm = clock.at(clock.monotonic() + MAX_DELAY_MS, () => this.reportLate())
      this.#lateRecords.set(cause, (late = { count: 0, maxBehindMs: 0, store, advice, alarm }))
    }
    late.count++
    late.maxBehindMs = Math.max(late.maxBehindMs, streamTime - timestamp)
  }

  deferred(timestamp: number, input: () => RawRecord): void {
    const { eventClock, names, warnings } = this.#options
    const aheadMs = timestamp - eventClock.now()
    if (aheadMs <= CLOCK_SKEW_MS) return
    const record = input()
    const cause = `future ${record.topic}`
    // The user knows the original record better than its copy in a repartition topic.
    if (warnings.has(cause) || names.topic(record.topic) !== record.topic) return
    this.#warnOnce(
      cause,
      `The time of ${this.#describe(record)} is ${describeTime(timestamp)}, ` +
        `${describeDuration(aheadMs)} ahead of the clock. The record is processed, but it closes ` +
        `no window before that time. ${FUTURE_TIME_REMEDY}`,
    )
  }

  #describeNewest(streamTime: number): string {
    const { names, newestInputs } = this.#options
    const found = newestInputs().filter(
      ({ timestamp, offset }) => timestamp === streamTime && offset >= 0,
    )
    // The user knows the original record better than its copy in a repartition topic.
    const record = found.find(({ topic }) => names.topic(topic) === topic) ?? found[0]
    return record ? this.#describe(record) : 'an earlier record'
  }

  /** Called when no task has input left. */
  caughtUp(): void {
    this.reportLate()
    const { counts, warnings } = this.#options
    for (const [name, step] of counts.steps) {
      const keys = step.out === 0 && step.in >= MIN_UNMATCHED ? counts.unmatched(name) : undefined
      if (keys?.otherKey === undefined || warnings.has(`unmatched ${name}`)) continue
      this.#warnOnce(
        `unmatched ${name}`,
        `The join ${name} has matched none of ${step.in} records. One had the key ${inspect(keys.key)}, ` +
          `and the other side has ${inspect(keys.otherKey)}. See recordCounts() for all steps`,
      )
    }
  }

  /** Reports the late records that were counted so far. */
  reportLate(): void {
    for (const [cause, { count, maxBehindMs, store, advice, alarm }] of this.#lateRecords) {
      this.#lateRecords.delete(cause)
      alarm.cancel()
      this.#warnOfLoss(
        cause,
        `${count} ${count === 1 ? 'record' : 'records'} arrived too late for the windows of store ` +
          `${store}, up to ${describeDuration(maxBehindMs)} behind stream time, so results can be incomplete. ${advice}`,
      )
    }
  }

  firstInput(input: TimedInput, eventTime: number): void {
    if (eventTime < MIN_EPOCH_SECONDS || eventTime >= MAX_EPOCH_SECONDS) return
    if (input.timestamp < MAX_EPOCH_SECONDS) return
    this.#warnOfLoss(
      `seconds ${input.topic}`,
      `The timestamp extractor returned ${eventTime} for ${this.#describe(input)}. That looks like ` +
        'seconds, but is read as milliseconds, which gives a time in 1970. Windows will be wrong, ' +
        'and retention may soon delete the results. Multiply timestamps in seconds by 1000',
    )
  }

  keyless(operator: string, input: RecordMetadata | null, cause: KeylessCause): void {
    const why = {
      input:
        `it has no key at ${operator}. Aggregations, joins and tables need one. Produce records ` +
        'with keys, return a key from groupBy or selectKey',
      callback:
        'the groupBy, selectKey or map callback returned no key (null or undefined), or flatMap, ' +
        `process or merge passed none on, before ${operator}. Check the field names in the callback`,
      'undefined-value':
        `its value is undefined and it has no key at ${operator}. An earlier callback, such as ` +
        'that of mapValues, probably returned nothing. Check it for a missing return or a wrong ' +
        'field name',
    }[cause]
    this.#warnOfLoss(
      `keyless ${input?.topic}`,
      `Dropping ${this.#describe(input)}, because ${why}, or filter such records out`,
    )
  }

  earlyJoin(input: TimedInput, row: TimedInput): void {
    this.#warnOfLoss(
      `early ${input.topic} ${row.topic}`,
      `A join found no match for ${this.#describe(input)}, because its timestamp ` +
        `${describeTime(input.timestamp)} is before that of the table's first row in ${row.topic}, ` +
        `${describeTime(row.timestamp)}. To join old records with newer rows, read the table with ` +
        '{ timestamp: () => 0 }, or use globalTable',
    )
  }

  skipped(option: string, error: Error, topic: string, policy: ErrorPolicy): void {
    this.#warnOnce(
      `${option} ${topic}`,
      typeof policy === 'object'
        ? `Sending a record to ${policy.deadLetterTopic}, because ${error.message}. ` +
            'Read that topic to see all such records'
        : `Skipping a record, because ${error.message}. To keep such records, set ${option} to ` +
            '{ deadLetterTopic }',
    )
  }

  /** Notes the ID of an input topic, and reports a change. */
  noteTopic(topic: string, topicId: string): void {
    const known = this.#topicIds.get(topic) ?? topicId
    this.#topicIds.set(topic, topicId)
    if (known === topicId) return
    this.#options.warnings.raise(
      `recreated ${[known, topicId].sort().join()}`,
      `Topic ${topic} was deleted and recreated, so any records that the application had not ` +
        'processed are lost, and must be produced again. Continuing with the new topic',
    )
  }

  /** Reports that reading continues at another offset than `expected`. */
  jumped({ topic, partition, offset }: RecordMetadata, expected: number): void {
    const message =
      offset > expected
        ? `Skipping the records at offsets ${expected} to ${offset - 1} of partition ` +
          `${topic}-${partition}: retention deleted them before the application read them, or a ` +
          "DeleteRecords request did. Check the topic's retention.ms and retention.bytes"
        : `${topic}-${partition} ends before offset ${expected}. Resuming from offset ${offset}`
    this.#options.warnings.raise(message, message)
  }

  #describe(input: RecordMetadata | null): string {
    if (input === null) return 'a record of a punctuator'
    return describeRecord({ ...input, topic: this.#options.names.topic(input.topic) })
  }

  /** The offsets of such input get committed, so a corrected application would not reread it. */
  #warnOfLoss(cause: string, message: string): void {
    this.#warnOnce(cause, `${message}. To process the input again, call reset() before start()`)
  }

  #warnOnce(cause: string, message: string): void {
    this.#options.warnings.raise(cause, `${message}. This warning is not repeated`)
  }
}

/** Rounds up, so that a grace period of this length is enough. */
function describeDuration(ms: number): string {
  const units = [
    ['d', 86_400_000],
    ['h', 3_600_000],
    ['min', 60_000],
    ['s', 1000],
  ] as const
  const [unit, unitMs] = units.find(([, length]) => ms >= length) ?? ['ms', 1]
  return `${Math.ceil((10 * ms) / unitMs) / 10} ${unit}`
}
