// Applies the `failedRecords` policy to the records of one flush that the broker rejects for their
// timestamp, size or validity. Only a result can be left out. Without a changelog record the state
// would be wrong after a restore, and without a dead letter the input would be lost. Without an
// update of a regrouped table, its aggregate would later subtract a row that it never added.
//
// A dead letter gets the current time after INVALID_TIMESTAMP, or if its timestamp would be more
// than one hour ahead. An update of a regrouped table can hold a row's old and new value.
import type { Clock } from '../../../../base/clock.ts'
import type { Warnings } from '../../../../base/warnings.ts'
import { errors } from '../../../../protocol/errors.ts'
import { hasCode, KafkaError, type RecordBuffer } from '../../../client/index.ts'
import {
  deadLetter,
  deadLetterTime,
  describeRecord,
  type ErrorPolicy,
  punctuatorOrigin,
} from '../failure-policy.ts'
import { rawOf } from '../record-queue.ts'
import type { Topology } from '../topology.ts'
import { FUTURE_TIME_REMEDY } from './drop-warnings.ts'
import { setMessage } from './failures.ts'
import type { Origins, OutputOrigin } from './origins.ts'
import type { Names } from './plan.ts'

export interface RejectionOptions {
  readonly failed: ErrorPolicy
  readonly topology: Topology
  readonly names: Names
  readonly clock: Clock
  readonly warnings: Warnings
}

interface Rejection {
  readonly tag: number
  readonly topic: string
  readonly error: KafkaError
}

type RecordKind = 'result' | 'changelog record' | 'dead letter' | 'KTable.groupBy update'

export class Rejections {
  readonly #options: RejectionOptions
  readonly #origins: Origins
  readonly #tolerated: Rejection[] = []

  constructor(options: RejectionOptions, origins: Origins) {
    this.#options = options
    this.#origins = origins
  }

  watch(buffer: RecordBuffer, content: RecordKind): void {
    buffer.whenRejected((error, tag) => {
      const rejection = { tag, topic: buffer.topic, error: error as KafkaError }
      const kind = this.#kindOf(rejection, content)
      if (kind !== 'result' || this.#options.failed === 'fail')
        return this.#fatalError(rejection, kind)
      this.#tolerated.push(rejection)
      return null
    })
  }

  #kindOf({ tag, topic }: Rejection, content: RecordKind): RecordKind {
    const { names, topology } = this.#options
    if (this.#origins.get(tag).isDeadLetter) return 'dead letter'
    const isUpdate = topology.tableUpdateTopics.has(names.inTopology(topic))
    return isUpdate ? 'KTable.groupBy update' : content
  }

  /** Returns the dead letters for the rejected results, or null if there are none. */
  deadLetters(createBuffer: (topic: string) => RecordBuffer): RecordBuffer | null {
    const { failed: policy, clock } = this.#options
    if (typeof policy !== 'object' || this.#tolerated.length === 0) return null
    const buffer = createBuffer(policy.deadLetterTopic)
    // These tags count down in the order of processing.
    for (const { tag, error } of this.#tolerated.sort((one, other) => other.tag - one.tag)) {
      const { topic, input, held } = this.#origins.get(tag)
      const origin = input === null ? punctuatorOrigin(clock.now()) : rawOf(topic, input)
      const letter = deadLetter(buffer.topic, origin, error, held)
      // The input's own timestamp may be the one that was rejected.
      const timestamp = hasCode(error, errors.INVALID_TIMESTAMP)
        ? clock.now()
        : deadLetterTime(letter.timestamp, clock.now())
      buffer.add({ ...letter, timestamp, tag })
    }
    this.watch(buffer, 'dead letter')
    return buffer
  }

  /** Warns about the results that were left out, and returns their origins. */
  report(): OutputOrigin[] {
    const { failed: policy, warnings } = this.#options
    const action =
      typeof policy === 'object'
        ? `The input of such results goes to ${policy.deadLetterTopic}`
        : 'Such results are skipped'
    return this.#tolerated.map((rejection) => {
      const cause = `rejected ${rejection.topic} ${rejection.error.code}`
      if (!warnings.has(cause))
        warnings.raise(
          cause,
          `${this.#describe(rejection, 'result')}. ${action}. This warning is not repeated`,
        )
      return this.#origins.get(rejection.tag)
    })
  }

  /** Returns a KafkaError with the broker's code, which applications check. */
  #fatalError(rejection: Rejection, kind: RecordKind): KafkaError {
    const policy =
      kind === 'result'
        ? "To continue without such results, set failedRecords to 'skip' or { deadLetterTopic }"
        : `A ${kind} is never skipped`
    const message = `${this.#describe(rejection, kind)}. ${policy}`
    return setMessage(new KafkaError(rejection.error.errorCode, ''), message)
  }

  #describe({ tag, topic, error }: Rejection, kind: RecordKind): string {
    const origin = this.#origins.get(tag)
    const input = { ...origin, topic: this.#options.names.topic(origin.topic) }
    const of = origin.offset < 0 ? 'a punctuator' : describeRecord(input)
    return `The broker rejected a ${kind} of ${of}. ${error.message}. ${remedyFor(error, topic)}`
  }
}

function remedyFor({ errorCode }: KafkaError, topic: string): string {
  if (errorCode === errors.INVALID_TIMESTAMP) {
    const keys = 'message.timestamp.after.max.ms and message.timestamp.before.max.ms'
    return `The limits are ${keys} of ${topic}. ${FUTURE_TIME_REMEDY}`
  }
  if (errorCode === errors.INVALID_RECORD) return `If ${topic} is compacted, give each record a key`
  const key = errorCode === errors.RECORD_LIST_TOO_LARGE ? 'segment.bytes' : 'max.message.bytes'
  return `Raise ${key} of ${topic}, or write smaller records`
}
