// Writes the input of a workload and reads its output, outside the measured time.
import { Codecs } from '../../protocol/records/index.ts'
import { consume, LAST_STABLE, LATEST, listOffsets, Producer } from '../../src/client/index.ts'
import type { ConsumedRecord, ProducerRecord } from '../../src/client/index.ts'
import { until } from '../../test/support/until.ts'
import { type Environment, PARTITIONS } from './environment.ts'
import { sendRecords } from './workers/send-records.ts'

const MARKERS_TIMEOUT_MS = 30_000

/** Creates a topic with `count` records, and returns its name. */
export async function filledTopic(
  environment: Environment,
  count: number,
  recordAt: (index: number) => ProducerRecord,
): Promise<string> {
  const topic = await environment.newTopic()
  const producer = new Producer({ client: environment.client })
  try {
    await sendRecords(producer, topic, count, recordAt)
  } finally {
    producer.close()
  }
  return topic
}

/** Waits until the topic has no open transaction, and passes each committed record to `visit`. */
export async function readTopic(
  { client }: Environment,
  topic: string,
  visit: (record: ConsumedRecord) => void,
): Promise<void> {
  const partitions = Array.from({ length: PARTITIONS }, (_, partition) => partition)
  await until(`the transactions in ${topic} to end`, MARKERS_TIMEOUT_MS, async () => {
    const ends = await listOffsets(client, topic, partitions, LATEST)
    const stable = await listOffsets(client, topic, partitions, LAST_STABLE)
    return partitions.every((partition) => stable.get(partition) === ends.get(partition))
  })
  for await (const records of consume(client, topic, { codecs: new Codecs(), committed: true })) {
    for (const record of records) visit(record)
  }
}
