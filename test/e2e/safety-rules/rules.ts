// Rules of Kafka's protocols that matter only in rare orderings of events. Each entry has the
// source text that implements the rule, a replacement that breaks it, and the tests that must then
// fail. `npx tsx test/e2e/safety-rules/main.ts` breaks them one at a time.
import { raftRules } from './raft-rules.ts'
import { replicationRules } from './replication-rules.ts'

export interface Rule {
  readonly name: string
  readonly file: string
  /** The source text to replace. It must occur exactly once in the file. */
  readonly text: string
  readonly broken: string
  /** Test files, at least one of which must fail. */
  readonly found: readonly string[]
  /** Runs only the tests whose title matches this pattern, such as the file name of a script. */
  readonly title?: string
  /** A range of seeds that the test files run instead of their defaults, until one fails. */
  readonly seeds?: string
}

const ELIGIBLE = 'src/broker/controller/eligible-leaders.ts'
const PARTITION = 'src/broker/controller/partition-change.ts'
const CLASSIC_MEMBERS = 'src/broker/coordinator/group/consumer/classic-members.ts'
const SHARE_LEADER = 'src/broker/share/share-leader.ts'
const FETCHER = 'src/broker/partition/replica-fetcher.ts'
const UPGRADE = 'src/broker/coordinator/group/consumer/upgrade.ts'

const eligible = ['test/broker/controller/eligible-leaders.test.ts']
const events = ['test/broker/controller/eligible-random.test.ts']
const fetcherResponses = ['test/broker/partition/fetcher-responses.test.ts']
const migration = ['test/broker/coordinator/group/consumer/migration.test.ts']
/** The same runs as `npm run sim -- --groups --seeds 1-200`. */
const byShortRuns = { found: ['test/simulation/groups.test.ts'], seeds: '1-240' }

const durability: readonly Rule[] = [
  {
    name: "durability: a metadata snapshot has its last record's epoch",
    file: 'src/broker/controller/metadata-publisher.ts',
    text: 'this.#raft.log.epochAt(highWatermark - 1)',
    broken: 'this.#raft.leaderEpoch()',
    found: ['test/broker/controller/follower-snapshot.test.ts'],
  },
  {
    name: 'durability: AlterPartition rejects a stale partition epoch',
    file: 'src/broker/controller/alter-partition.ts',
    text: 'request.partitionEpoch < partitionEpoch',
    broken: 'false',
    found: ['test/broker/controller/alter-partition.test.ts'],
  },
  {
    name: "durability: a replica joins the ISR only from the epoch's start offset",
    file: 'src/broker/partition/replica-tracker.ts',
    text: 'Math.max(log.highWatermark, log.epochStart)',
    broken: 'log.highWatermark',
    found: ['test/broker/partition/replica-tracker.test.ts'],
  },
  {
    name: 'durability: a follower drops a response from an earlier leader epoch',
    file: FETCHER,
    text: 'partition.leaderEpoch === epochs.get(partition)',
    broken: 'true',
    found: fetcherResponses,
  },
  {
    name: 'durability: a follower writes records before it reports their offset',
    file: FETCHER,
    text: 'for (const [{ log }] of due) log.flushWrites()',
    broken: '',
    found: fetcherResponses,
  },
  {
    name: 'durability: the cleaner syncs the log before it compacts',
    file: 'storage/cleaner/cleaner.ts',
    text: 'return this.#sync()',
    broken: 'return this.#startKeyPass()',
    found: ['test/storage/cleaner/cleaning-crash.test.ts'],
  },
]

/** KIP-966: eligible leader replicas. */
const eligibleLeaders: readonly Rule[] = [
  {
    name: 'the ELR is empty after an unclean election',
    file: PARTITION,
    text: 'eligible: unclean || isEnough ? []',
    broken: 'eligible: isEnough ? []',
    found: eligible,
  },
  {
    name: 'an eligible replica is elected only if the ISR is empty',
    file: PARTITION,
    text: 'const complete = isr.length > 0 ? isr : eligible',
    broken: 'const complete = [...eligible, ...isr]',
    found: events,
  },
  {
    name: 'the last known leader is elected if the ELR is empty',
    file: ELIGIBLE,
    text: 'if (before >= 0) return [before]',
    broken: 'if (before >= 0) return []',
    found: eligible,
  },
  {
    name: 'changing min.insync.replicas clears the ELR',
    file: ELIGIBLE,
    text: "if (name !== 'ConfigRecord' || value.name !== MIN_INSYNC_REPLICAS) return []",
    broken: "if (name !== 'ConfigRecord' || value.name !== '') return []",
    found: eligible,
  },
  {
    name: 'a replica that lost its log is not eligible',
    file: 'src/broker/controller/assign-replicas-to-dirs.ts',
    text: 'const change = isGone ? { ...moved, uncleanBroker: brokerId } : moved',
    broken: 'const change = isGone ? { ...moved } : moved',
    found: eligible,
  },
]

