// Finds out from Kafka what earlier runs of the bridge have done. The bridge has no other state.
//
// The effects of a change between two runs:
// - A new inbound filter, or the removal of a wider one, imports retained messages, also those of
//   unchanged routes and of the bridge's own `retain` routes.
// - A route that is added, reordered or edited within a subscribed filter silently skips retained
//   messages, unless no Kafka topic of the widest filter has ever had a record.
// - The records of a removed inbound route stay in Kafka.
// - A new outbound route retains only the records that it publishes. The records of a removed one
//   wait for it to return, and its retained messages stay.
// - If Kafka loses its data, queued messages are written, and retained messages are imported again,
//   which can repeat a message.
// - If the MQTT broker loses its data, queued and retained messages are lost. Resetting the group's
//   offsets publishes the retained records again.
import { committedOffsetsAndMetadata } from '../../../client/group-offsets.ts'
import { type Client, LATEST } from '../../../client/index.ts'
import { topicOffsets } from '../../../client/topic-offsets.ts'
import type { KafkaSideOptions } from '../kafka-side.ts'
import { outboundRoutes, patternOf, type Route } from '../routes.ts'
import { isBridgeCommit } from './read-progress.ts'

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

/** Returns true if a bridge has committed in the group. Warns of records without a route. */
export function checkGroup(
  client: Client,
  groupId: string,
  { routes, log }: KafkaSideOptions,
): Promise<boolean> {
  return lookUp(client, false, async () => {
    const all = await committedOffsetsAndMetadata(client, groupId)
    const published = [...all].filter(([, offsets]) => [...offsets.values()].some(isBridgeCommit))
    for (const [topic, offsets] of published) {
      if (outboundRoutes(routes).some(({ kafkaTopic }) => kafkaTopic === topic)) continue
      const ends = await topicOffsets(client, (await client.metadata([topic])).topics, LATEST)
      if ([...(ends.get(topic) ?? [])].some(([at, end]) => end > (offsets.get(at)?.offset ?? 0)))
        log(
          'warn',
          `No route publishes the remaining records of Kafka topic ${topic}. Add its route again, or ` +
            `delete its offsets in group ${groupId} with kafka-consumer-groups.sh`,
        )
    }
    return published.length > 0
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
