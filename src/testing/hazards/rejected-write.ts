// Judges what an application does after 'failed-send' has rejected a batch. The data is lost if
// every group commits all that it held, and no write in between can have saved the batch. A write
// that may or may not have saved it leaves the outcome 'undecided'.
import { isUtf8 } from 'node:buffer'
import type { DecodedRecord } from '../../../protocol/records/index.ts'
import type { ArrivedRequest } from '../../broker/handlers/interceptor.ts'
import { exactFingerprint, latin1, maskedFingerprint } from '../output/fingerprint.ts'
import { MAX_TRACKED } from './behavior.ts'
import type { Commit } from './commits.ts'
import type { OpenEvent } from './hazard-log.ts'
import type { HazardOutcome } from './hazard.ts'
import { type HeldRange, uncommitted } from './held-records.ts'
import type { InputKeys } from './input-keys.ts'
import type { PartitionWrite } from './partition-write.ts'

const DEAD_LETTER_WORDS = /dl[qt]|dead|retry|error|fail|parking/gi

interface Fingerprints {
  readonly exact: string
  /** Null for a record that cannot be a retry. */
  readonly likeness: string | null
}

interface Inputs {
  readonly isInput: (topic: string) => boolean
  readonly keys: InputKeys
  /** Whether the rejected producer has written input too, as when tests use its KafkaTemplate. */
  readonly isProducerShared: boolean
}

export class RejectedWrite {
  readonly groups: readonly string[]
  /** Whether the outcome can no longer change. */
  isFinal = false
  readonly #event: OpenEvent
  readonly #request: ArrivedRequest
  readonly #isInput: (topic: string) => boolean
  readonly #inputKeys: InputKeys
  readonly #rejected: readonly { readonly key: string; readonly value: string }[]
  /** Whether every rejected record has the key of an input. */
  readonly #keepsKeys: boolean
  readonly #isProducerShared: boolean
  /** The records that have not been written again byte for byte. */
  readonly #missing: Fingerprints[]
  readonly #present: Set<string>
  #held: readonly HeldRange[]
  /** The records that the groups held at the rejection or have received since. */
  #inputs: number
  /** The records that were written to the topic of the rejected batch since. */
  #outputs = 0
  #deadLetters = 0
  /** The topic of a dead letter that may belong to the rejected batch or to another input. */
  #unclearTopic: string | undefined
  #hasNewInput = false
  #mayBeSaved = false
  /** Whether a group has committed any of the records that it held at the rejection. */
  #hasAdvanced = false
  /** The writes in open transactions, which count only when their transaction commits. */
  #pending: { readonly transactionalId: string; readonly count: () => void }[] = []