/** KIP-848: members of both protocols in one group. */
const mixedGroups: readonly Rule[] = [
  {
    name: 'a classic group created by a downgrade on leave is kept',
    file: 'src/broker/coordinator/group/consumer/heartbeat.ts',
    text: 'if (!isLeaving && !isGroupError(response)) retireClassicGroup',
    broken: 'if (!isGroupError(response)) retireClassicGroup',
    ...byShortRuns,
  },
  {
    name: 'the next coordinator completes the rebalance of a downgrade',
    file: 'src/broker/coordinator/group/shard.ts',
    text: 'if (isTooLarge || isJustDowngraded(context.state, group.groupId))',
    broken: 'if (isTooLarge)',
    ...byShortRuns,
  },
  {
    name: 'the heartbeat of a classic member renews the target of a consumer group',
    file: CLASSIC_MEMBERS,
    text: 'const group = withNewTarget(context, before)',
    broken: 'const group = before',
    ...byShortRuns,
  },
  {
    name: 'a classic member of a consumer group is not evicted while it sends heartbeats',
    file: CLASSIC_MEMBERS,
    text: 'trackMemberConnection(context, caller, request, memberId)',
    broken: '',
    ...byShortRuns,
  },
  {
    name: 'a rebalance continues after an upgrade interrupts it',
    file: UPGRADE,
    text: 'if (isUnfinished) maybeBumpEpoch(draft, true)',
    broken: '',
    found: migration,
  },
  {
    name: 'an upgrade does not reassign partitions that a cooperative member still owns',
    file: UPGRADE,
    text: 'for (const moved of members) writeUnrevoked(draft, moved)',
    broken: '',
    found: migration,
  },
  {
    name: 'a static member that rejoins an incomplete generation triggers a rebalance',
    file: 'src/broker/coordinator/group/classic/join.ts',
    text: 'if (hasUnassignedPartitions(context.environment.image.cluster, group))',
    broken: 'if (group.members.size === 0)',
    found: migration,
  },
]

/** KIP-890 and KIP-932: operations that wait for an unavailable coordinator. */
const absentCoordinators: readonly Rule[] = [
  {
    name: "writes from two producer epochs do not restart each other's verification",
    file: 'src/broker/handlers/transactions/verifications.ts',
    text: 'const guard = this.#guardOf(partition, producerId)',
    broken: `if (this.#guardOf(partition, producerId).newest?.epoch !== epoch) this.end(partition, producerId)
      const guard = this.#guardOf(partition, producerId)`,
    ...byShortRuns,
  },
  {
    name: 'a failed verification does not outlive the leadership',
    file: 'src/broker/handlers/transactions/verifications.ts',
    text: 'known.leaderTerm === leaderTerm',
    broken: 'true',
    ...byShortRuns,
  },
  {
    name: 'the lock on a share record expires after its acknowledgement is rejected',
    file: SHARE_LEADER,
    text: 'else this.#setExpiryTimer(this.#records!.nextExpiry())',
    broken:
      'else if (this.#records!.nextExpiry() <= this.#now()) this.#setExpiryTimer(this.#now())',
    ...byShortRuns,
  },
  {
    name: 'archived share records are persisted when the coordinator is back',
    file: SHARE_LEADER,
    text: 'else if (change.isFinal) this.#scheduleRewrite()',
    broken: "else if (this.#startOffsetState === 'on its way') this.#scheduleRewrite()",
    found: ['test/broker/share/share-leader.test.ts'],
  },
  {
    name: 'the start offset of a share group is persisted before the first delivery',
    file: SHARE_LEADER,
    text: "this.#startOffsetState = 'unwritten'",
    broken: '',
    ...byShortRuns,
  },
  {
    name: 'a share partition writes its dead letters after its last session',
    file: SHARE_LEADER,
    text: 'if (keepsStart || !this.#isDrained()) return',
    broken: 'if (this.#closed === undefined) return',
    ...byShortRuns,
  },
  {
    name: 'a new leader delivers share records that have no stored state',
    file: 'src/broker/share/share-partition.ts',
    text: 'this.#records.append(firstOffset - 1, free)',
    broken: "this.#records.append(firstOffset - 1, { ...free, state: 'archived' })",
    ...byShortRuns,
  },
]

const SEQUENCE_SEARCH = 'storage/log/sequence-search.ts'

