// Finds out from Kafka what earlier runs of the bridge have done.
//
// If Kafka loses its data, queued messages are written, and retained messages are imported again,
// which can repeat a message. If the MQTT broker loses its data, queued and retained messages are
// lost. Resetting the group's offsets publishes the retained records again.
import {
  committedOffsetsAndMetadata,
  type OffsetAndMetadata,
} from '../../../client/admin/group-offsets.ts'
import { type Client, LATEST } from '../../../client/index.ts'
import { topicOffsets } from '../../../client/admin/topic-offsets.ts'
import type { OutwardRoute } from '../outward-routes.ts'
import { patternOf, type Route } from '../routes.ts'

const LOOKUP_TIMEOUT_MS = 3000

/** Returns the routes whose Kafka topics have had a record, or all if Kafka does not respond. */
export function routesWithRecords(client: Client, routes: Route[]): Promise<Route[]> {
  return lookUp(client, routes, async () => {
    const into = (name: string): Route[] => routes.filter((one) => patternOf(one.topic).test(name))
    const { topics } = await client.metadata(null)
    const targets = topics.filter(({ name, isInternal }) => !isInternal && into(name!).length > 0)
    const ends = await topicOffsets(client, targets, LATEST)
    return targets.flatMap(({ name, partitions }) =>
      partitions.every((one) => ends.get(name!)?.get(one.partitionIndex) === 0) ? [] : into(name!),
    )
  })
}

/** Returns the group's offsets in the topics of the routes, or none if Kafka does not respond. */
export async function commitsOf(
  client: Client,
  groupId: string,
  routes: readonly OutwardRoute[],
): Promise<OffsetAndMetadata[]> {
  if (routes.length === 0) return []
  return lookUp(client, [], async () => {
    const all = await committedOffsetsAndMetadata(client, groupId)
    return routes.flatMap(({ kafkaTopic }) => [...(all.get(kafkaTopic)?.values() ?? [])])
  })
}

function lookUp<Found>(
  client: Client,
  fallback: Found,
  find: () => Promise<Found>,
): Promise<Found> {
  const late = client.sleep(LOOKUP_TIMEOUT_MS).then(() => fallback)
  return Promise.race([find(), late]).catch(() => fallback)
}
