// Writes the output of a task and commits its input offsets. With at-least-once processing, the
// records are written before the offsets, so a crash in between repeats records. With exactly-once
// processing, both are in one transaction. The transactional ID is derived from the task ID, so the
// task's next owner ends any transaction left open.
import {
  type Consumer,
  type Delivered,
  isRetriableError,
  type Producer,
  type ProducerOptions,
  type TopicPartitionOffset,
  TransactionalProducer,
} from '../../../client/index.ts'
import type { OutgoingRecord } from '../task.ts'

interface Delivery {
  readonly results: readonly OutgoingRecord[]
  /** The changelog records. */
  readonly changes: readonly OutgoingRecord[]
  readonly offsets: readonly TopicPartitionOffset[]
  /**
   * Called once when all records are written and, if transactional, committed. For each topic,
   * `ends` has the offset after the last record with an explicit partition, or NaN if unknown.
   * After a failure before this call, the task's state is ahead of its output.
   */
  readonly wrote: (ends: ReadonlyMap<string, number>) => void
}

export interface OutputWriter {
  deliver(delivery: Delivery): Promise<void>
  /** Closes the writer. A delivery in progress rejects. */
  close(): Promise<void>
}

export type OpenOutputWriter = (task: string) => Promise<OutputWriter>

/** Implements at-least-once delivery. All tasks share one producer. */
export function atLeastOnce(producer: Producer, consumer: Consumer): OpenOutputWriter {
  const writer: OutputWriter = {
    async deliver({ results, changes, offsets, wrote }) {
      // Write the results before the changelogs, so that a store does not forget a buffered record
      // before its result is written.
      await sendAll(producer, results)
      wrote(await sendAll(producer, changes))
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

/** Sends the records and settles when all of them have a response. */
function sendAll(
  producer: Producer | TransactionalProducer,
  records: readonly OutgoingRecord[],
): Promise<Map<string, number>> {
  return new Promise((resolve, reject) => {
    const ends = new Map<string, number>()
    let left = records.length
    let failure: Error | null = null
    const delivered: Delivered = (error) => {
      failure ??= error
      if (--left > 0) return
      if (failure === null) resolve(ends)
      else reject(failure)
    }
    if (left === 0) resolve(ends)
    for (const record of records) {
      const noted: Delivered = (error, offset = -1) => {
        ends.set(record.topic, offset < 0 ? NaN : offset + 1)
        delivered(error)
      }
      producer.send(record.topic, record, record.partition === null ? delivered : noted)
    }
  })
}
