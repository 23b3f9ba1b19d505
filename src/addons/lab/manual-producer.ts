// The producer for the records that the user types. It tracks each record in the `writes` table,
// and lingers briefly so that records written at the same time share a batch.
import type { Client } from '../../client/client.ts'
import { produce } from '../../client/produce.ts'
import { Producer, type ProducerRecord } from '../../client/producer.ts'
import type { Action } from './acts.ts'
import { reasonOf } from './write-errors.ts'
import type { TableStore, WriteRow } from './tables.ts'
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
  #producer: Producer
  #writes = 0
  /** The IDs of the writes that the idempotent producer has not delivered yet. */
  readonly #undelivered = new Set<string>()
  /** The total bytes of records without a key, by topic. */
  readonly #keylessBytes = new Map<string, number>()
  readonly #lingeringSends: (() => void)[] = []

  constructor(options: ManualProducerOptions) {
    this.#options = options
    this.#producer = this.#newProducer()
  }

  write(act: Write, transaction: TransactionClient | undefined): void {
    for (const value of [act.value, ...(act.more ?? [])])
      this.#write({ ...act, value }, transaction)
  }

  /** Refreshes a topic's partition count, as clients do after metadata.max.age.ms. */
  refresh(topic: string): void {
    this.#options.client.invalidateTopic(topic)
    this.#producer = this.#newProducer()
  }

  #newProducer(): Producer {
    return new Producer({
      client: this.#options.client,
      onRetriableError: (why) => this.#onRetriableError(why),
    })
  }

  #write(act: Write, transaction: TransactionClient | undefined): void {
    const { tableStore, client } = this.#options
    const { topic, key, value, idempotent } = act
    const id = String(++this.#writes)
    const timestamp = client.clock.now()
    const acks = transaction === undefined ? act.acks : 'all'
    const about = { client: this.#options.id, topic, key, value, acks, partition: -1, offset: -1 }
    const made = transaction === undefined && { timestamp }
    tableStore.set('writes', id, { ...about, ...made, error: null, state: 'sending' })
    const written = (where: Partial<WriteRow> = {}): void =>
      this.#updateWrite(id, { ...where, state: 'acknowledged', error: null })
    const failed = (error: unknown): void =>
      this.#updateWrite(id, { state: 'failed', error: reasonOf(error) })
    const record = this.#recordOf(act, timestamp)
    if (transaction !== undefined) {
      transaction
        .write(topic, record)
        .then(({ partition, baseOffset: offset }) => written({ partition, offset }), failed)
    } else if (idempotent && acks === 'all') {
      this.#undelivered.add(id)
      this.#linger(() =>
        this.#producer.send(topic, record, (error) => {
          this.#undelivered.delete(id)
          if (error === null) written(this.#locateWrite(tableStore.get('writes', id)!))
          else failed(error)
        }),
      )
    } else {
      const options = { acks: acks === 'all' ? (-1 as const) : acks === '1' ? 1 : 0 } as const
      produce(client, topic, [record], options).then(
        ([place]) => written({ partition: place!.partition, offset: place!.baseOffset }),
        failed,
      )
    }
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

  /** Finds a write's partition and offset by searching the logs. */
  #locateWrite({ topic, key, value, timestamp }: WriteRow): Partial<WriteRow> {
    const { records, partitions } = this.#options.tableStore.view
    for (const [place, record] of records) {
      if (record.timestamp !== timestamp || record.value !== value || record.key !== key) continue
      const [, name = '', offset] = place.split('/')
      const found = partitions.get(name)
      if (found?.topic === topic) return { partition: found.index, offset: Number(offset) }
    }
    return {}
  }

  /**
   * Records a retriable error on the idempotent producer's pending writes, or clears the error if
   * `why` is null.
   */
  #onRetriableError(why: Error | null): void {
    for (const id of this.#undelivered)
      this.#updateWrite(id, { error: why === null ? null : reasonOf(why) })
  }

  #updateWrite(id: string, now: Partial<WriteRow>): void {
    const { tableStore } = this.#options
    tableStore.set('writes', id, { ...tableStore.get('writes', id)!, ...now })
  }
}
