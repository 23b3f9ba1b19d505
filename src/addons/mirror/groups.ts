// Copies the committed offsets of consumer groups for the mirrored topics. Once local consumers
// have committed offsets in a group, the mirror no longer changes that group, except in the first
// round of a run with `overwrites`.
import { append } from '../../../base/maps.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { Client } from '../../client/client.ts'
import { KafkaError } from '../../client/errors.ts'
import {
  commitOffsetsAndMetadata,
  committedOffsets,
  deleteGroupOffsets,
  NO_EPOCH,
} from '../../client/admin/group-offsets.ts'
import { deleteGroup } from '../../client/admin/groups.ts'
import { firstFailure } from '../../client/admin/requests.ts'
import { Coordinator } from '../../client/connection/coordinator.ts'
import { byTopic, formatTopicPartition } from '../../client/topic-partition.ts'
import type { MirrorState } from './state.ts'
import type { Selection } from './selection.ts'
import type { CommittedOffset, Source } from './source.ts'
import type { MirroredTopics } from './topics.ts'

export interface GroupsOptions {
  readonly source: Source
  /** A client of the local broker. */
  readonly local: Client
  readonly memory: MirrorState
  readonly topics: Pick<MirroredTopics, 'logOf'>
  readonly selection: Selection
  /** Whether to overwrite offsets that local consumers committed before this run. */
  readonly overwrites: boolean
  /** Rejects if `clusterId` is not the ID of the source cluster. */
  readonly confirm: (clusterId: string) => Promise<void>
  readonly warnOnce: (line: string) => void
}

/**
 * The committed offsets of each selected source group, by group ID. The value is undefined if the
 * source returned an error for the group.
 */
export type GroupOffsetsSnapshot = ReadonlyMap<string, readonly CommittedOffset[] | undefined>

const NO_MEMBER = { memberId: '', generationId: -1 }
const ACTIVE_GROUP_ERRORS: readonly number[] = [errors.UNKNOWN_MEMBER_ID, errors.ILLEGAL_GENERATION]

export class MirroredGroups {
  /** The number of groups whose offsets matched the source after the last round. */
  count = 0
  readonly #options: GroupsOptions
  #overwrites: boolean

  constructor(options: GroupsOptions) {
    this.#options = options
    this.#overwrites = options.overwrites
  }

  /**
   * Reads the offsets of the selected groups. Rejects if a request to the source fails, including
   * while a coordinator is moving.
   */
  async read(): Promise<GroupOffsetsSnapshot> {
    const { source, selection, confirm, warnOnce } = this.#options
    const listedGroups = await source.groups()
    for (const pattern of selection.unmatched(listedGroups.map(({ groupId }) => groupId))) {
      warnOnce(`No group in the source cluster matches '${pattern}'`)
    }
    const byNode = new Map<number, string[]>()
    for (const { groupId, node, protocolType } of listedGroups) {
      if (!selection.has(groupId)) continue
      if (protocolType === 'share')
        warnOnce(`Skipping share group ${groupId}: share groups cannot be mirrored`)
      else append(byNode, node, groupId)
    }
    const reading = new Map<string, readonly CommittedOffset[] | undefined>()
    for (const [node, groupIds] of byNode) {
      for (const [groupId, { errorCode, offsets }] of await source.committed(node, groupIds)) {
        reading.set(groupId, errorCode === errors.NONE ? offsets : undefined)
        if (errorCode === errors.NONE) continue
        const failure = new KafkaError(errorCode, `offsets of group ${groupId}`)
        if (failure.isRetriable) throw failure
        warnOnce(`Skipping group ${groupId}: the source cluster returned ${errorName(errorCode)}`)
      }
    }
    // Verify the cluster ID. If a different cluster had responded, write() would delete the
    // mirrored groups that this cluster lacks.
    await confirm(await source.clusterId('any'))
    return reading
  }

