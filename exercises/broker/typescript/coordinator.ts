// The group coordinator keeps all groups and their committed offsets. It needs no database:
// each commit is a record in a log, and replaying that log restores the latest offsets.
import { BatchView, buildBatch, Codecs, decodeRecords, errors } from 'samsa/protocol'
import type { FindCoordinator, OffsetCommit, OffsetFetch } from 'samsa/protocol'
import type { RequestOf, ResponseDraft } from 'samsa/protocol'
import type { Cluster } from './cluster.ts'
import type { Config } from './config.ts'
import { Group } from './group.ts'
import { Log } from './log.ts'

const EXPIRY_INTERVAL_MS = 100
const NO_OFFSET = -1

/** The log of commits is not replicated, so the coordinator cannot move to another broker. */
export function findCoordinator({ brokers }: Cluster): ResponseDraft<typeof FindCoordinator> {
  // Stage 4: The first broker coordinates every group.
  const { nodeId, host, port } = brokers[0]!
  return { errorCode: errors.NONE, nodeId, host, port }
}

export class Coordinator {
  readonly #groups = new Map<string, Group>()
  readonly #commits: Log
  /** The latest committed offset for each key from `keyOf`. */
  readonly #offsets = new Map<string, number>()

  constructor(config: Config) {
    this.#commits = new Log(config, '__commits-0')
    setInterval(() => this.#groups.forEach((group) => group.expireSessions()), EXPIRY_INTERVAL_MS)

    // Stage 4: Replay the commits. A later record replaces an earlier one with the same key.
    const [codecs, text] = [new Codecs(), new TextDecoder()]
    for (const batch of this.#commits.batchesFrom(0)) {
      const records = decodeRecords(batch.buffer, codecs, batch.sizeInBytes)
      if (!Array.isArray(records)) throw new Error(records.reason)
      for (const { key, value } of records) {
        this.#offsets.set(text.decode(key!), Number(text.decode(value!)))
      }
    }
  }

  /** Returns the group, and creates it on first use. */
  group(groupId: string): Group {
    const group = this.#groups.get(groupId) ?? new Group()
    this.#groups.set(groupId, group)
    return group
  }

  commitOffsets(request: RequestOf<typeof OffsetCommit>): ResponseDraft<typeof OffsetCommit> {
    const { groupId, memberId, generationIdOrMemberEpoch } = request
    const errorCode = this.group(groupId).checkCommit(memberId, generationIdOrMemberEpoch)
    const topics = request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex, committedOffset }) => {
        const key = keyOf(groupId, name, partitionIndex)
        if (errorCode === errors.NONE) this.#commit(key, committedOffset)
        return { partitionIndex, errorCode }
      }),
    }))
    return { topics }
  }

  fetchOffsets(request: RequestOf<typeof OffsetFetch>): ResponseDraft<typeof OffsetFetch> {
    const topics = (request.topics ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => {
        // Stage 4: Return the committed offset. It is no error if there is none.
        const key = keyOf(request.groupId, name, partitionIndex)
        const committedOffset = this.#offsets.get(key) ?? NO_OFFSET
        return { partitionIndex, errorCode: errors.NONE, committedOffset, metadata: '' }
      }),
    }))
    return { topics }
  }

  #commit(key: string, offset: number): void {
    // Stage 4: Append the commit to the log, and only then make it visible.
    const record = { timestamp: Date.now(), key: Buffer.from(key), value: Buffer.from(`${offset}`) }
    const batch = buildBatch([record], { baseOffset: this.#commits.endOffset })
    this.#commits.append(new BatchView(batch))
    this.#offsets.set(key, offset)
  }
}

function keyOf(groupId: string, topic: string, partition: number): string {
  return JSON.stringify([groupId, topic, partition])
}
