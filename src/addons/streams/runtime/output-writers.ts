// Writes the output of tasks and commits their input offsets. With at-least-once processing, the
// records are written before the offsets, so a crash in between repeats records. With exactly-once
// processing, both are in one transaction. The transactional ID is derived from the task ID, so the
// task's next owner ends any transaction left open.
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
  /** Returns an empty buffer for the records of a later delivery. */
  createBuffer(topic: string): RecordBuffer
  deliver(delivery: Delivery): Promise<void>
  /** Closes the writer. With exactly-once delivery, a delivery in progress rejects. */
  close(): Promise<void>
}

export type OpenOutputWriter = (task: string) => Promise<OutputWriter>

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
export function atLeastOnce(producer: Producer, consumer: Consumer): OpenOutputWriter {
  const limit = new MetadataLimit()
  const writer: OutputWriter = {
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
  return () => Promise.resolve(writer)
}

/** Implements exactly-once delivery. Each task has its own transactional producer. */
export function exactlyOnce(
  options: ProducerOptions,
  consumer: Consumer,
  group: string,
): OpenOutputWriter {
  const limit = new MetadataLimit()
  return async (task) => {
    const transactionalId = `${group}-${task}`
    const producer = await TransactionalProducer.open({ ...options, transactionalId })
    const sendOffsets = (sent: Offsets) => producer.sendOffsets(group, sent, consumer.committer())
    return {
      createBuffer: (topic) => producer.createBuffer(topic),
      async deliver({ results, changes, deadLetters, offsets, wrote }) {
        try {
          await sendAll(producer, results.concat(changes.flat()))
          await sendAll(producer, await deadLetters())
          if (offsets.length > 0) await limit.commit(offsets, sendOffsets)
          await producer.commit()
          wrote(1)
        } catch (error) {
          // Abort, because read_committed consumers are blocked until the transaction ends. If the
          // cluster is unreachable or rejects the abort, the task's next producer ends it.
          if (!isRetriableError(error)) await producer.abort().catch(() => undefined)
          throw error
        }
      },
      close: () => producer.close(),
    }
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
