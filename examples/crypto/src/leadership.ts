// Lets one of several collectors work while the others stand by. They join a consumer group on a
// topic with one partition, and Kafka assigns that partition to one of them.
//
// A collector that was paused may not know yet that it has lost the partition. All collectors
// therefore use the same transactional ID: when a producer starts with that ID, the broker aborts
// the open transaction of the previous one, and rejects its writes. That is called fencing.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Kafka, TopicMessages } from 'kafkajs'
import { connectProducer, logWarning } from '../../lib/service.ts'
import { TOPICS } from './topics.ts'

/** A collector that hangs is replaced after this timeout, the shortest that Kafka allows. */
const SESSION = { sessionTimeout: 6000, heartbeatInterval: 1000, maxWaitTimeInMs: 200 }
const POLL_MS = 100
const REJOIN_MS = 1000
/** INVALID_PRODUCER_EPOCH and PRODUCER_FENCED */
const FENCED = [47, 90]

/** One period in which a collector owns the partition. */
export interface Term {
  isOver: () => boolean
  /** Writes the records in one transaction. An error ends the term. */
  write: (records: TopicMessages[]) => Promise<void>
}

/** Calls `work` whenever this collector gets the partition, until `signal` is aborted. */
export async function workInTurns(
  kafka: Kafka,
  work: (term: Term) => Promise<void>,
  { signal, onJoin }: { signal: AbortSignal; onJoin?: (isOwner: boolean) => void },
): Promise<void> {
  while (!signal.aborted) {
    const member = { isOwner: false, failure: undefined as Error | undefined }
    const retry = { restartOnFailure: async () => false }
    const consumer = kafka.consumer({ groupId: 'collectors', ...SESSION, retry })
    consumer.on(consumer.events.GROUP_JOIN, ({ payload: { memberAssignment } }) => {
      member.isOwner = memberAssignment[TOPICS.listings]?.includes(0) ?? false
      onJoin?.(member.isOwner)
    })
    consumer.on(consumer.events.CRASH, ({ payload }) => (member.failure = payload.error))
    const isOver = () => !member.isOwner || member.failure !== undefined || signal.aborted
    try {
      await consumer.connect()
      await consumer.subscribe({ topic: TOPICS.listings })
      await consumer.run({ eachMessage: async () => undefined })
      for (; !signal.aborted; await sleep(POLL_MS)) {
        if (member.failure) throw member.failure
        if (member.isOwner) await runTerm(kafka, work, isOver)
      }
    } catch (error) {
      // A new producer would fence the rightful owner. Only joining again tells who that is.
      const { code, message } = error as Error & { code?: number }
      if (FENCED.includes(code ?? 0)) console.log('Fenced by another collector')
      else logWarning(`Joining the group again after an error: ${message}`)
    }
    await consumer.disconnect().catch(() => undefined)
    if (!signal.aborted) await sleep(REJOIN_MS)
  }
}

async function runTerm(kafka: Kafka, work: (term: Term) => Promise<void>, isOver: () => boolean) {
  const config = { transactionalId: 'collector', maxInFlightRequests: 1 }
  // kafkajs would otherwise retry for ever, and never notice that the term is over.
  const producer = await connectProducer(kafka, { ...config, retry: { retries: 10 } })
  async function write(records: TopicMessages[]): Promise<void> {
    const topicMessages = records.filter(({ messages }) => messages.length > 0)
    if (topicMessages.length === 0 || isOver()) return
    const transaction = await producer.transaction()
    await transaction.sendBatch({ topicMessages })
    await transaction.commit()
  }
  try {
    await work({ isOver, write })
  } finally {
    await producer.disconnect()
  }
}
