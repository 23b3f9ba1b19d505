// Writes the output of tasks and commits their input offsets. With at-least-once processing, the
// records are written before the offsets, so a crash in between repeats records. With exactly-once
// processing, both are in one transaction.
//
// An instance has one transactional producer, as in Kafka Streams (KIP-447). Its transactional ID
// is that of the instance's first task. An instance fences the IDs of all its tasks, so the next
// owners of a crashed instance's tasks end its transaction without waiting for the timeout.
import { asError } from '../../../../base/built-in-types.ts'
import { errors } from '../../../../protocol/errors.ts'
import {
  type Consumer,
  hasCode,
  isRetriableError,
  type Producer,
  type ProducerOptions,
  type RecordBuffer,
  type TopicPartitionOffset,
  TransactionalProducer,
} from '../../../client/index.ts'
import { withoutLayout } from './commit-metadata.ts'
import { explainNoTransactions } from '../checks/transactions.ts'
import { fence, transactionalIdOf } from './transactions.ts'

type Offsets = readonly TopicPartitionOffset[]

interface Delivery {
  readonly results: readonly RecordBuffer[]
  /** Each task's changelog records, with each store before the stores that are upstream of it. */
  readonly changes: readonly (readonly RecordBuffer[])[]
  /** Called when the results are written. Returns the dead letters for those that were rejected. */
  readonly deadLetters: () => Promise<readonly RecordBuffer[]>
  readonly offsets: Offsets
  /**
   * Called once when all records are written and, if transactional, committed. `markers` is the
   * number of transaction markers that follow them in each partition. After a failure before this
   * call, the state of the tasks is ahead of their output.
   */
  readonly wrote: (markers: number) => void
}

export interface OutputWriter {
  /**
   * Prepares to deliver for these task IDs, and ends the transactions of their earlier owners. It
   * must be called after each rebalance and each failed delivery.
   */
  open(tasks: readonly string[]): Promise<void>
  /** Returns an empty buffer for the records of a later delivery. */
  createBuffer(topic: string): RecordBuffer
  deliver(delivery: Delivery): Promise<void>
  /** Closes the writer. With exactly-once delivery, a delivery in progress rejects. */
  close(): Promise<void>
}

/** Omits the layout from the commits once a lower offset.metadata.max.bytes has rejected one. */
class MetadataLimit {
  #isLow = false

  async commit(offsets: Offsets, send: (offsets: Offsets) => Promise<void>): Promise<void> {
    try {
      if (!this.#isLow) return await send(offsets)
    } catch (error) {
      if (!hasCode(error, errors.OFFSET_METADATA_TOO_LARGE)) throw error
      this.#isLow = true
    }
    return send(offsets.map((one) => ({ ...one, metadata: withoutLayout(one.metadata!) })))
  }
}

/** Implements at-least-once delivery. All tasks share one producer. */
export function atLeastOnce(producer: Producer, consumer: Consumer): OutputWriter {
  const limit = new MetadataLimit()
  return {
    open: () => Promise.resolve(),
    createBuffer: (topic) => producer.createBuffer(topic),
    async deliver({ results, changes, deadLetters, offsets, wrote }) {
      // Write from downstream to upstream, so that a store does not forget a buffered record or an
      // expired window before everything that was derived from it is written.
      await sendAll(producer, results)
      await sendAll(producer, await deadLetters())
      for (let i = 0; changes.some((stores) => i < stores.length); i++) {
        const buffers = changes.flatMap((stores) => stores[i] ?? [])
        await sendAll(producer, buffers)
      }
      wrote(0)
      await limit.commit(offsets, (sent) => consumer.commit(sent))
    },
    close: () => Promise.resolve(),
  }
}

/** Implements exactly-once delivery. Deliveries that wait at the same time share a transaction. */
export class TransactionalWriter implements OutputWriter {
  readonly #options: ProducerOptions
  readonly #consumer: Consumer
  readonly #group: string
  readonly #limit = new MetadataLimit()
  #producer: TransactionalProducer | null = null
  /** The error of the producer's last transaction. All deliveries reject with it until `open`. */
  #failure: Error | null = null
  /** The next transaction, while deliveries can still join it. */
  #next: { readonly deliveries: Delivery[]; readonly committed: Promise<void> } | null = null
  /** Resolves when all transactions so far have ended. */
  #ended: Promise<unknown> = Promise.resolve()
  #closes = 0

  constructor(options: ProducerOptions, consumer: Consumer, group: string) {
    this.#options = options
    this.#consumer = consumer
    this.#group = group
  }

  async open(tasks: readonly string[]): Promise<void> {
    const [transactionalId, ...others] = tasks.map((task) => transactionalIdOf(this.#group, task))
    const closes = this.#closes
    await this.#producer?.close()
    if (transactionalId === undefined) return
    try {
      await Promise.all(others.map((id) => fence(this.#options.client, id)))
      this.#producer = await TransactionalProducer.open({ ...this.#options, transactionalId })
    } catch (error) {
      throw this.#producer === null ? explainNoTransactions(error) : error
    }
    this.#failure = null
    if (closes !== this.#closes) await this.#producer.close()
  }

  createBuffer(topic: string): RecordBuffer {
    return this.#producer!.createBuffer(topic)
  }

  deliver(delivery: Delivery): Promise<void> {
    if (this.#next === null) {
      const deliveries: Delivery[] = []
      const committed = this.#ended
        .then(() => this.#options.client.yieldToEventLoop())
        .then(() => {
          this.#next = null
          return this.#commit(this.#producer!, deliveries)
        })
      this.#next = { deliveries, committed }
      this.#ended = committed.catch(() => undefined)
    }
    this.#next.deliveries.push(delivery)
    return this.#next.committed
  }

  async #commit(producer: TransactionalProducer, deliveries: readonly Delivery[]): Promise<void> {
    if (this.#failure !== null) throw this.#failure
    const records = deliveries.flatMap(({ results, changes }) => results.concat(changes.flat()))
    const offsets = deliveries.flatMap((delivery) => delivery.offsets)
    const sendOffsets = (sent: Offsets) =>
      producer.sendOffsets(this.#group, sent, this.#consumer.committer())
    try {
      await sendAll(producer, records)
      for (const { deadLetters } of deliveries) await sendAll(producer, await deadLetters())
      if (offsets.length > 0) await this.#limit.commit(offsets, sendOffsets)
      await producer.commit()
    } catch (error) {
      this.#failure = asError(error)
      // Abort, because read_committed consumers are blocked until the transaction ends. If the
      // cluster is unreachable or rejects the abort, the next producer ends it.
      if (!isRetriableError(error)) await producer.abort().catch(() => undefined)
      throw error
    }
    for (const { wrote } of deliveries) wrote(1)
  }

  async close(): Promise<void> {
    this.#closes++
    await this.#producer?.close()
  }
}

/** Sends the buffers and settles when all records have a response. Rejects with the first error. */
function sendAll(
  producer: Producer | TransactionalProducer,
  buffers: readonly RecordBuffer[],
): Promise<void> {
  return new Promise((resolve, reject) => {
    let left = buffers.length
    let failure: Error | null = null
    if (left === 0) resolve()
    for (const buffer of buffers) {
      producer.sendAll(buffer, (error) => {
        failure ??= error
        if (--left > 0) return
        if (failure === null) resolve()
        else reject(failure)
      })
    }
  })
}
