// Periodically inspects every node and throws as soon as one violates a safety invariant:
// - Each epoch of the metadata quorum, and each leader epoch of a partition, has at most one
//   leader.
// - A node's vote is stored on its disk.
// - Records below a high watermark are identical on every node and never change. This applies to
//   the metadata log and to all partitions.
// - A replica's high watermark never decreases while its process is running.
// - Every ISR member has all committed records, because it may become the next leader.
// - The metadata leader keeps the previous snapshot and the log after it, because followers may
//   still be reading them.
// - A process never serves a partition again after a write to its log has failed.
import { getOrCreate } from '../../../base/maps.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import type { BrokerInternals } from '../../broker/broker.ts'
import { METADATA_DIRECTORY } from '../../broker/controller/format.ts'
import type { PartitionImage } from '../../broker/controller/image.ts'
import type { Partition } from '../../broker/partition/partition.ts'
import type { Quorum } from '../../broker/raft/quorum.ts'
import { readQuorumState } from '../../broker/raft/quorum-state.ts'
import type { SnapshotId } from '../../broker/raft/snapshot.ts'
import type { Cluster } from '../cluster.ts'
import { type CommittedLog, CompactedHistory, type ReplicaLog, History } from './history.ts'
import { EventChecker } from './event-checker.ts'

const METADATA_PATH = `/data/${METADATA_DIRECTORY}`

interface ReplicaObservation {
  highWatermark: number
  comparedUpTo: number
  isDamaged: boolean
}

interface NamedReplicaLog extends ReplicaLog {
  readonly key: string
  readonly name: string
  /** Whether this is a compacted user topic, which each replica compacts independently. */
  readonly isCompacted?: boolean
}

/** The latest snapshot that a metadata leader had at the previous check. */
interface SeenSnapshot {
  readonly epoch: number
  readonly newest: SnapshotId
}

export class SafetyChecker {
  readonly #cluster: Cluster
  readonly #events: EventChecker
  readonly #nodes: readonly number[]
  readonly #addToTimeline: (line: string) => void
  /**
   * The committed history of each log. Partitions are keyed by topic id and index, because a
   * recreated topic has the same name.
   */
  readonly #histories = new Map<string, CommittedLog>()
  readonly #leaders = new Map<string, number>()
  /**
   * The last observed state of each replica. The key is the in-memory object, so a restart starts
   * afresh.
   */
  readonly #observations = new WeakMap<object, ReplicaObservation>()
  readonly #snapshots = new WeakMap<object, SeenSnapshot>()

  constructor(cluster: Cluster, nodes: readonly number[], note: (line: string) => void) {
    this.#cluster = cluster
    this.#events = new EventChecker(cluster)
    this.#nodes = nodes
    this.#addToTimeline = note
  }

  /**
   * Marks a replica as damaged after a write or sync of its `.log` file failed for a reason other
   * than a full disk. The checker tracks this itself because the broker might swallow the error.
   */
  diskFailed(id: number, path: string): void {
    const [, , name, file] = path.split('/')
    const parts = this.#cluster.node(id)?.parts
    if (parts === undefined || file?.endsWith('.log') !== true) return
    for (const partition of parts.partitions.opened()) {
      if (partition.name === name) this.#observationOf(partition).isDamaged = true
    }
  }

  check(): void {
    this.#events.check(this.#nodes)
    for (const id of this.#nodes) {
      const node = this.#cluster.node(id)
      if (node?.parts === undefined || node.state === 'failed') continue
      const { quorum, partitions } = node.parts
      this.#checkQuorum(id, quorum)
      for (const partition of partitions.opened()) {
        try {
          this.#checkReplica(id, partition)
        } catch (error) {
          // Ignore EIO from a failed log directory that the broker has not noticed yet.
          if (!(error instanceof LogFailure && codeOf(error.cause) === 'EIO')) throw error
        }
        // Until this process has registered, an ISR may still refer to the node's previous process.
        if (node.state === 'running') this.#checkIsrMember(id, partition)
      }
    }
  }

