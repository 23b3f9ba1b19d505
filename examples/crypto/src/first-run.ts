// Creates the first users and pays the welcome deposit, once in the life of the data.
import type { Kafka } from 'kafkajs'
import { connectProducer } from '../../lib/service.ts'
import { TOPICS } from './topics.ts'
import { BANK, type Transfer } from './transfer.ts'
import { saveUsers, type User } from './users.ts'

export const WELCOME: Transfer = { id: 'welcome', from: BANK, to: 'ann', amount: 100 }

/**
 * Does nothing if there has ever been a user, so later changes to the users are kept. The wallet
 * service alone would not prevent a second deposit, because it forgets an ID after a week.
 *
 * Call this before the wallet service starts. If a crash repeats the deposit, the service then
 * reads both records together, and drops the second.
 */
export async function prepareFirstRun(
  kafka: Kafka,
  users: readonly User[],
  deposits: readonly Transfer[],
): Promise<void> {
  if (await hasHadUsers(kafka)) return
  const producer = await connectProducer(kafka)
  for (const deposit of deposits) {
    const messages = [{ key: 'BTC', value: JSON.stringify(deposit) }]
    await producer.send({ topic: TOPICS.transfers, messages })
  }
  await saveUsers(producer, users)
  await producer.disconnect()
}

/** The end offset of a partition never decreases, even when compaction removes its records. */
async function hasHadUsers(kafka: Kafka): Promise<boolean> {
  const admin = kafka.admin()
  await admin.connect()
  const partitions = await admin.fetchTopicOffsets(TOPICS.users)
  await admin.disconnect()
  return partitions.some(({ high }) => Number(high) > 0)
}
