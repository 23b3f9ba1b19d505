// The tasks of a group (task-group.ts) commit in the transaction of the first one. Fencing a task's
// own producer therefore does not end every transaction that has its offsets and changes.
import { errors } from '../../../../protocol/errors.ts'
import {
  type Client,
  type Consumer,
  KafkaError,
  LATEST,
  listOffsets,
} from '../../../client/index.ts'
import type { Names, PlannedTask } from './plan.ts'
import { endOf } from './restore.ts'

/**
 * Rejects with a retriable error while a transaction has offsets or changelog records of the task.
 * Afterwards the state can be restored, because a former owner can no longer commit (KIP-447).
 */
export async function requireNoOpenTransaction(
  { client, consumer, names }: { client: Client; consumer: Consumer; names: Names },
  { part, partition, topics }: PlannedTask,
): Promise<void> {
  await consumer.committed(topics.map((topic) => ({ topic, partition })))
  for (const { name } of part.stores) {
    const topic = names.changelog(name)
    const highWatermark =
      (await listOffsets(client, topic, [partition], LATEST)).get(partition) ?? 0
    if ((await endOf(client, { topic, partition })) >= highWatermark) continue
    const what = `Cannot restore from ${topic}-${partition} until its open transaction has ended`
    throw new KafkaError(errors.CONCURRENT_TRANSACTIONS, what)
  }
}
