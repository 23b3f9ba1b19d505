// Produces the records of one user. The underlying producer retries forever, so this file adds a
// delivery timeout and limits the total size of all users' pending records.
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { hasCode } from '../../client/errors.ts'
import { Producer, type ProducerRecord } from '../../client/producer/producer.ts'
import { RestError } from '../../net/rest/exchange.ts'
import { isTopicName, reject } from './call.ts'
import { toRestError, KAFKA_RETRIABLE } from './errors.ts'

export type Sent = { readonly partition: number; readonly offset: number } | RestError

/**
 * The limit on the total size of unacknowledged records and of partially received records in
 * streaming requests.
 */
export const MAX_PENDING_BYTES = 64 * 1024 * 1024
const DELIVERY_MS = 30_000
/** The overhead counted for each pending record, in addition to its size. */
const RECORD_BYTES = 256
/** A producer keeps state for each topic, so it is replaced after this many topics. */
const MAX_TOPICS_PER_PRODUCER = 1000
const METADATA_MS = 10_000

/** Limits the memory used by pending records. The whole proxy shares one budget. */
export class Budget {
  #bytes = 0

  /** Reserves bytes, or throws RestError if that would exceed the limit. */
  take(bytes: number): void {
    if (bytes > 0 && this.#bytes + bytes > MAX_PENDING_BYTES) {
      reject(429, 'Too many records are waiting to be sent to Kafka. Try again later.')
    }
    this.#bytes += bytes
  }

  give(bytes: number): void {
    this.#bytes -= bytes
  }
}

interface ProducerState {
  readonly producer: Producer
  /**
   * A dedicated client, because a Produce request waits for replicas and blocks later requests on
   * its connection.
   */
  readonly client: Client
  readonly topics: Set<string>
  /** The number of `send` calls that have not completed. */
  calls: number
  retriableError: Error | null
}

export class Sender {
  readonly #client: Client
  readonly #budget: Budget
  readonly #producers = new Set<ProducerState>()
  /** The producer for new records. Older producers are closed when their last call completes. */
  #current: ProducerState | undefined

  constructor(client: Client, budget: Budget) {
    this.#client = client
    this.#budget = budget
  }

  /**
   * Waits for the topic, creating it if the broker allows auto-creation. Rejects with the error
   * code `code` if it does not exist.
   */
  async prepare(topic: string, code: number): Promise<void> {
    if (!isTopicName(topic)) reject(code, `Invalid topic name '${topic}'.`)
    try {
      await this.#client.topic(topic, true)
    } catch (error) {
      if (hasCode(error, errors.UNKNOWN_TOPIC_OR_PARTITION)) {
        reject(code, `The topic ${topic} does not exist.`)
      }
      throw error
    }
  }

  /**
   * Queues the records synchronously, so that calls keep their order. Throws RestError if the
   * budget is exhausted. The returned promise never rejects.
   */
  send(topic: string, records: readonly ProducerRecord[]): Promise<Sent[]> {
    const sizes = records.map(sizeOf)
    this.#budget.take(sizes.reduce((sum, size) => sum + size, 0))
    const producing = (this.#current ??= this.#createProducer())
    producing.calls++
    if (producing.topics.add(topic).size >= MAX_TOPICS_PER_PRODUCER) this.#current = undefined
    const { clock } = this.#client
    return new Promise((resolve) => {
      const responses: (Sent | undefined)[] = records.map(() => undefined)
      let left = records.length
      const finish = (): void => {
        left = -1
        alarm.cancel()
        resolve(
          responses.map((response) => response ?? deliveryTimeoutError(producing.retriableError)),
        )
        if (--producing.calls === 0 && producing !== this.#current) this.#closeProducer(producing)
      }
      const alarm = clock.at(clock.monotonic() + DELIVERY_MS, () => {
        // Retire the producer, because it stops retrying the records only when it is closed.
        if (this.#current === producing) this.#current = undefined
        finish()
      })
      records.forEach((record, i) => {
        producing.producer.send(topic, record, (error, offset = -1, partition = -1) => {
          this.#budget.give(sizes[i]!)
          responses[i] = error === null ? { partition, offset } : failure(error)
          if (--left === 0) finish()
        })
      })
    })
  }

  close(): void {
    for (const producing of this.#producers) this.#closeProducer(producing)
  }

  #createProducer(): ProducerState {
    const client = this.#client.fork()
    const onRetriableError = (error: Error | null): void => void (producing.retriableError = error)
    const producer = new Producer({ client, onRetriableError, metadataMaxAgeMs: METADATA_MS })
    const producing: ProducerState = {
      producer,
      client,
      topics: new Set(),
      calls: 0,
      retriableError: null,
    }
    this.#producers.add(producing)
    return producing
  }

  #closeProducer(producing: ProducerState): void {
    if (!this.#producers.delete(producing)) return
    producing.producer.close()
    // The promise never rejects, and nothing needs to wait for the connections to close.
    void producing.client.close()
  }
}

function sizeOf({ key, value, headers = [] }: ProducerRecord): number {
  const bytes = RECORD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  return headers.reduce((sum, one) => sum + one.key.length + (one.value?.length ?? 0), bytes)
}

function failure(error: Error): RestError {
  return toRestError(error) ?? new RestError(500, error.message)
}

function deliveryTimeoutError(retriableError: Error | null): RestError {
  const why = retriableError === null ? '' : ` (${retriableError.message})`
  const late = `Kafka did not acknowledge the record within ${DELIVERY_MS / 1000} s${why}.`
  return new RestError(KAFKA_RETRIABLE, `${late} The record may still have been written.`)
}
