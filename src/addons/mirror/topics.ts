// Keeps the local topics in sync with the source by creating, expanding, configuring, replacing and
// deleting them, and owns their `PartitionCopy` objects. Topics to which local producers have
// written are left unchanged, unless `overwrites` is set.
import { type Uuid, ZERO_UUID } from '../../../base/uuid.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { LocalTopic, MirroredLog, MirrorTarget } from '../../broker/embedded/mirror-target.ts'
import type { AdminResult } from '../../client/admin/requests.ts'
import type { Client, ClusterMetadata, TopicMetadata } from '../../client/client.ts'
import { finishAll, topicBatches } from '../../client/admin/topic-batches.ts'
import { TopicRequests } from '../../client/admin/topic-requests.ts'
import { deleteTopics, increasePartitions } from '../../client/admin/topics.ts'
import { TopicTracker } from '../../client/connection/topic-tracker.ts'
import type { MirrorState, TopicState } from './state.ts'
import { type CopiedTopic, type CopyContext, PartitionCopy } from './partition-copy.ts'
import { rewindLocalGroups } from './rewind.ts'
import { isMirrored, MissingSchemas, SCHEMAS_TOPIC } from './schemas.ts'
import type { Selection } from './selection.ts'
import {
  type CopiedSettings,
  copiedSettings,
  deleteRetentionOf,
  UNKNOWN_SCHEMAS_SETTINGS,
  UNKNOWN_SETTINGS,
} from './settings.ts'
import type { Source } from './source.ts'
import { mayHaveLostTombstones } from './tombstones.ts'

export interface TopicsOptions extends CopyContext {
  readonly source: Source
  readonly target: MirrorTarget
  /** A client of the local broker. */
  readonly local: Client
  readonly memory: MirrorState
  readonly selection: Selection
  readonly maxAgeMs: number
  readonly warnOnce: (line: string) => void
}

interface MirroredTopic extends CopiedTopic {
  readonly remembered: TopicState
  readonly copies: PartitionCopy[]
  settings: CopiedSettings
}

type NamedTopic = TopicMetadata & { readonly name: string }

/** Thrown when a local topic cannot be created, changed or used for the mirror. */
class LocalTopicError extends Error {}

export class MirroredTopics {
  /** Selected topics that are not copied, with the reason. */
  readonly leftOut = new Map<string, string>()
  /** Selected topics whose metadata or configuration the source has not returned yet. */
  readonly awaited = new Set<string>()
  readonly #options: TopicsOptions
  readonly #mirroredTopics = new Map<string, MirroredTopic>()
  readonly #tracker: TopicTracker
  /** Sends requests to the local broker. */
  readonly #requests: TopicRequests
  readonly #schemas = new MissingSchemas()

  constructor(options: TopicsOptions) {
    this.#tracker = new TopicTracker(options.clock)
    this.#requests = new TopicRequests(options.local)
    this.#options = options
  }

  get count(): number {
    return this.#mirroredTopics.size
  }

