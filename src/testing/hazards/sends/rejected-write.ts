// Judges what an application does after 'failed-send' has rejected a batch. The data is lost if
// every group commits all that it held, and no write in between can have saved the batch. A write
// that may or may not have saved it leaves the outcome 'undecided'.
import type { DecodedRecord } from '../../../../protocol/records/index.ts'
import type { ArrivedRequest } from '../../../broker/handlers/interceptor.ts'
import { exactFingerprint, latin1 } from '../../output/fingerprint.ts'
import type { Commit } from '../commits.ts'
import type { OpenEvent } from '../hazard-log.ts'
import type { HazardOutcome } from '../hazard.ts'
import { countIn, type HeldRange, uncommitted } from '../held-records.ts'
import type { PartitionRead } from '../partition-read.ts'
import type { PartitionWrite } from '../partition-write.ts'
import type { InputKeys } from './input-keys.ts'
import { type Fingerprints, fingerprintsOf, isDeadLetterTopic, stemOf } from './rescues.ts'
import { StoredWrites } from './stored-writes.ts'

/** Clients fetch ahead, and take time to close. A consumer past both limits has not stopped. */
const STOPPING_MS = 1000
const MAX_LATE_FETCHES = 2

interface Content {
  readonly key: string
  readonly value: string
}

interface Circumstances {
  readonly isInput: (topic: string) => boolean
  readonly keys: InputKeys
  /** Whether the rejected producer has written input too, as when tests use its KafkaTemplate. */
  readonly isProducerShared: boolean
  /** Whether a consumer whose commits are not followed may be the writer. */
  readonly hasUngroupedReader: boolean
  /** The broker's monotonic time. */
  readonly now: number
}

export class RejectedWrite {
  readonly groups: readonly string[]
  /** Whether the outcome can no longer change. */
  isFinal = false
  readonly #event: OpenEvent
  readonly #request: ArrivedRequest
  readonly #isInput: (topic: string) => boolean
  readonly #inputKeys: InputKeys
  readonly #clientId: string
  readonly #rejected: readonly Content[]
  /** The rejected records for which no dead letter has the same key or value. */
  #unmatched: readonly Content[]
  /** Whether every rejected record has the key of an input. */
  readonly #keepsKeys: boolean
  readonly #isProducerShared: boolean
  /** The records that have not been written again byte for byte. */
  readonly #missing: Fingerprints[]
  /** The exact fingerprints of the rejected records. */
  readonly #sent: ReadonlySet<string>
  readonly #present: Set<string>
  #held: readonly HeldRange[]
  /** The records that the groups held at the rejection or have received since. */
  #inputs: number
  /** The records that were written to the topic of the rejected batch since. */
  #outputs = 0
  #deadLetters = 0
  /** How many of the outputs have the bytes of a rejected record. */
  #copies = 0
  /** The inputs that have not been delivered again since the rejection. */
  #notReread: number
  #hasNewInput = false
  /** Whether a later request has stored records in the topic of the rejected batch. */
  #hasContinued = false
  readonly #stopsBy: number
  #lateFetches = 0
  #mayBeSaved: boolean
  readonly #isTransactional: boolean
  /** Set when the dead letters in this topic cover the rejected records. */
  #deadLetterTopic: string | undefined
  /** Whether a group has committed any of the records that it held at the rejection. */
  #hasAdvanced = false
  readonly #writes = new StoredWrites()

