// A transactional producer that the user controls step by step: begin, write, commit or abort.
import type { Client } from '../../client/client.ts'
import type { DeliveryCallback, ProducerRecord } from '../../client/producer/producer.ts'
import { TransactionalProducer } from '../../client/producer/transactional-producer.ts'
import { phrase } from './language.ts'

/** The longest timeout that brokers allow by default, so the learner has time to read. */
const TIMEOUT_MS = 900_000

export class TransactionClient {
  readonly #open: () => Promise<TransactionalProducer>
  #producer: TransactionalProducer | undefined
  /** If set, the next transaction starts with a new producer epoch, which aborts any open one. */
  #hasFailed = false
  /** The last queued operation. Operations run one at a time, in order. */
  #lastOperation: Promise<unknown> = Promise.resolve()

  constructor(client: Client, transactionalId: string, metadataMaxAgeMs: number) {
    const options = { client, transactionalId, metadataMaxAgeMs, transactionTimeoutMs: TIMEOUT_MS }
    this.#open = () => TransactionalProducer.open(options)
  }

  begin(): Promise<void> {
    return this.#enqueue(async (producer) => {
      if (!this.#hasFailed) return
      await producer.close()
      this.#producer = await this.#open()
      this.#hasFailed = false
    })
  }

  send(topic: string, record: ProducerRecord, delivered: DeliveryCallback): void {
    this.#enqueue((producer) => {
      if (this.#hasFailed) throw new Error(phrase('its transaction has already failed'))
      return new Promise((resolve, reject) => {
        const done: DeliveryCallback = (error, offset, partition) =>
          error === null ? resolve(delivered(null, offset, partition)) : reject(error)
        const placed = record.key === null ? { ...record, partition: 0 } : record
        producer.send(topic, placed, Object.assign(done, { retrying: delivered.retrying }))
      })
    }).catch(delivered)
  }

  end(committed: boolean): Promise<void> {
    return this.#enqueue((producer) => (committed ? producer.commit() : producer.abort()))
  }

  #enqueue(run: (producer: TransactionalProducer) => Promise<void>): Promise<void> {
    const result = this.#lastOperation.then(async () =>
      run((this.#producer ??= await this.#open())),
    )
    this.#lastOperation = result.catch(() => (this.#hasFailed = true))
    return result
  }
}