  constructor(
    event: OpenEvent,
    write: PartitionWrite,
    held: readonly HeldRange[],
    { isInput, keys, isProducerShared }: Inputs,
  ) {
    this.#event = event
    this.#request = write.source.arrived
    this.#isInput = isInput
    this.#inputKeys = keys
    this.#isProducerShared = isProducerShared
    this.#rejected = write.records().map(contentOf)
    this.#keepsKeys = write.records().every((record) => keys.has(record))
    this.#held = held
    this.#present = new Set(held.map(({ group }) => group))
    this.groups = [...this.#present]
    this.#inputs = recordsIn(held)
    this.#missing = write.records().map(fingerprintsOf)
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
    if (this.#held.length > 0) return
    this.#event.isCommitted = true
    this.#checkForLoss()
  }

  transactionEnded(id: string, isCommitted: boolean): void {
    const ended = this.#pending.filter(({ transactionalId }) => transactionalId === id)
    this.#pending = this.#pending.filter(({ transactionalId }) => transactionalId !== id)
    for (const { count } of ended) if (isCommitted && !this.isFinal) count()
    this.#checkForLoss()
  }

  /** Called when the last member of a group has left. */
  left(group: string): void {
    if (this.#held.length === 0 && group === this.#event.group) this.isFinal = true
    if (this.isFinal || !this.#held.some((range) => range.group === group)) return
    // The group's next consumer may belong to another test.
    this.#mayBeSaved = true
    this.#present.delete(group)
    // A partial commit may include the input of the rejected batch.
    if (this.#present.size === 0) this.#decide(this.#hasAdvanced ? 'undecided' : 'stopped')
  }

  #checkForLoss(): void {
    if (this.isFinal || this.#mayBeSaved || this.#held.length > 0) return
    // The outcome is not final yet, because an outbox or a callback may retry after the commit.
    this.#event.outcome = this.#pending.length === 0 ? 'lost' : 'undecided'
  }

  /** Calls `count` when the write has taken effect. The broker may reject it, or a client abort it. */
  #whenStored(write: PartitionWrite, count: () => void): void {
    if (write.source.acks === 0) return count()
    if (write.batch()?.isTransactional !== true) return write.onAcknowledged(count)
    const { transactionalId } = write.source.arrived.request as { readonly transactionalId: string }
    write.onAcknowledged(() => {
      if (this.#pending.length < MAX_TRACKED) this.#pending.push({ transactionalId, count })
      else this.#mayBeSaved = true
      this.#checkForLoss()
    })
  }

  /** Tests often send a malformed input too, whose dead letter does not save the rejected batch. */
  #writtenAsDeadLetter(write: PartitionWrite): void {
    const records = write.records()
    const isMatch = records
      .map(contentOf)
      .some(({ key, value }) =>
        this.#rejected.some((one) => one.value === value || (key !== '' && one.key === key)),
      )
    const isForOthers = records.every((record) => this.#belongsToOtherInput(record))
    const [{ topic }, { length }] = [write, records]
    this.#whenStored(write, () => {
      if (this.#isSafe()) return
      this.#deadLetters += length
      if (isMatch || this.#inputs <= this.#rejected.length || this.#hasWriteForEachInput()) {
        return this.#decideDeadLettered(topic)
      }
      if (isForOthers) return
      this.#unclearTopic = topic
      this.#mayBeSaved = true
      this.#event.outcome = 'undecided'
    })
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

  #hasWriteForEachInput(): boolean {
    return this.#outputs + this.#deadLetters >= this.#inputs
  }

  #decideDeadLettered(topic: string): void {
    this.#event.deadLetterTopic = topic
    this.#decide('dead-lettered')
  }

  #writtenToSameTopic(write: PartitionWrite): void {
    // Masking would make the output for another input look like a retry if the keys are IDs.
    const records = write.records().map((record) => ({
      ...fingerprintsOf(record),
      ...(this.#belongsToOtherInput(record) && { likeness: null }),
    }))
    if (write.source.arrived === this.#request) this.#outputs += records.length
    else this.#whenStored(write, () => this.#appended(records))
  }

  #appended(records: readonly Fingerprints[]): void {
    if (this.#isSafe()) return
    this.#outputs += records.length
    let isSimilar = false
    for (const { exact, likeness } of records) {
      const index = this.#missing.findIndex((one) => one.exact === exact)
      if (index === -1) isSimilar ||= this.#missing.some((one) => one.likeness === likeness)
      else this.#missing.splice(index, 1)
    }
    // An equal record may also be the output for another input, unless each input has an output.
    const isComplete = this.#hasWriteForEachInput()
    const isResent = this.#missing.length === 0
    if (isComplete && (isResent || (isSimilar && !this.#hasNewInput))) this.#decide('resent')
    else if (isComplete && this.#unclearTopic !== undefined)
      this.#decideDeadLettered(this.#unclearTopic)
    else if (isResent || isSimilar || isComplete) {
      this.#mayBeSaved = true
      this.#event.outcome = 'undecided'
    }
  }

  #decide(outcome: HazardOutcome): void {
    this.#event.outcome = outcome
    this.isFinal = true
  }
}

function recordsIn(ranges: readonly HeldRange[]): number {
  return ranges.reduce((sum, { offset, end }) => sum + end - offset, 0)
}

function contentOf({ key, value }: DecodedRecord): { key: string; value: string } {
  return { key: key === null ? '' : latin1(key), value: exactFingerprint({ key: null, value }) }
}

/** Topics are often named after their test, so a word that the input has too proves nothing. */
function isDeadLetterTopic(topic: string, input: string): boolean {
  const wordsIn = (name: string): number => name.match(DEAD_LETTER_WORDS)?.length ?? 0
  return wordsIn(topic) > wordsIn(input)
}

/** A retry may have a new ID or time. Masking cannot find those in a binary value. */
function fingerprintsOf({ key, value }: DecodedRecord): Fingerprints {
  const isText = value !== null && isUtf8(value) && !value.includes(0)
  const likeness = maskedFingerprint({ key, value: isText ? value : null })
  return { exact: exactFingerprint({ key, value }), likeness }
}