  #checkQuorum(id: number, { raft: driver }: BrokerInternals['quorum']): void {
    const { log: copy, quorum } = driver
    if (!copy.isOpen) return
    const { epoch, role, highWatermark, votedId, leaderId } = quorum
    // Votes no longer matter once the epoch has a leader.
    if (votedId >= 0 && leaderId < 0) this.#checkVote(id, quorum)
    if (role.name === 'leader') {
      this.#recordLeader('the metadata log', epoch, id)
      this.#checkSnapshots(id, driver)
    }
    this.#compare(driver, {
      key: METADATA_PATH,
      name: 'the metadata log',
      node: id,
      startOffset: copy.startOffset,
      highWatermark: Math.max(0, highWatermark),
      read: (offset) => copy.read(offset, 1 << 20),
    })
  }

  #checkVote(id: number, { epoch, votedId }: Quorum): void {
    const stored = readQuorumState(this.#cluster.node(id)!.files, METADATA_PATH)
    const isStored = typeof stored === 'object' && stored.leaderEpoch === epoch
    if (isStored && stored.votedId === votedId) return
    const vote = `voted for node ${votedId} in epoch ${epoch}`
    throw new Error(`metadata quorum: node ${id} ${vote}, but has not stored the vote on disk`)
  }

  #checkSnapshots(id: number, driver: BrokerInternals['quorum']['raft']): void {
    const { log: copy, quorum } = driver
    const newest = copy.newestSnapshot
    const seen = this.#snapshots.get(driver)
    if (newest === undefined || (seen?.epoch === quorum.epoch && seen.newest === newest)) return
    this.#snapshots.set(driver, { epoch: quorum.epoch, newest })
    if (seen?.epoch !== quorum.epoch) return
    const { endOffset } = seen.newest
    // Several snapshots may have been written since the last check, so the log may start at one
    // that lies between the two that were seen.
    const isGone = copy.startOffset === endOffset && copy.readSnapshot(seen.newest) === undefined
    if (!isGone && copy.startOffset < newest.endOffset) return
    const what =
      `deleted the snapshot at offset ${endOffset}, or the log after it, as soon as it had ` +
      `the snapshot at offset ${newest.endOffset}`
    throw new Error(`metadata quorum: node ${id} ${what}`)
  }

  #checkIsrMember(id: number, partition: Partition): void {
    const { name, topicId, index, log } = partition
    const committed = this.#histories.get(keyOf(partition))?.end ?? 0
    const image = this.#cluster.metadata?.topicsById.get(topicId)?.partitions[index]
    const isMember = image?.isr.includes(id) === true && this.#mayLead(id, image)
    if (!isMember || log.state !== 'open' || log.logEndOffset >= committed) return
    const lacks = `its log ends at offset ${log.logEndOffset} and the committed log ends at ${committed}`
    throw new Error(`${name}: node ${id} is in the ISR, although ${lacks}`)
  }

  /**
   * Returns whether the replica may become leader. A replica whose disk was replaced can remain the
   * last ISR member, but must not lead.
   */
  #mayLead(id: number, { replicas, directories, leader }: PartitionImage): boolean {
    const broker = this.#cluster.metadata?.brokers.get(id)
    const directory = directories[replicas.indexOf(id)]
    return (
      leader === id || directory === undefined || broker?.directories.includes(directory) === true
    )
  }

  #checkReplica(id: number, partition: Partition): void {
    const { name, state, log, highWatermark, leaderEpoch } = partition
    if (state === 'deleted') return
    const seen = this.#observationOf(partition)
    if (state === 'failed' || log.state !== 'open') return
    if (seen.isDamaged)
      throw new Error(`${name}: node ${id} still serves the partition after a failed write or sync`)
    if (state === 'leader') this.#recordLeader(`${name} (${partition.topicId})`, leaderEpoch, id)
    this.#compare(partition, {
      isCompacted: partition.settings.compacted && !name.startsWith('__'),
      key: keyOf(partition),
      name,
      node: id,
      startOffset: log.logStartOffset,
      highWatermark,
      read(offset) {
        const slice = log.read(offset, 1 << 20, { minOneMessage: true, upTo: highWatermark })
        if (slice !== 'OFFSET_OUT_OF_RANGE') return slice
        throw new Error(`${name}: node ${id} is missing the committed offset ${offset}`)
      },
    })
  }

  #compare(of: object, copy: NamedReplicaLog): void {
    const seen = this.#observationOf(of)
    const { key, name, node, highWatermark } = copy
    if (highWatermark < seen.highWatermark) {
      const goes = `decreased from ${seen.highWatermark} to ${highWatermark}`
      throw new Error(`${name}: the high watermark of node ${node} ${goes}`)
    }
    if (highWatermark === seen.comparedUpTo) return
    seen.highWatermark = highWatermark
    const history = getOrCreate(this.#histories, key, () =>
      copy.isCompacted === true ? new CompactedHistory(name) : new History(name),
    )
    seen.comparedUpTo = history.compare(copy, seen.comparedUpTo)
  }

  #observationOf(of: object): ReplicaObservation {
    return getOrCreate(this.#observations, of, () => ({
      highWatermark: 0,
      comparedUpTo: 0,
      isDamaged: false,
    }))
  }

  #recordLeader(what: string, epoch: number, id: number): void {
    const key = `${what} in epoch ${epoch}`
    const before = this.#leaders.get(key)
    if (before === id) return
    if (before !== undefined) throw new Error(`${key}: nodes ${before} and ${id} are both leaders`)
    this.#leaders.set(key, id)
    this.#addToTimeline(`node ${id} leads ${key}`)
  }
}

function keyOf({ topicId, index }: Partition): string {
  return `${topicId}-${index}`
}