  copies(): PartitionCopy[] {
    return [...this.#mirroredTopics.values()].flatMap(({ copies }) => copies)
  }

  /** Returns the local log of a partition, or undefined if the partition is not mirrored. */
  logOf(topic: string, partition: number): MirroredLog | undefined {
    return this.#mirroredTopics.get(topic)?.log(partition)
  }

  /** Updates the leaders of the mirrored partitions without changing any topic. */
  findLeaders({ topics }: ClusterMetadata): void {
    for (const { name, partitions } of topics) {
      const copies = this.#mirroredTopics.get(name ?? '')?.copies ?? []
      for (const { partitionIndex, leaderId, leaderEpoch } of partitions) {
        copies[partitionIndex]?.setLeader(leaderId, leaderEpoch)
      }
    }
  }

  /**
   * Syncs the local topics with `metadata`, which must cover all source topics. Rejects with
   * LogFailure or with the error of a request to the source.
   */
  async follow(metadata: ClusterMetadata): Promise<void> {
    const { source, selection, memory, target, warnOnce } = this.#options
    const listedTopics = metadata.topics.filter(
      (one): one is NamedTopic => one.name !== null && !one.isInternal,
    )
    const listedNames = listedTopics.map(({ name }) => name)
    const denied = await this.#findDenied(selection.unmatched(listedNames))
    const selected = listedTopics.filter(({ name }) => isMirrored(selection, name))
    const schemas = selected.find(({ name }) => name === SCHEMAS_TOPIC)
    const unreadable = await this.#whyUnreadable(schemas)
    const described = await source.settings(selected.map(({ name }) => name))
    const missing = await this.#forgetDeleted(new Set(selected.map(({ name }) => name)))
    this.awaited.clear()
    this.leftOut.clear()
    for (const name of missing) this.awaited.add(name)
    for (const name of denied)
      this.leftOut.set(name, 'the source cluster returned TOPIC_AUTHORIZATION_FAILED')
    const followOne = async (topic: NamedTopic): Promise<void> => {
      const { name } = topic
      this.#tracker.forget(name)
      if (topic === schemas && unreadable !== undefined && !selection.has(name)) return
      const settings = described.get(name)
      const isDenied = settings?.errorCode === errors.TOPIC_AUTHORIZATION_FAILED
      if (isDenied && selection.has(name))
        warnOnce(
          `Cannot copy the configuration of topic ${name}: the DescribeConfigs permission is ` +
            'missing on the source cluster',
        )
      const assumed = topic === schemas ? UNKNOWN_SCHEMAS_SETTINGS : UNKNOWN_SETTINGS
      const known = this.#mirroredTopics.get(name)?.settings ?? (isDenied ? assumed : undefined)
      await this.#followOne(topic, copiedSettings(settings) ?? known)
    }
    const sizeOf = ({ name, partitions }: NamedTopic) => ({ name, partitions: partitions.length })
    for (const batch of topicBatches(selected, sizeOf)) await finishAll(batch.map(followOne))
    this.#schemas.cause = unreadable ?? this.leftOut.get(SCHEMAS_TOPIC)
    // Unless the user has selected the schemas, only the topics that need them are a failure.
    if (!selection.has(SCHEMAS_TOPIC)) this.leftOut.delete(SCHEMAS_TOPIC)
    // Save before the first append. New partitions have no leader, and so are not fetched, until
    // `findLeaders` runs below.
    memory.save()
    for (const name of target.guarded) {
      if (!this.#mirroredTopics.has(name) && !this.awaited.has(name)) target.guarded.delete(name)
    }
    this.findLeaders(metadata)
  }

  /** Returns why the source's schemas cannot be read, unless the user has excluded them. */
  async #whyUnreadable(schemas: NamedTopic | undefined): Promise<string | undefined> {
    const { source, selection } = this.#options
    if (selection.excludes(SCHEMAS_TOPIC)) return undefined
    if (schemas === undefined) return 'the source does not have it, or an ACL hides it'
    return (await source.isReadDenied(schemas)) ? 'the Read permission is missing' : undefined
  }

  /** Returns the unmatched patterns that are names of topics which ACLs hide. */
  async #findDenied(patterns: readonly string[]): Promise<string[]> {
    const { source, selection, warnOnce } = this.#options
    const names = patterns.filter((one) => !/[*?]/.test(one) && selection.has(one))
    const denied = (names.length === 0 ? [] : (await source.metadata(names)).topics)
      .filter(({ errorCode }) => errorCode === errors.TOPIC_AUTHORIZATION_FAILED)
      .map(({ name }) => name!)
    for (const pattern of patterns.filter((one) => !denied.includes(one))) {
      warnOnce(`No topic in the source cluster matches '${pattern}'`)
    }
    return denied.filter((name) => !this.#mirroredTopics.has(name))
  }

  async #followOne(topic: NamedTopic, settings: CopiedSettings | undefined): Promise<void> {
    const { name, errorCode, partitions } = topic
    if (settings === undefined || errorCode !== errors.NONE || partitions.length === 0) {
      if (!this.#mirroredTopics.has(name)) this.awaited.add(name)
      return
    }
    try {
      this.#checkLimits(settings)
      const followed = this.#stillFollowed(topic) ?? (await this.#startMirroring(topic, settings))
      await this.#configure(followed, settings)
      await this.#addPartitions(followed, partitions.length)
    } catch (error) {
      if (!(error instanceof LocalTopicError)) throw error
      if (!this.#mirroredTopics.has(name)) this.leftOut.set(name, error.message)
      if (this.#options.selection.has(name))
        this.#options.warnOnce(`Skipping topic ${name}: ${error.message}`)
    }
  }

  #checkLimits(settings: CopiedSettings): void {
    const { maxAgeMs, maxBytes } = this.#options
    if (settings !== UNKNOWN_SETTINGS || (maxAgeMs === Infinity && maxBytes === Infinity)) return
    throw new LocalTopicError(
      'it may be compacted, in which case a limit would drop current keys. Grant the ' +
        'DescribeConfigs permission, or run samsa mirror with neither --max-age nor --max-size',
    )
  }

  #stillFollowed(topic: NamedTopic): MirroredTopic | undefined {
    const followed = this.#mirroredTopics.get(topic.name)
    if (followed === undefined) return undefined
    const { remembered } = followed
    const isHere = this.#options.target.topic(topic.name)?.id === remembered.localId
    if (isHere && isSameTopic(remembered, topic)) return followed
    this.#mirroredTopics.delete(topic.name)
    return undefined
  }

  async #startMirroring(topic: NamedTopic, settings: CopiedSettings): Promise<MirroredTopic> {
    const { target, memory, local, log, overwrites } = this.#options
    const { name, topicId: sourceId } = topic
    const here = target.topic(name)
    const isUsed = here !== undefined && this.#hasLocalRecords(name, here)
    if (isUsed && !overwrites) {
      const advice = 'use samsa mirror --overwrite to discard their records'
      throw new LocalTopicError(`local producers have written to it; ${advice}`)
    }
    target.guarded.add(name)
    const known = memory.topics.get(name)
    const isCopy = known !== undefined && known.localId === here?.id
    if (isCopy && !isUsed && isSameTopic(known, topic)) return this.#resume(name, known, settings)
    if (isCopy && !isUsed)
      log.warn(`Copying topic ${name} again because it was recreated in the source cluster`)
    if (isUsed) log.warn(`Discarding the local records and committed offsets of topic ${name}`)
    if (isUsed && name === SCHEMAS_TOPIC)
      log.warn('Delete the records that use a locally registered schema, and produce them again')
    if (here !== undefined) check(await deleteTopics(local, [name]))
    const configs = Array.from(settings.values, ([key, value]) => ({ name: key, value }))
    const numPartitions = topic.partitions.length
    check([await this.#requests.create({ name, numPartitions, replicationFactor: 1, configs })])
    const localId = target.topic(name)?.id
    if (localId === undefined) throw new LocalTopicError('a local client has deleted it')
    const remembered = { sourceId, localId, epochs: [], aborted: [] }
    memory.topics.set(name, remembered)
    return this.#add({ name, sourceId }, remembered, settings)
  }

  #hasLocalRecords(name: string, { id, partitions }: LocalTopic): boolean {
    const known = this.#options.memory.topics.get(name)
    const epochs = known?.localId === id ? known.epochs : []
    return Array.from({ length: partitions }).some((_, index) => {
      const log = this.#options.target.log(name, index, id)
      if (log === undefined)
        throw new LocalTopicError(`partition ${index} is offline on the local broker`)
      return (log.lastEpoch() ?? -1) > (epochs[index] ?? -1)
    })
  }

  /**
   * Resumes a topic from an earlier run. Transactions that were open are copied again, because the
   * mirror may have aborted them and compaction at the source may have removed their markers since.
   * So are the offsets of local records that have since been deleted.
   */
  async #resume(name: string, known: TopicState, settings: CopiedSettings): Promise<MirroredTopic> {
    const logs = known.epochs.map((_, index) =>
      this.#options.target.log(name, index, known.localId),
    )
    const replaced = new Map(known.aborted)
    known.ranges &&= known.ranges.map((one, at) => (one?.epoch === known.epochs[at] ? one : null))
    for (const [index, log] of logs.entries()) {
      const end = known.ranges?.[index]?.end ?? Infinity
      if (end < (log?.end ?? 0) && !replaced.has(index)) replaced.set(index, end)
    }
    // Move the groups first, so that a crash cannot leave them past the replaced offsets.
    if (replaced.size > 0) await rewindLocalGroups(this.#options, name, replaced)
    await Promise.all(
      logs.map(async (log, index) => {
        const from = Math.min(replaced.get(index) ?? Infinity, log?.firstOpenOffset() ?? Infinity)
        if (log !== undefined && from < log.end) await log.truncate(from, 'end')
      }),
    )
    known.aborted = []
    return this.#add({ name, sourceId: known.sourceId }, known, settings)
  }

  #add(
    { name, sourceId }: { readonly name: string; readonly sourceId: Uuid },
    remembered: TopicState,
    settings: CopiedSettings,
  ): MirroredTopic {
    const { target, memory, maxBytes, maxAgeMs } = this.#options
    const earlier = remembered.limits ?? { maxBytes, maxAgeMs }
    const lowest = {
      maxBytes: Math.min(earlier.maxBytes ?? Infinity, maxBytes),
      maxAgeMs: Math.min(earlier.maxAgeMs ?? Infinity, maxAgeMs),
    }
    remembered.limits = lowest
    const followed: MirroredTopic = {
      name,
      sourceId,
      hasRaisedLimit: maxBytes > lowest.maxBytes || maxAgeMs > lowest.maxAgeMs,
      remembered,
      settings,
      copies: [],
      get mayHaveGaps() {
        return this.settings.mayHaveGaps
      },
      get isLimited() {
        return this.settings.isLimited
      },
      get deleteRetentionMs() {
        return this.settings.deleteRetentionMs
      },
      currentAt: (partition) => remembered.currentAt?.[partition] ?? undefined,
      setCurrentAt(partition, time) {
        remembered.currentAt ??= []
        remembered.currentAt[partition] = time
      },
      previousStart: (partition) => remembered.ranges?.[partition]?.start,
      log: (partition) => {
        const isFollowed = this.#mirroredTopics.get(name) === followed
        return isFollowed ? target.log(name, partition, remembered.localId) : undefined
      },
      refusalOf: (batches) => this.#schemas.refusalOf(followed, batches),
      willAppend: (partition, { leaderEpoch }) => {
        if (remembered.epochs[partition] === leaderEpoch) return
        remembered.epochs[partition] = leaderEpoch
        memory.save()
      },
    }
    this.#mirroredTopics.set(name, followed)
    return followed
  }

