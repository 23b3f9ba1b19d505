// Records of one user on their way to Kafka. A producer tries again for ever; here each record gets
// its answer in time, and what waits of all users together is limited.
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { hasCode } from '../../client/errors.ts'
import { Producer, type ProducerRecord } from '../../client/producer.ts'
import { RestError } from '../../net/rest/exchange.ts'
import { isTopicName, refuse } from './call.ts'
import { refusalOf, TRY_AGAIN } from './refusals.ts'

export type Sent = { readonly partition: number; readonly offset: number } | RestError

/** Of records that Kafka does not have yet, and of those that streams have sent in part. */
export const MOST_WAITING_BYTES = 64 * 1024 * 1024
export const DELIVERY_MS = 30_000
/** What a waiting record costs besides its bytes. */
const RECORD_BYTES = 256
/** A producer remembers each topic: after so many, a new one begins. */
const MOST_TOPICS = 1000
const METADATA_MS = 10_000

/** One for the whole proxy. */
export class Budget {
  #bytes = 0

  /** Throws RestError. */
  take(bytes: number): void {
    if (bytes > 0 && this.#bytes + bytes > MOST_WAITING_BYTES) {
      refuse(429, 'Too many records wait for Kafka: try again.')
    }
    this.#bytes += bytes
  }

  give(bytes: number): void {
    this.#bytes -= bytes
  }
}

interface Producing {
  readonly producer: Producer
  /** Its own: a Produce waits for replicas, and holds up what is behind it. */
  readonly client: Client
  readonly topics: Set<string>
  /** Calls of `send` that have no answer yet. */
  calls: number
  trouble: Error | null
}

export class Sender {
  readonly #client: Client
  readonly #budget: Budget
  readonly #all = new Set<Producing>()
  /** The others end with their last call. */
  #current: Producing | undefined

  constructor(client: Client, budget: Budget) {
    this.#client = client
    this.#budget = budget
  }

  /** Has the topic created where the broker does that. `code` refuses one that is not there. */
  async prepare(topic: string, code: number): Promise<void> {
    if (!isTopicName(topic)) refuse(code, `No topic can have the name ${topic}.`)
    try {
      await this.#client.topicInService(topic, true)
    } catch (error) {
      if (hasCode(error, errors.UNKNOWN_TOPIC_OR_PARTITION)) {
        refuse(code, `There is no topic ${topic}.`)
      }
      throw error
    }
  }

  /** Takes the records at once, so that calls keep their order. Throws RestError; never rejects. */
  send(topic: string, records: readonly ProducerRecord[]): Promise<Sent[]> {
    const sizes = records.map(sizeOf)
    this.#budget.take(sizes.reduce((sum, size) => sum + size, 0))
    const producing = (this.#current ??= this.#begin())
    producing.calls++
    if (producing.topics.add(topic).size >= MOST_TOPICS) this.#current = undefined
    const { clock } = this.#client
    return new Promise((resolve) => {
      const answers: (Sent | undefined)[] = records.map(() => undefined)
      let left = records.length
      const finish = (): void => {
        left = -1
        alarm.cancel()
        resolve(answers.map((answer) => answer ?? lateness(producing.trouble)))
        if (--producing.calls === 0 && producing !== this.#current) this.#end(producing)
      }
      const alarm = clock.at(clock.monotonic() + DELIVERY_MS, () => {
        // Only its end makes a producer give up the records.
        if (this.#current === producing) this.#current = undefined
        finish()
      })
      records.forEach((record, i) => {
        producing.producer.send(topic, record, (error, offset = -1, partition = -1) => {
          this.#budget.give(sizes[i]!)
          answers[i] = error === null ? { partition, offset } : failure(error)
          if (--left === 0) finish()
        })
      })
    })
  }

  close(): void {
    for (const producing of this.#all) this.#end(producing)
  }

  #begin(): Producing {
    const client = this.#client.fork()
    const trouble = (error: Error | null): void => void (producing.trouble = error)
    const producer = new Producer({ client, trouble, metadataMaxAgeMs: METADATA_MS })
    const producing: Producing = { producer, client, topics: new Set(), calls: 0, trouble: null }
    this.#all.add(producing)
    return producing
  }

  #end(producing: Producing): void {
    if (!this.#all.delete(producing)) return
    producing.producer.close()
    // It never rejects, and nothing waits for the connections to close.
    void producing.client.close()
  }
}

function sizeOf({ key, value, headers = [] }: ProducerRecord): number {
  const bytes = RECORD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  return headers.reduce((sum, one) => sum + one.key.length + (one.value?.length ?? 0), bytes)
}

function failure(error: Error): RestError {
  return refusalOf(error) ?? new RestError(500, error.message)
}

function lateness(trouble: Error | null): RestError {
  const why = trouble === null ? '' : ` (${trouble.message})`
  const late = `Kafka has not confirmed the record within ${DELIVERY_MS / 1000} s${why}.`
  return new RestError(TRY_AGAIN, `${late} It may have it nevertheless.`)
}
