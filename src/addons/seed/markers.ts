// Records which topics are being seeded, so that the next start can resume after a crash.
//
// A marker is the metadata of an offset that a reserved group commits for partition 0. The broker
// therefore replicates it, and removes it with the topic. The group exists only until all
// topics are complete. This is a stored format: see test/release/README.md.
import { errors } from '../../../protocol/errors.ts'
import { Coordinator, deleteGroup } from '../../client/admin.ts'
import type { Client } from '../../client/client.ts'
import { KafkaError } from '../../client/errors.ts'
import {
  commitOffsetsAndMetadata,
  committedOffsets,
  NO_EPOCH,
  fetchStableOffsets,
} from '../../client/group-offsets.ts'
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

export class Markers {
  readonly #client: Client
  readonly #group: { readonly groupId: string; readonly coordinator: Coordinator }
  #hasGroup = false

  constructor(client: Client) {
    this.#client = client
    this.#group = {
      groupId: MARKER_GROUP,
      coordinator: new Coordinator(client, 'group', MARKER_GROUP),
    }
  }

  async get(topic: string): Promise<Marker | undefined> {
    const found = await fetchStableOffsets(this.#client, this.#group, new Map([[topic, [0]]]))
    const metadata = found.get(topic)?.get(0)?.metadata
    this.#hasGroup ||= metadata !== undefined
    const [fingerprint, startMs, generated] = metadata?.split(' ') ?? []
    const generatedMs = generated === undefined ? undefined : Number(generated)
    return fingerprint ? { fingerprint, startMs: Number(startMs), generatedMs } : undefined
  }

  /** Sets the topic's marker, or clears it if `marker` is undefined. */
  async set(topic: string, marker: Marker | undefined): Promise<void> {
    const words = [marker?.fingerprint, marker?.startMs, marker?.generatedMs]
    const metadata = words.filter((word) => word !== undefined).join(' ')
    const offsets = new Map([
      [topic, new Map([[0, { offset: 0, leaderEpoch: NO_EPOCH, metadata }]])],
    ])
    this.#hasGroup = true
    await withRetries(this.#client, topic, () =>
      commitOffsetsAndMetadata(this.#client, this.#group, offsets, {
        memberId: '',
        generationId: -1,
      }),
    )
  }

  /** Deletes the group, unless a topic that another seed declares is still unfinished. */
  async removeGroup(): Promise<void> {
    if (!this.#hasGroup) return
    for (const topic of (await committedOffsets(this.#client, MARKER_GROUP)).keys()) {
      if ((await this.get(topic)) !== undefined) return
    }
    const { errorCode } = await deleteGroup(this.#client, MARKER_GROUP)
    if (errorCode === errors.NONE || errorCode === errors.GROUP_ID_NOT_FOUND) return
    throw new KafkaError(errorCode, `delete group ${MARKER_GROUP}`)
  }
}