  async #configure(followed: MirroredTopic, settings: CopiedSettings): Promise<void> {
    const { target, warnOnce } = this.#options
    const { name: resourceName } = followed
    followed.settings = settings
    for (const key of settings.leftOut)
      warnOnce(
        `Not copying the topic configuration ${key}: it is specific to the source cluster, or ` +
          'Samsa does not support its value',
      )
    const present = target.topic(resourceName)?.settings ?? settings.values
    this.#distrustLaggingCopies(followed, deleteRetentionOf(present))
    const configs = [...new Set([...present.keys(), ...settings.values.keys()])]
      .filter((name) => present.get(name) !== settings.values.get(name))
      .map((name) => ({ name, value: settings.values.get(name) ?? null }))
    if (configs.length === 0) return
    const failure = firstErrorMessage([await this.#requests.alterConfigs(resourceName, configs)])
    if (failure !== undefined)
      warnOnce(`Cannot update the configuration of topic ${resourceName}: ${failure}`)
  }

  /**
   * If delete.retention.ms was raised, the former value may already have removed tombstones that a
   * copy lacks. The local topic remembers that value until it is configured again.
   */
  #distrustLaggingCopies({ remembered, settings }: MirroredTopic, formerMs: number): void {
    if (settings.deleteRetentionMs <= formerMs || remembered.currentAt === undefined) return
    const { clock, memory } = this.#options
    remembered.currentAt = remembered.currentAt.map((time) =>
      mayHaveLostTombstones(time ?? undefined, clock.now(), formerMs) ? null : time,
    )
    memory.save()
  }

