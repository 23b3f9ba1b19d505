// The producer for the records that the user types. It tracks each record in the `writes` table,
// and lingers briefly so that records written at the same time share a batch.
import type { Client } from '../../client/client.ts'
import { Producer, type ProducerRecord } from '../../client/producer/producer.ts'
import type { Action } from './acts.ts'
import { reasonOf } from './write-errors.ts'
import { type TableStore, UNREACHED, type WriteRow } from './tables.ts'
import type { TransactionClient } from './transaction-client.ts'

type Write = Extract<Action, { readonly do: 'write' }>

/** The default of linger.ms in Apache Kafka's Java client. */
const LINGER_MS = 5

export interface ManualProducerOptions {
  readonly id: number
  readonly client: Client
  readonly tableStore: TableStore
  /** The value of batch.size. If undefined, records without a key are distributed round-robin. */
  readonly batchBytes: number | undefined
}

export class ManualProducer {
  readonly #options: ManualProducerOptions
  /** By acks and enable.idempotence, which are fixed for the life of a producer. */
  readonly #producers = new Map<string, Producer>()
  #writes = 0
  /** The latest error that concerned only one partition. */
  #partitionError: Error | undefined
  /** The total bytes of records without a key, by topic. */
  readonly #keylessBytes = new Map<string, number>()
  readonly #lingeringSends: (() => void)[] = []

  constructor(options: ManualProducerOptions) {
    this.#options = options
  }

  write(act: Write, transaction: TransactionClient | undefined): void {
    for (const value of [act.value, ...(act.more ?? [])])
      this.#write({ ...act, value }, transaction)
  }

  /** Refreshes a topic's partition count, as clients do after metadata.max.age.ms. */
  refresh(topic: string): void {
    this.#options.client.invalidateTopic(topic)
    this.#producers.clear()
  }

  #producerFor({ acks, idempotent }: Write): Producer {
    const key = `${acks} ${idempotent}`
    const producer =
      this.#producers.get(key) ??
      new Producer({
        client: this.#options.client,
        acks: acks === 'all' ? -1 : acks === '1' ? 1 : 0,
        isIdempotent: idempotent,
        onRetriableError: (error) => this.#markDelayed(error, acks),
      })
    this.#producers.set(key, producer)
    return producer
  }

  #write(act: Write, transaction: TransactionClient | undefined): void {
    const { tableStore, client } = this.#options
    const { topic, key, value } = act
    const id = String(++this.#writes)
    const timestamp = client.clock.now()
    const acks = transaction === undefined ? act.acks : 'all'
    const about = { client: this.#options.id, topic, key, value, acks, partition: -1, offset: -1 }
    tableStore.set('writes', id, { ...about, timestamp, error: null, state: 'sending' })
    const delivered = (error: Error | null, offset = -1, partition = -1): void => {
      if (error !== null) this.#updateWrite(id, { state: 'failed', error: reasonOf(error) })
      else this.#updateWrite(id, { partition, offset, state: 'acknowledged', error: null })
    }
    delivered.retrying = (error: Error, isQueued: boolean): void => {
      this.#partitionError = error
      const retries = (tableStore.get('writes', id)!.retries ?? 0) + 1
      this.#updateWrite(id, {
        error: reasonOf(error, true),
        isQueued,
        ...(!isQueued && { retries }),
      })
    }
    const record = this.#recordOf(act, timestamp)
    if (transaction !== undefined) transaction.send(topic, record, delivered)
    else this.#linger(() => this.#producerFor(act).send(topic, record, delivered))
  }

  #recordOf({ topic, key, value }: Write, timestamp: number): ProducerRecord {
    const { tableStore, batchBytes } = this.#options
    const bytes = value === null ? null : Buffer.from(value)
    const record = { key: key === null ? null : Buffer.from(key), value: bytes, timestamp }
    const count = [...tableStore.view.partitions.values()].filter(
      (one) => one.topic === topic,
    ).length
    if (key !== null || batchBytes === undefined || count === 0) return record
    const before = this.#keylessBytes.get(topic) ?? 0
    this.#keylessBytes.set(topic, before + (bytes?.length ?? 0))
    return { ...record, partition: Math.floor(before / batchBytes) % count }
  }

  #linger(send: () => void): void {
    if (this.#lingeringSends.push(send) > 1) return
    const { clock } = this.#options.client
    clock.at(clock.monotonic() + LINGER_MS, () => {
      for (const each of this.#lingeringSends.splice(0)) each()
    })
  }

  /** Marks the pending writes when their producer cannot get metadata or a producer ID. */
  #markDelayed(error: Error | null, acks: string): void {
    if (error === null || error === this.#partitionError) return
    for (const [id, write] of this.#options.tableStore.view.writes) {
      if (write.state === 'sending' && write.acks === acks && write.error === null)
        this.#updateWrite(id, { error: UNREACHED, isQueued: true })
    }
  }

  #updateWrite(id: string, now: Partial<WriteRow>): void {
    const { tableStore } = this.#options
    tableStore.set('writes', id, { ...tableStore.get('writes', id)!, ...now })
  }
}