  async write(reading: GroupOffsetsSnapshot): Promise<void> {
    const { memory, selection } = this.#options
    const due = new Map<string, CommittedOffset[]>()
    for (const [groupId, offsets] of reading) {
      const changes = offsets && (await this.#changesOf(groupId, offsets))
      if (changes !== undefined) due.set(groupId, changes)
    }
    // Save before committing. Otherwise a crash would leave offsets that look as if local consumers
    // had committed them.
    memory.save()
    let count = 0
    for (const [groupId, changes] of due) if (await this.#commit(groupId, changes)) count++
    this.count = count
    this.#overwrites = false
    for (const groupId of memory.groups.keys()) {
      if (selection.has(groupId) && !reading.has(groupId)) await this.#removeDeletedGroup(groupId)
    }
  }

  /** Returns the offsets that need to be committed, or undefined if the group is not mirrored. */
  async #changesOf(
    groupId: string,
    all: readonly CommittedOffset[],
  ): Promise<CommittedOffset[] | undefined> {
    const { memory, topics, warnOnce } = this.#options
    // Cap each offset at the local log end offset. A consumer with a higher offset would be reset
    // to the start or end of the log.
    const offsets = all.flatMap((commit) => {
      const log = topics.logOf(commit.topic, commit.partition)
      return log === undefined ? [] : [{ ...commit, offset: Math.min(commit.offset, log.end) }]
    })
    if (offsets.length === 0) return undefined
    if (this.#overwrites) await this.#discardOtherOffsets(groupId, offsets)
    const present = await this.#localOffsets(groupId)
    if (!this.#overwrites && !this.#wasWrittenByMirror(groupId, present)) {
      warnOnce(
        `Not copying the offsets of group ${groupId}, because local consumers have committed ` +
          'their own offsets for it',
      )
      return undefined
    }
    const changes = offsets.filter((one) => present.get(formatTopicPartition(one)) !== one.offset)
    const remembered = new Map(Array.from(present, ([name, offset]) => [name, [offset]]))
    for (const change of changes) {
      remembered.set(formatTopicPartition(change), [
        ...(remembered.get(formatTopicPartition(change)) ?? []),
        change.offset,
      ])
    }
    memory.groups.set(groupId, remembered)
    return changes
  }

  /** Deletes the group's local offsets in the mirrored partitions for which the source has none. */
  async #discardOtherOffsets(groupId: string, kept: readonly CommittedOffset[]): Promise<void> {
    const { local, topics: mirrored, warnOnce } = this.#options
    const keptNames = new Set(kept.map(formatTopicPartition))
    const others = [...(await committedOffsets(local, groupId))]
      .flatMap(([topic, offsets]) =>
        Array.from(offsets.keys(), (partition) => ({ topic, partition })),
      )
      .filter(({ topic, partition }) => mirrored.logOf(topic, partition) !== undefined)
      .filter((one) => !keptNames.has(formatTopicPartition(one)))
    if (others.length === 0) return
    const failed = firstFailure(await deleteGroupOffsets(local, groupId, others))
    if (failed === undefined) return
    warnOnce(
      `Cannot discard the local offsets of group ${groupId}: ${errorName(failed.errorCode)}. Stop ` +
        'its consumers, and repeat the command',
    )
  }

  /** Returns the group's local committed offsets, by partition name. */
  async #localOffsets(groupId: string): Promise<Map<string, number>> {
    const present = new Map<string, number>()
    for (const [topic, offsets] of await committedOffsets(this.#options.local, groupId)) {
      for (const [partition, offset] of offsets)
        present.set(formatTopicPartition({ topic, partition }), offset)
    }
    return present
  }

  #wasWrittenByMirror(groupId: string, present: ReadonlyMap<string, number>): boolean {
    const remembered = this.#options.memory.groups.get(groupId)
    return [...present].every(([name, offset]) => remembered?.get(name)?.includes(offset) === true)
  }

  async #commit(groupId: string, changes: readonly CommittedOffset[]): Promise<boolean> {
    if (changes.length === 0) return true
    const { local, memory, warnOnce } = this.#options
    // The source's leader epochs are meaningless on the local broker.
    const places = new Map(
      Array.from(byTopic(changes), ([topic, ofTopic]) => [
        topic,
        new Map(ofTopic.map((one) => [one.partition, { ...one, leaderEpoch: NO_EPOCH }])),
      ]),
    )
    const coordinator = new Coordinator(local, 'group', groupId)
    try {
      await commitOffsetsAndMetadata(local, { groupId, coordinator }, places, NO_MEMBER)
      // From now on, only a local consumer can have committed the previous offsets.
      const remembered = memory.groups.get(groupId)
      for (const one of changes) remembered?.set(formatTopicPartition(one), [one.offset])
      return true
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      const why = ACTIVE_GROUP_ERRORS.includes(error.errorCode)
        ? 'it has active members on the local broker'
        : error.message
      warnOnce(`Skipping group ${groupId}: ${why}`)
      return false
    }
  }

  /**
   * Stops tracking a group that the source has deleted, and deletes the local copy unless local
   * consumers have committed offsets in it. The broker rejects the deletion if the group has
   * members.
   */
  async #removeDeletedGroup(groupId: string): Promise<void> {
    const { local, memory } = this.#options
    if (this.#wasWrittenByMirror(groupId, await this.#localOffsets(groupId)))
      await deleteGroup(local, groupId)
    memory.groups.delete(groupId)
  }
}
