// Keeps a fixture from deleting the data of a broker that was not started for tests. The variable
// SAMSA_CONTROL_URL can be left over from other work.
import { usageFailure } from '../../../base/start-failure.ts'
import { RETAINED_TOPIC, SESSIONS_TOPIC } from '../../addons/mqtt/own-topics.ts'
import { isInternalTopic } from '../../broker/handlers/metadata/internal-topics.ts'
import type { Client } from '../../client/client.ts'
import { EARLIEST, LATEST, listOffsets } from '../../client/readers/consume.ts'
import { imageOf, type StartedCluster } from './started.ts'

/** Rejects if the data directory has more than the seed, unless a program has reset it before. */
export async function rejectOwnData(started: StartedCluster, client: Client): Promise<void> {
  const { dataDirectory } = started.broker
  const hasHadReset = !started.instruments.traffic.requests.isWhole
  if (dataDirectory === null || hasHadReset) return
  const found = await firstOwnData(started, client)
  if (found === undefined) return
  throw usageFailure(
    `The fixture will not reset the broker that SAMSA_CONTROL_URL names, because its data ` +
      `directory ${dataDirectory} has ${found}. Unset the variable, or start a broker for the ` +
      'tests with samsa start --memory. To delete the data, send POST /reset to the control port.',
  )
}

async function firstOwnData(started: StartedCluster, client: Client): Promise<string | undefined> {
  const { registry, seed } = started
  const subject = registry?.subjects().find((name) => seed?.subjects.includes(name) !== true)
  if (subject !== undefined) return `the subject ${subject}`
  const ofAddOns = [RETAINED_TOPIC, SESSIONS_TOPIC, (await registry?.save())?.topic]
  for (const [name, { partitions }] of imageOf(started).topicsByName) {
    if (isInternalTopic(name) || ofAddOns.includes(name)) continue
    const indexes = partitions.map(({ index }) => index)
    const start = sumOf(await listOffsets(client, name, indexes, EARLIEST))
    const end = sumOf(await listOffsets(client, name, indexes, LATEST))
    if (end > Math.max(start, seed?.recordCountOf(name) ?? 0)) return `records in topic ${name}`
  }
  return undefined
}

function sumOf(offsets: ReadonlyMap<number, number>): number {
  return [...offsets.values()].reduce((sum, offset) => sum + offset, 0)
}
