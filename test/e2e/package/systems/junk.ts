// Fills every topic of an example with records that no service expects.
import type { Kafka } from 'kafkajs'
import { seededRandom } from '../../../../examples/lib/random.ts'
import { anyKey, junkValues, sendAnywhere } from '../../../../examples/lib/stray-records.ts'

/** samsa/streams stops on purpose if the changelog of a session store has a key without a time. */
const SPARED = /^__|-sessions-changelog$/
const HEADER = 'sent-as-junk'

/** `record` is a line of `samsa consume --json`. */
export function isJunk(record: { headers?: unknown }): boolean {
  return JSON.stringify(record.headers ?? []).includes(HEADER)
}

/** Includes the repartition topics and the other changelogs. Returns the number of topics. */
export async function sendJunkEverywhere(kafka: Kafka): Promise<number> {
  const random = seededRandom(1)
  const admin = kafka.admin()
  await admin.connect()
  const topics = (await admin.listTopics()).filter((topic) => !SPARED.test(topic)).toSorted()
  await admin.disconnect()
  for (const topic of topics) {
    for (const value of [...junkValues(random), null]) {
      const message = { key: anyKey(random, 'junk'), value, headers: { [HEADER]: 'yes' } }
      await sendAnywhere(kafka, random, topic, [message]).catch((error: { type?: string }) => {
        // A compacted topic needs a key.
        if (message.key !== null || error.type !== 'INVALID_RECORD') throw error
      })
    }
  }
  return topics.length
}
