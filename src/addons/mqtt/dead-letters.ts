// Writes dead letters, and retries until that succeeds, because a message is acknowledged only
// after it is stored somewhere. One that is too large for a record is written in numbered parts.
import type { Clock } from '../../../base/clock.ts'
import type { RecordHeader } from '../../../protocol/records/index.ts'
import { ClientError, KafkaError, type Producer, type ProducerRecord } from '../../client/index.ts'
import type { TopicPartition } from '../../client/index.ts'
import { bytesOf, DELIVERED, ERROR_HEADER, PART_HEADER, TOPIC_HEADER } from './headers.ts'
import { causeOf } from './stall-causes.ts'
import type { Stalls, Wait } from './stalls.ts'

export interface DeadLettersOptions {
  readonly clock: Clock
  readonly producer: Pick<Producer, 'send'>
  readonly stalls: Stalls
  readonly deadLetterTopic: string
  /** True during a reset, which would delete a dead letter that cannot be written now. */
  readonly isResetting: () => boolean
}

export interface DeadLetter {
  /** The origin of the message. It appears in the log and is the default record key. */
  readonly topic: string
  readonly key?: Uint8Array | null
  readonly payload: Buffer
  readonly headers: readonly RecordHeader[]
}

export interface WrittenRecord extends TopicPartition {
  readonly offset: number
  readonly value: Buffer | null
  readonly timestamp: number
}

type Content = Pick<ProducerRecord, 'key' | 'headers'> & { readonly value: Buffer }
type Outcome = WrittenRecord | 'too large' | 'discarded'

const RETRY_MS = 1000
/** The size of a part is halved until the topic accepts it. */
const MAX_PART_BYTES = 512 * 1024
const MIN_PART_BYTES = 256

export class DeadLetters {
  readonly #options: DeadLettersOptions
  /** Ends the wait of each dead letter that is between two attempts. */
  readonly #retryWaiters = new Set<() => void>()
  /** Messages are split one at a time, so that the parts of two do not alternate. */
  #lastSplit: Promise<unknown> = Promise.resolve()

  constructor(options: DeadLettersOptions) {
    this.#options = options
  }

  retryNow(): void {
    for (const endWait of this.#retryWaiters) endWait()
  }

  /**
   * Resolves with the record, or with null if the letter was split or discarded. Never settles if
   * the producer is closed first.
   */
  async write(letter: DeadLetter, reason: string): Promise<WrittenRecord | null> {
    const { stalls, deadLetterTopic } = this.#options
    const { topic, payload: value, key = Buffer.from(topic) } = letter
    const wait = stalls.begin('write', deadLetterTopic, topic)
    const headers = [...letter.headers, { key: ERROR_HEADER, value: Buffer.from(reason) }]
    let outcome = await this.#send({ key, value, headers }, wait, true)
    const isWhole = outcome !== 'too large'
    if (!isWhole) {
      const split = this.#lastSplit.then(() => this.#sendParts({ key, value, headers }, wait))
      this.#lastSplit = split
      outcome = await split
    }
    stalls.end(wait, outcome !== 'discarded')
    return isWhole && typeof outcome === 'object' ? outcome : null
  }

  async #sendParts(whole: Content, wait: Wait): Promise<Outcome> {
    let outcome: Outcome = 'too large'
    for (let size = MAX_PART_BYTES; outcome === 'too large'; size /= 2) {
      for (const part of partsOf(whole, size)) {
        outcome = await this.#send(part, wait, size > MIN_PART_BYTES)
        if (typeof outcome === 'string') break
      }
    }
    return outcome
  }

  #send(content: Content, wait: Wait, maySplit: boolean): Promise<Outcome> {
    const { producer, deadLetterTopic: topic, clock, isResetting } = this.#options
    return new Promise((resolve) => {
      const attempt = (): void => {
        const timestamp = clock.now()
        producer.send(topic, { ...content, timestamp }, (error, offset = -1, partition = 0) => {
          if (error === null) resolve({ topic, partition, offset, value: content.value, timestamp })
          else if (isResetting()) resolve('discarded')
          else if (isTooLarge(error) && maySplit) resolve('too large')
          else if (!isClosed(error)) {
            wait.cause = causeOf(error)
            this.#retryLater(attempt)
          }
        })
      }
      attempt()
    })
  }

  #retryLater(attempt: () => void): void {
    const { clock } = this.#options
    const endWait = (): void => {
      if (this.#retryWaiters.delete(endWait)) attempt()
    }
    this.#retryWaiters.add(endWait)
    clock.at(clock.monotonic() + RETRY_MS, endWait)
  }
}

/** Splits the value. A key or properties that are larger than a part cannot be kept. */
function partsOf({ key, value, headers = [] }: Content, size: number): Content[] {
  const isEssential = (header: RecordHeader): boolean =>
    header.key === TOPIC_HEADER || header.key === ERROR_HEADER
  const kept = headers.filter((header) =>
    bytesOf(headers) <= size ? header.key !== DELIVERED.key : isEssential(header),
  )
  const count = Math.max(1, Math.ceil(value.length / size))
  return Array.from({ length: count }, (_, index) => ({
    // All parts need one key, to stay in one partition.
    key: key?.subarray(0, size) ?? Buffer.alloc(0),
    value: value.subarray(index * size, (index + 1) * size),
    headers: [...kept, { key: PART_HEADER, value: Buffer.from(`${index + 1}/${count}`) }],
  }))
}

function isTooLarge(error: Error): boolean {
  return error instanceof KafkaError && error.code.endsWith('_TOO_LARGE')
}

export function isClosed(error: Error): boolean {
  return error instanceof ClientError && error.code === 'CLOSED'
}
