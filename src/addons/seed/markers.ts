// Records which topics are being seeded, so that the next start can resume after a crash.
//
// A marker is the metadata of an offset that a reserved group commits for partition 0. The broker
// therefore replicates it, and removes it with the topic. The group exists only until all
// topics are complete. This is a stored format: see test/release/README.md.
import { errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { KafkaError } from '../../client/errors.ts'
import {
  commitOffsetsAndMetadata,
  committedOffsetsAndMetadata,
  type GroupWithCoordinator,
  NO_EPOCH,
  fetchStableOffsets,
} from '../../client/admin/group-offsets.ts'
import { deleteGroup } from '../../client/admin/groups.ts'
import { merging } from '../../client/admin/topic-batches.ts'
import { Coordinator, COORDINATOR_ERRORS } from '../../client/connection/coordinator.ts'
import { withRetries } from './retry.ts'

export const MARKER_GROUP = '_samsa-seeding'

export interface Marker {
  /** Identifies the records and their partitioning. */
  readonly fingerprint: string
  /** The time from which relative timestamps count. */
  readonly startMs: number
  /** The time for which records were generated. Undefined if the topic has none. */
  readonly generatedMs?: number | undefined
}

interface Change {
  readonly topic: string
  readonly metadata: string
}

/** Concurrent calls for different topics share their requests. */
export class Markers {
  readonly #client: Client
  readonly #fetch: (topic: string) => Promise<string | undefined>
  readonly #commit: (change: Change) => Promise<void>
  #hasGroup = false

  constructor(client: Client) {
    this.#client = client
    const group = {
      groupId: MARKER_GROUP,
      coordinator: new Coordinator(client, 'group', MARKER_GROUP),
    }
    this.#fetch = merging(client, async (topics: readonly string[]) => {
      const wanted = new Map(topics.map((topic) => [topic, [0]]))
      const found = await fetchStableOffsets(client, group, wanted)
      return topics.map((topic) => found.get(topic)?.get(0)?.metadata)
    })
    this.#commit = merging(client, async (changes: readonly Change[]) => {
      try {
        await commit(client, group, changes)
        return changes.map(() => undefined)
      } catch (error) {
        const isOfOneTopic = error instanceof KafkaError && !COORDINATOR_ERRORS.has(error.errorCode)
        if (!isOfOneTopic || changes.length === 1) throw error
        // The other markers may have been set, and so their topics must be completed.
        return changes.map((change) => commit(client, group, [change]))
      }
    })
  }

  async get(topic: string): Promise<Marker | undefined> {
    const metadata = await this.#fetch(topic)
    this.#hasGroup ||= metadata !== undefined
    return parseMarker(metadata)
  }

  /** Sets the topic's marker, or clears it if `marker` is undefined. */
  async set(topic: string, marker: Marker | undefined): Promise<void> {
    const words = [marker?.fingerprint, marker?.startMs, marker?.generatedMs]
    const metadata = words.filter((word) => word !== undefined).join(' ')
    this.#hasGroup = true
    await withRetries(this.#client, topic, () => this.#commit({ topic, metadata }))
  }

  /** Deletes the group, unless a topic that another seed declares is still unfinished. */
  async removeGroup(): Promise<void> {
    if (!this.#hasGroup) return
    const committed = await committedOffsetsAndMetadata(this.#client, MARKER_GROUP)
    for (const partitions of committed.values()) {
      if (parseMarker(partitions.get(0)?.metadata) !== undefined) return
    }
    const { errorCode } = await deleteGroup(this.#client, MARKER_GROUP)
    if (errorCode === errors.NONE || errorCode === errors.GROUP_ID_NOT_FOUND) return
    throw new KafkaError(errorCode, `delete group ${MARKER_GROUP}`)
  }
}

function parseMarker(metadata: string | undefined): Marker | undefined {
  const [fingerprint, startMs, generated] = metadata?.split(' ') ?? []
  const generatedMs = generated === undefined ? undefined : Number(generated)
  return fingerprint ? { fingerprint, startMs: Number(startMs), generatedMs } : undefined
}

function commit(
  client: Client,
  group: GroupWithCoordinator,
  changes: readonly Change[],
): Promise<void> {
  const offsets = new Map(
    changes.map(({ topic, metadata }) => [
      topic,
      new Map([[0, { offset: 0, leaderEpoch: NO_EPOCH, metadata }]]),
    ]),
  )
  return commitOffsetsAndMetadata(client, group, offsets, { memberId: '', generationId: -1 })
}