const storedRecords: readonly Rule[] = [
  {
    name: 'stored records: a retry after a restart has the content of the stored batch',
    file: SEQUENCE_SEARCH,
    text: 'stored !== undefined && hasSameContent(stored, sent) ? stored : undefined',
    broken: 'stored',
    ...byShortRuns,
  },
  {
    name: 'stored records: a retry after a restart is among the last five batches',
    file: SEQUENCE_SEARCH,
    text: 'lastBatchesOf(log, sent, unretained)',
    broken: 'lastBatchesOf(log, sent, { ...unretained, count: 1000 })',
    found: ['test/broker/partition/append.test.ts'],
  },
  {
    name: 'stored records: a batch is not acknowledged because its place in the log is deleted',
    file: SEQUENCE_SEARCH,
    text: 'const candidates = ',
    broken: `if (log.segments().first().baseOffset > 0 && !lastBatchesOf(log, sent, { ...unretained, count: 1000 }).some((one) => one.lastSequence === sent.lastSequence))
      return { lastSequence: sent.lastSequence, lastOffset: unretained.endOffset - 1, offsetDelta: unretained.endOffset, timestamp: -1 }
    const candidates = `,
    ...byShortRuns,
  },
  {
    name: 'stored records: a partition is not compacted while it moves to another log directory',
    file: 'src/broker/partition/log-cleaner.ts',
    text: 'return this.#options.partitions.futureOf(partition) !== undefined',
    broken: 'return false',
    ...byShortRuns,
  },
  {
    name: 'stored records: a leader moves a log that has gaps',
    file: 'src/broker/partition/directory-moves.ts',
    text: '!partition.leads && source.gapFrom < Infinity',
    broken: 'source.gapFrom < Infinity',
    ...byShortRuns,
  },
]

/** The same runs as `npm run sim -- --lasting`, from a seed whose scene is likely to find the bug. */
function byLastingRuns(first: number) {
  return { found: ['test/simulation/lasting.test.ts'], seeds: `${first}-${first + 200}` }
}

/** One bug for each rule of the runs with lasting faults. */
const lastingFaults: readonly Rule[] = [
  {
    name: 'lasting faults: partitions take turns in a fetch',
    file: FETCHER,
    text: 'if (end === 0) return',
    broken: 'return',
    ...byLastingRuns(27),
  },
  {
    name: 'lasting faults: a silent follower does not rejoin the ISR',
    file: 'src/broker/partition/replica-tracker.ts',
    text: '!hasApplied || now - follower.fetchedAt > limits.lagMaxMs',
    broken: 'false',
    ...byLastingRuns(0),
  },
  {
    name: 'lasting faults: a reassignment does not wait for an old replica',
    file: 'src/broker/controller/reassignment.ts',
    text: 'adding.length < removing.length',
    broken: 'true',
    ...byLastingRuns(26),
  },
  {
    name: 'lasting faults: a heartbeat renews the session',
    file: 'src/broker/controller/broker-heartbeat-manager.ts',
    text: 'Infinity : now + sessionMs',
    broken: 'Infinity : now + (now > 20_000 ? 1000 : sessionMs)',
    ...byLastingRuns(4),
  },
  {
    name: 'lasting faults: a follower logs each cause once',
    file: 'src/broker/partition/fetcher-log.ts',
    text: 'causes.has(cause) || ',
    broken: '',
    ...byLastingRuns(0),
  },
  {
    name: "lasting faults: a follower joins the ISR with the leader's log start offset",
    file: 'src/broker/partition/replica-tracker.ts',
    text: 'if (hasDeletedRecords(follower.logStartOffset, this.#requiredStart)) return false',
    broken: '',
    ...byLastingRuns(33),
  },
  {
    name: 'lasting faults: reads do not wait for followers',
    file: 'src/broker/machine/host.ts',
    text: 'if (this.#read(input, token)) return true',
    broken: '',
    ...byLastingRuns(0),
  },
  {
    name: 'lasting faults: reads see only committed records',
    file: 'src/broker/machine/committed-state.ts',
    text: 'if (offset >= highWatermark) break',
    broken: '',
    ...byLastingRuns(0),
  },
  {
    name: 'lasting faults: coordinators reject writes below the minimum ISR',
    file: 'src/broker/partition/shard-log.ts',
    text: "? 'below-min-isr' :",
    broken: "? 'replicated' :",
    ...byLastingRuns(15),
  },
  {
    name: 'lasting faults: a marker needs only the minimum ISR',
    file: 'src/broker/partition/append-replicated.ts',
    text: 'lacksReplicas(replicas.assignment, settings)',
    broken: 'replicas.assignment.isr.length < 3',
    ...byLastingRuns(4),
  },
  {
    name: 'lasting faults: consumers need no complete ISR',
    file: 'src/broker/partition/partition.ts',
    text: "if (isolation === 'log_end') return this.log.writtenEndOffset",
    broken:
      "if (isolation === 'log_end') return this.log.writtenEndOffset; if (this.#replicas?.assignment.isr.length === 2) return 0",
    ...byLastingRuns(4),
  },
]

export const rules: readonly Rule[] = [
  ...replicationRules,
  ...raftRules,
  ...durability,
  ...eligibleLeaders,
  ...mixedGroups,
  ...absentCoordinators,
  ...storedRecords,
  ...lastingFaults,
]
