// Moves local consumer groups back before the mirror replaces the end of a log. They would
// otherwise skip the source's records at the offsets that they have already passed.
//
// Share groups and groups with active members are not moved, and only get a warning.
import type { Client } from '../../client/client.ts'
import { KafkaError } from '../../client/errors.ts'
import { commitOffsets, committedOffsets } from '../../client/admin/group-offsets.ts'
import { listGroups } from '../../client/admin/groups.ts'
import { formatTopicPartition } from '../../client/topic-partition.ts'
import type { MirrorState } from './state.ts'

interface RewindContext {
  readonly local: Client
  readonly memory: MirrorState
  readonly warnOnce: (line: string) => void
}

/** `replacedFrom` has the first offset that will be replaced, by partition. */
export async function rewindLocalGroups(
  { local, memory, warnOnce }: RewindContext,
  topic: string,
  replacedFrom: ReadonlyMap<number, number>,
): Promise<void> {
  for (const { groupId, protocolType } of await listGroups(local)) {
    if (protocolType === 'share') {
      warnOnce(`If share group ${groupId} has read topic ${topic}, it may skip replaced records`)
      continue
    }
    const copied = memory.groups.get(groupId)
    for (const [partition, offset] of (await committedOffsets(local, groupId)).get(topic) ?? []) {
      const name = formatTopicPartition({ topic, partition })
      const from = replacedFrom.get(partition) ?? Infinity
      if (offset <= from || copied?.get(name)?.includes(offset) === true) continue
      // The group must stay local, even if the mirror once copied the offset that it now gets.
      copied?.delete(name)
      memory.save()
      const cause = `The mirror replaces ${name} from offset ${from}. Group ${groupId}`
      try {
        await commitOffsets(local, groupId, new Map([[topic, new Map([[partition, from]])]]))
        warnOnce(`${cause} was moved back there from ${offset}, and may read some records twice`)
      } catch (error) {
        if (!(error instanceof KafkaError) || error.isRetriable) throw error
        warnOnce(`${cause} may skip records. Stop its consumers and reset it to that offset`)
      }
    }
  }
}