  async #addPartitions(followed: MirroredTopic, count: number): Promise<void> {
    const { name, copies, remembered } = followed
    const { target, local } = this.#options
    const present = target.topic(name)?.partitions ?? count
    if (present < count) check(await increasePartitions(local, [name], count))
    for (let index = copies.length; index < count; index++) {
      const epoch = followed.log(index)?.leaderEpoch ?? -1
      // Each restart of the broker adds 2 to the leader epoch.
      const isUnused = remembered.epochs[index] === epoch - 2
      remembered.epochs[index] = epoch
      copies.push(new PartitionCopy(followed, index, this.#options, isUnused))
    }
  }

  /**
   * Deletes the local copies of topics that the source has deleted, unless records were written to
   * them locally. A topic listing also omits topics that the user may not describe, so each missing
   * topic is requested by name. Returns the topics that have been missing only briefly.
   */
  async #forgetDeleted(listedTopics: ReadonlySet<string>): Promise<string[]> {
    const { source, selection, memory, target, local, log, warnOnce } = this.#options
    const missed = [...memory.topics.keys()].filter(
      (one) => isMirrored(selection, one) && !listedTopics.has(one),
    )
    if (missed.length === 0) return []
    const missing: string[] = []
    for (const topic of (await source.metadata(missed)).topics) {
      const name = topic.name!
      const status = this.#tracker.observe(topic, source)
      if (topic.errorCode === errors.TOPIC_AUTHORIZATION_FAILED) {
        warnOnce(
          `The mirror no longer has permission to access topic ${name} in the source cluster. ` +
            'The local copy is kept.',
        )
      }
      if (status === 'missing') missing.push(name)
      if (status !== 'deleted') continue
      this.#mirroredTopics.delete(name)
      const here = target.topic(name)
      try {
        const isCopy = here !== undefined && here.id === memory.topics.get(name)!.localId
        if (isCopy && !this.#hasLocalRecords(name, here)) {
          check(await deleteTopics(local, [name]))
          log.warn(`Deleted topic ${name} because it was deleted in the source cluster`)
        }
        memory.topics.delete(name)
        this.#tracker.forget(name)
      } catch (error) {
        if (!(error instanceof LocalTopicError)) throw error
        warnOnce(
          `Topic ${name} was deleted in the source cluster, but the local copy is kept: ` +
            error.message,
        )
      }
    }
    return missing
  }

