// Where the output of a task goes, together with the offsets of what it was made from. At least
// once: records first, then offsets, so that a crash in between repeats records. Exactly once: both
// in one transaction. Its id is that of the task, so that whoever has the task next ends what was
// left open.
import {
  type Consumer,
  type Delivered,
  isPassing,
  type Producer,
  type ProducerOptions,
  type TopicPartitionOffset,
  TransactionalProducer,
} from '../../../client/index.ts'
import type { OutgoingRecord } from '../task.ts'

export interface Delivery {
  readonly results: readonly OutgoingRecord[]
  /** Records of changelogs. */
  readonly changes: readonly OutgoingRecord[]
  readonly offsets: readonly TopicPartitionOffset[]
  /** Told once, when all records count: by topic, the offset behind the last record that named its
   * partition (NaN: not known). A failure before that leaves the task ahead of its output. */
  readonly wrote: (ends: ReadonlyMap<string, number>) => void
}

export interface Outlet {
  deliver(delivery: Delivery): Promise<void>
  /** A delivery under way rejects. */
  close(): Promise<void>
}

export type OpenOutlet = (task: string) => Promise<Outlet>

/** The producer is that of all tasks. */
export function atLeastOnce(producer: Producer, consumer: Consumer): OpenOutlet {
  const outlet: Outlet = {
    async deliver({ results, changes, offsets, wrote }) {
      // A store must not forget a record that it held back before its result is written.
      await sendAll(producer, results)
      wrote(await sendAll(producer, changes))
      await consumer.commit(offsets)
    },
    close: () => Promise.resolve(),
  }
  return () => Promise.resolve(outlet)
}

/** A producer for each task. */
export function exactlyOnce(
  options: ProducerOptions,
  consumer: Consumer,
  group: string,
): OpenOutlet {
  return async (task) => {
    const transactionalId = `${group}-${task}`
    const producer = await TransactionalProducer.open({ ...options, transactionalId })
    return {
      async deliver({ results, changes, offsets, wrote }) {
        try {
          const ends = await sendAll(producer, results.concat(changes))
          if (offsets.length > 0) await producer.sendOffsets(group, offsets, consumer.committer())
          await producer.commit()
          // The marker takes an offset, too.
          wrote(new Map(Array.from(ends, ([topic, end]) => [topic, end + 1])))
        } catch (error) {
          // Readers of committed records wait for the end of the transaction. Where the cluster is
          // away or refuses the abort, the task's next producer ends it.
          if (!isPassing(error)) await producer.abort().catch(() => undefined)
          throw error
        }
      },
      close: () => producer.close(),
    }
  }
}

/** Settles when all records are answered. */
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
