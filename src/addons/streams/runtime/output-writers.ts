// Writes the output of a task and commits its input offsets. With at-least-once processing, the
// records are written before the offsets, so a crash in between repeats records. With exactly-once
// processing, both are in one transaction. The transactional ID is derived from the task ID, so the
// task's next owner ends any transaction left open.
import {
  type Consumer,
  isRetriableError,
  type Producer,
  type ProducerOptions,
  type RecordBuffer,
  type TopicPartitionOffset,
  TransactionalProducer,
} from '../../../client/index.ts'

interface Delivery {
  readonly results: readonly RecordBuffer[]
  /** The changelog records, with each store before the stores that are upstream of it. */
  readonly changes: readonly RecordBuffer[]
  readonly offsets: readonly TopicPartitionOffset[]
  /**
   * Called once when all records are written and, if transactional, committed. For each
   * changelog topic, `ends` has the offset after the last record, or NaN if unknown.
   * After a failure before this call, the task's state is ahead of its output.
   */
  readonly wrote: (ends: ReadonlyMap<string, number>) => void
}

export interface OutputWriter {
  /** Returns an empty buffer for the records of a later delivery. */
  createBuffer(topic: string): RecordBuffer
  deliver(delivery: Delivery): Promise<void>
  /** Closes the writer. With exactly-once delivery, a delivery in progress rejects. */
  close(): Promise<void>
}

export type OpenOutputWriter = (task: string) => Promise<OutputWriter>

/** Implements at-least-once delivery. All tasks share one producer. */
export function atLeastOnce(producer: Producer, consumer: Consumer): OpenOutputWriter {
  const writer: OutputWriter = {
    createBuffer: (topic) => producer.createBuffer(topic),
    async deliver({ results, changes, offsets, wrote }) {
      // Write from downstream to upstream, so that a store does not forget a buffered record or an
      // expired window before everything that was derived from it is written.
      await sendAll(producer, results)
      const ends = new Map<string, number>()
      for (const buffer of changes) {
        for (const [topic, end] of await sendAll(producer, [buffer])) ends.set(topic, end)
      }
      wrote(ends)
      await consumer.commit(offsets)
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
  return async (task) => {
    const transactionalId = `${group}-${task}`
    const producer = await TransactionalProducer.open({ ...options, transactionalId })
    return {
      createBuffer: (topic) => producer.createBuffer(topic),
      async deliver({ results, changes, offsets, wrote }) {
        try {
          const ends = await sendAll(producer, results.concat(changes))
          if (offsets.length > 0) await producer.sendOffsets(group, offsets, consumer.committer())
          await producer.commit()
          // The commit marker also takes an offset.
          wrote(new Map(Array.from(ends, ([topic, end]) => [topic, end + 1])))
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

/**
 * Sends the buffers and settles when all records have a response. Resolves with the offset after
 * the last acknowledged record of each topic, or NaN if that is unknown. Rejects with the first
 * error.
 */
function sendAll(
  producer: Producer | TransactionalProducer,
  buffers: readonly RecordBuffer[],
): Promise<Map<string, number>> {
  return new Promise((resolve, reject) => {
    const ends = new Map<string, number>()
    let left = buffers.length
    let failure: Error | null = null
    if (left === 0) resolve(ends)
    for (const buffer of buffers) {
      producer.sendAll(buffer, (error, offset = -1) => {
        ends.set(buffer.topic, offset < 0 ? NaN : offset + 1)
        failure ??= error
        if (--left > 0) return
        if (failure === null) resolve(ends)
        else reject(failure)
      })
    }
  })
}