  /**
   * Aborts open transactions at the end of a run. No producer would complete them, so they would
   * block read_committed consumers forever. Resolves with the number of aborted transactions, or
   * rejects with LogFailure.
   */
  async abortOpenTransactions(): Promise<number> {
    const open = [...this.#mirroredTopics.values()].flatMap((topic) =>
      topic.copies.flatMap(({ partition }) => {
        const log = topic.log(partition)
        const offset = log?.firstOpenOffset()
        if (log === undefined || offset === undefined) return []
        topic.willAppend(partition, log)
        topic.remembered.aborted.push([partition, offset])
        return [log]
      }),
    )
    if (open.length > 0) this.#options.memory.save()
    const counts = await Promise.all(open.map((log) => log.abortOpenTransactions()))
    return counts.reduce((sum, count) => sum + count, 0)
  }

  /** Records each log's offsets at the end of a run, so that the next run can see local changes. */
  rememberRanges(): void {
    const { maxBytes, maxAgeMs } = this.#options
    for (const { remembered, copies } of this.#mirroredTopics.values()) {
      if (copies.every(({ lacksRecords }) => lacksRecords === false))
        remembered.limits = { maxBytes, maxAgeMs }
      remembered.ranges = copies.map(({ topic, partition, lacksRecords }) => {
        const log = topic.log(partition)
        // Keep the old start while records are missing, so that `overwrites` can restore them.
        const start = lacksRecords === false ? log?.start : topic.previousStart(partition)
        return log === undefined ? null : { epoch: log.leaderEpoch, start, end: log.end }
      })
    }
  }
}

/**
 * Whether the source topic is still the one that was copied. Without topic IDs, a recreated topic
 * is detected only by a lower partition count, or later by its records.
 */
function isSameTopic({ sourceId, epochs }: TopicState, topic: NamedTopic): boolean {
  if (sourceId !== ZERO_UUID && topic.topicId !== ZERO_UUID) return sourceId === topic.topicId
  return epochs.length <= topic.partitions.length
}

function check(outcomes: readonly AdminResult[]): void {
  const failure = firstErrorMessage(outcomes)
  if (failure !== undefined) throw new LocalTopicError(failure)
}

function firstErrorMessage(outcomes: readonly AdminResult[]): string | undefined {
  const rejected = outcomes.find(({ errorCode }) => errorCode !== errors.NONE)
  return rejected && (rejected.errorMessage?.replace(/\.$/, '') ?? errorName(rejected.errorCode))
}