  constructor(
    event: OpenEvent,
    write: PartitionWrite,
    held: readonly HeldRange[],
    { isInput, keys, isProducerShared, hasUngroupedReader, now }: Circumstances,
  ) {
    this.#event = event
    this.#request = write.source.arrived
    this.#isInput = isInput
    this.#inputKeys = keys
    this.#isProducerShared = isProducerShared
    this.#stopsBy = now + STOPPING_MS
    this.#mayBeSaved = hasUngroupedReader
    this.#isTransactional = write.batch()?.isTransactional === true
    this.#rejected = write.records().map(contentOf)
    this.#unmatched = this.#rejected
    this.#clientId = write.clientId
    this.#keepsKeys = write.records().every((record) => keys.has(record))
    this.#held = held
    this.#present = new Set(held.map(({ group }) => group))
    this.groups = [...this.#present]
    this.#inputs = recordsIn(held)
    this.#notReread = this.#inputs
    this.#missing = write.records().map(fingerprintsOf)
    this.#sent = new Set(this.#missing.map(({ exact }) => exact))
  }

  get time(): number {
    return this.#event.time
  }

  /** Called if the rejected batch may have been a test's input, so that no verdict applies. */
  withdraw(): void {
    this.#decide('undecided')
  }

  fetched(groups: readonly string[], now: number): void {
    if (now > this.#stopsBy && groups.includes(this.#event.group!)) this.#lateFetches++
  }

  redelivered(group: string, read: PartitionRead): void {
    const count = countIn(this.#held, group, read)
    this.#notReread -= count
    // The second processing of an input may rightly write nothing, as after a transient failure.
    this.#mayBeSaved ||= count > 0
  }

  delivered(group: string, topic: string, count: number): void {
    if (count === 0 || topic === this.#event.rejected?.topic) return
    // A later test may send the same input, so its output must not count as a late retry.
    if (this.#held.length === 0) this.isFinal = true
    if (!this.groups.includes(group)) return
    this.#inputs += count
    this.#hasNewInput = true
  }

  written(write: PartitionWrite): void {
    const { topic, source } = write
    if (this.#event.outcome === 'stopped') {
      this.isFinal ||=
        topic === this.#event.rejected?.topic || isDeadLetterTopic(topic, this.#event.topic)
      return
    }
    if (topic === this.#event.rejected?.topic) return this.#writtenToSameTopic(write)
    if (source.arrived === this.#request) return
    if (isDeadLetterTopic(topic, this.#event.topic)) return this.#writtenAsDeadLetter(write)
    if (this.#isFurtherTestInput(write)) return
    // The application may have put the input back, or have a dead letter topic with another name.
    const isOwn = source.arrived.connection === this.#request.connection
    if (this.#held.length > 0 && (isOwn || !this.#isInput(topic))) this.#mayBeSaved = true
  }

  committed(commit: Commit): void {
    if (this.isFinal || this.#held.length === 0) return
    const before = recordsIn(this.#held)
    this.#held = uncommitted(this.#held, commit)
    this.#hasAdvanced ||= recordsIn(this.#held) < before
    // After a restart, the application may skip the input as a duplicate.
    if (this.#hasAdvanced && this.#event.outcome === 'stopped') this.#decide('undecided')
    if (this.#held.length > 0) return
    this.#event.isCommitted = true
    this.#checkForLoss()
  }

  transactionEnded(id: string, isCommitted: boolean): void {
    this.#writes.transactionEnded(id, isCommitted && !this.isFinal)
    this.#checkForLoss()
  }

  /** Called when the last member of a group has left. */
  left(group: string): void {
    if (this.#held.length === 0 && group === this.#event.group) this.isFinal = true
    if (this.isFinal || !this.#held.some((range) => range.group === group)) return
    // The group's next consumer may belong to another test.
    this.#mayBeSaved = true
    this.#present.delete(group)
    if (this.#present.size > 0) return
    // A partial commit may include the input of the rejected batch, and further requests show that
    // the error has not stopped the application.
    const hasContinued = this.#hasContinued || this.#lateFetches > MAX_LATE_FETCHES
    if (this.#hasAdvanced || hasContinued) this.#decide('undecided')
    else this.#event.outcome = 'stopped'
  }

  #checkForLoss(): void {
    if (this.isFinal || this.#mayBeSaved || this.#held.length > 0) return
    // The outcome is not final yet, because an outbox or a callback may retry after the commit.
    this.#event.outcome = this.#writes.isIncomplete ? 'undecided' : 'lost'
  }

  #whenStored(write: PartitionWrite, count: () => void): void {
    this.#writes.whenStored(write, count)
    write.onAcknowledged(() => this.#checkForLoss())
  }

  /** Tests often send a malformed input too, whose dead letter does not save the rejected batch. */
  #writtenAsDeadLetter(write: PartitionWrite): void {
    const { topic } = write
    const records = write.records()
    const letters = records.map((one) => ({
      ...contentOf(one),
      isUnique: this.#inputKeys.isUnique(one),
    }))
    const isForOthers = records.every((record) => this.#belongsToOtherInput(record))
    // Another service may write a dead letter because the output is missing.
    const isOwn = stemOf(write.clientId) === stemOf(this.#clientId)
    const mayBeOwn = isOwn || this.#held.length > 0
    this.#whenStored(write, () => {
      if (this.#isSafe()) return
      this.#deadLetters += letters.length
      const unmatched = letters.reduce(withoutMatches, this.#unmatched)
      const hasMatch = unmatched.length < this.#unmatched.length
      this.#unmatched = unmatched
      if ((mayBeOwn && unmatched.length === 0) || (isOwn && this.#deadLetters >= this.#inputs)) {
        this.#deadLetterTopic = topic
      }
      if (hasMatch || !isForOthers) this.#leaveUndecided()
      this.#checkDeadLetters()
    })
  }

  #checkDeadLetters(): void {
    // An abort also discards the output for the transaction's other inputs.
    if (this.#deadLetterTopic === undefined || (this.#isTransactional && !this.#isComplete()))
      return
    this.#event.deadLetterTopic = this.#deadLetterTopic
    this.#decide('dead-lettered')
  }

  #isComplete(): boolean {
    return this.#outputs + this.#deadLetters >= this.#inputs
  }

  #isSafe(): boolean {
    return this.#event.outcome !== 'undecided' && this.#event.outcome !== 'lost'
  }

  #belongsToOtherInput(record: DecodedRecord): boolean {
    return this.#keepsKeys && this.#inputKeys.has(record) && !this.#mentionsRejectedKey(record)
  }

  #isFurtherTestInput(write: PartitionWrite): boolean {
    if (!this.#keepsKeys || !this.#isProducerShared || write.topic !== this.#event.topic)
      return false
    return write
      .records()
      .every((one) => this.#inputKeys.isNew(one) && !this.#mentionsRejectedKey(one))
  }

  /** The value counts too, because one record may wrap a whole batch of inputs. */
  #mentionsRejectedKey(record: DecodedRecord): boolean {
    const own = contentOf(record).key
    const text = record.value === null ? '' : latin1(record.value)
    return this.#rejected.some(({ key }) => key === own || text.includes(key))
  }

  #writtenToSameTopic(write: PartitionWrite): void {
    // Masking would make the output for another input look like a retry if the keys are IDs.
    const records = write.records().map((record) => ({
      ...fingerprintsOf(record),
      ...(this.#belongsToOtherInput(record) && { likeness: '' }),
    }))
    if (write.source.arrived !== this.#request)
      this.#whenStored(write, () => this.#appended(records))
    else if (!this.#isTransactional) this.#outputs += records.length
  }

  #appended(records: readonly Fingerprints[]): void {
    if (this.#isSafe()) return
    this.#outputs += records.length
    this.#hasContinued = true
    if (this.#deadLetterTopic !== undefined) return this.#checkDeadLetters()
    // A similar record is a retry only if the application has started again with the same input.
    const isReprocessed = this.#notReread <= 0 && !this.#hasNewInput
    let isSimilar = false
    for (const { exact, likeness } of records) {
      if (this.#sent.has(exact)) this.#copies++
      const index = this.#missing.findIndex(
        (one) => one.exact === exact || (isReprocessed && one.likeness === likeness),
      )
      if (index === -1) isSimilar ||= this.#missing.some((one) => one.likeness === likeness)
      else this.#missing.splice(index, 1)
    }
    const isComplete = this.#isComplete()
    const isResent = this.#missing.length === 0
    if (isResent && isComplete && (isReprocessed || !this.#mayRepeatItself()))
      this.#decide('resent')
    else if (isResent || isSimilar || isComplete) this.#leaveUndecided()
  }

  /** Whether the copies may be the output for another input. */
  #mayRepeatItself(): boolean {
    if (this.#inputs === 1) return false
    if (this.#copies > this.#rejected.length) return true
    const isWholeBatch = !this.#hasAdvanced && this.#sent.size === this.#inputs
    return this.#copies === this.#outputs && !isWholeBatch
  }

  #leaveUndecided(): void {
    this.#mayBeSaved = true
    this.#event.outcome = 'undecided'
  }

  #decide(outcome: HazardOutcome): void {
    this.#event.outcome = outcome
    this.isFinal = true
  }
}

/** A dead letter covers several records only if their key belongs to a single input. */
function withoutMatches(
  records: readonly Content[],
  letter: Content & { readonly isUnique: boolean },
): readonly Content[] {
  const withKey = records.filter(({ key }) => key !== '' && key === letter.key)
  if (letter.isUnique && withKey.length > 0) return records.filter(({ key }) => key !== letter.key)
  const match = records.find(({ value }) => value === letter.value) ?? withKey[0]
  return records.filter((one) => one !== match)
}

function recordsIn(ranges: readonly HeldRange[]): number {
  return ranges.reduce((sum, { offset, end }) => sum + end - offset, 0)
}

function contentOf({ key, value }: DecodedRecord): Content {
  return { key: key === null ? '' : latin1(key), value: exactFingerprint({ key: null, value }) }
}
