// Where the output of a task goes, together with the offsets of what it was made from. At least
// once: records first, then offsets, so that a crash in between repeats records. Exactly once: both
// in one transaction. Its id is that of the task, so that whoever has the task next ends what was
// left open.
import type { Consumer, Producer } from 'kafkajs'
import type { OutgoingRecord } from '../task.ts'
import { commitAll, sendTo } from './connection.ts'
import type { Placement } from './placement.ts'
import type { TopicPartitionOffset } from './worker.ts'

export interface Delivery {
  /** To be sent one after the other. */
  readonly requests: readonly (readonly OutgoingRecord[])[]
  readonly offsets: readonly TopicPartitionOffset[]
  /** Told once, when all records count: where the partitions end that were written to. A delivery
   * that fails before leaves the task ahead of its output. */
  readonly wrote: (ends: readonly TopicPartitionOffset[]) => void
}

export interface Outlet {
  deliver(delivery: Delivery): Promise<void>
  close(): Promise<void>
}

export type OpenOutlet = (task: string) => Promise<Outlet>

/** Tries again while it is the cluster that fails. */
type Persist = <T>(work: () => Promise<T>) => Promise<T>

interface Way {
  readonly producer: Pick<Producer, 'send'>
  readonly placement: Placement
  readonly persist: Persist
}

/** One producer for all tasks. */
export function atLeastOnce(way: Way, consumer: () => Consumer): OpenOutlet {
  const outlet: Outlet = {
    async deliver({ requests, offsets, wrote }) {
      wrote(await sendAll(way, requests))
      if (offsets.length > 0) await commitAll(consumer(), offsets)
    },
    close: () => Promise.resolve(),
  }
  return () => Promise.resolve(outlet)
}

/** A producer for each task. */
export function exactlyOnce(
  producerWith: (transactionalId: string) => Producer,
  placement: Placement,
  group: string,
): OpenOutlet {
  return async (task) => {
    const producer = producerWith(`${group}-${task}`)
    try {
      await producer.connect()
      // The first transaction fences the task's last owner, and waits until its own has ended.
      await (await producer.transaction()).abort()
    } catch (error) {
      await producer.disconnect()
      throw error
    }
    return {
      deliver: (delivery) => deliverInTransaction({ producer, placement }, group, delivery),
      close: () => producer.disconnect(),
    }
  }
}

async function deliverInTransaction(
  { producer, placement }: { readonly producer: Producer; readonly placement: Placement },
  consumerGroupId: string,
  { requests, offsets, wrote }: Delivery,
): Promise<void> {
  const transaction = await producer.transaction()
  try {
    // A failure ends the transaction, and the task begins again from its last one.
    const persist: Persist = (work) => work()
    const ends = await sendAll({ producer: transaction, placement, persist }, requests)
    if (offsets.length > 0) {
      const topics = offsets.map(({ topic, partition, offset }) => {
        return { topic, partitions: [{ partition, offset: String(offset) }] }
      })
      await transaction.sendOffsets({ consumerGroupId, topics })
    }
    await transaction.commit()
    // The marker takes an offset, too.
    wrote(ends.map((end) => ({ ...end, offset: end.offset + 1 })))
  } catch (error) {
    // Where that fails as well, the task's next producer ends it.
    await transaction.abort().catch(() => undefined)
    throw error
  }
}

/** The partitions of a request go side by side. All have answered before a failure is thrown: a
 * write that is still on its way would land behind the end of its transaction. */
async function sendAll(
  { producer, placement, persist }: Way,
  requests: Delivery['requests'],
): Promise<TopicPartitionOffset[]> {
  const ends: TopicPartitionOffset[] = []
  for (const request of requests) {
    const places = await persist(() => placement.byPartition(request))
    const sent = places.map((place) => persist(() => sendTo(producer, place)))
    await Promise.allSettled(sent)
    ends.push(...(await Promise.all(sent)))
  }
  return ends
}
