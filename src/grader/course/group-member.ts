// A member of a consumer group that sends each request only when a scenario asks for it.
import * as api from '../../../protocol/api/index.ts'
import { type ErrorName, errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { type Cluster, TOPIC } from './cluster.ts'
import type { PendingResponse } from './connection.ts'
import { LONG_MS } from './orders.ts'
import { noHint } from './rule.ts'
import type { Run } from './run.ts'

type Joined = ResponseOf<typeof api.JoinGroup>

interface MemberOptions {
  readonly groupId?: string
  readonly sessionTimeoutMs?: number
  readonly rebalanceTimeoutMs?: number
  readonly protocols?: readonly string[]
}

export class GroupMember {
  readonly name: string
  memberId = ''
  generationId = -1
  readonly #cluster: Cluster
  readonly #run: Run
  readonly #options: Required<MemberOptions>

  constructor(cluster: Cluster, name: string, options: MemberOptions = {}) {
    const timeouts = { sessionTimeoutMs: LONG_MS, rebalanceTimeoutMs: LONG_MS }
    this.name = name
    this.#cluster = cluster
    this.#run = cluster.run
    this.#options = { groupId: 'billing', protocols: ['range'], ...timeouts, ...options }
  }

  /** The metadata of each protocol names the member and the protocol, as in "A/range". */
  sendJoin(expected: ErrorName = 'NONE', names = this.#options.protocols): PendingResponse<Joined> {
    const { groupId } = this.#options
    const protocols = names.map((name) => ({ name, metadata: Buffer.from(`${this.name}/${name}`) }))
    const request = {
      ...this.#options,
      memberId: this.memberId,
      protocolType: 'consumer',
      protocols,
    }
    const connection = this.#cluster.connect(1)
    const pending = connection.send(api.JoinGroup, request)
    this.#run.note(`${this.name} sent JoinGroup for ${groupId}, offering ${names.join(' and ')}`)
    const response = async () => {
      const joined = await pending.response()
      connection.close()
      noHint.expectError(`The JoinGroup of ${this.name}`, joined, expected)
      if (expected === 'NONE') this.#adopt(joined)
      return joined
    }
    return { ...pending, response }
  }

  /**
   * Assigns each of `members` a text that names it and the generation, and expects the same. A
   * leader that assigns only to others expects empty bytes.
   */
  sendSync(
    members: readonly GroupMember[] = [],
    expected: ErrorName = 'NONE',
  ): PendingResponse<void> {
    const shareOf = ({ name }: GroupMember) => `${name} in generation ${this.generationId}`
    const assignments = members.map((member) => ({
      memberId: member.memberId,
      assignment: Buffer.from(shareOf(member)),
    }))
    const pending = this.#cluster.connect(1).send(api.SyncGroup, { ...this.#identity, assignments })
    this.#run.note(`${this.name} sent SyncGroup${members.length > 0 ? ' with assignments' : ''}`)
    const response = async () => {
      const synced = await pending.response()
      noHint.expectError(`The SyncGroup of ${this.name}`, synced, expected)
      if (expected !== 'NONE') return
      const assignment = Buffer.from(synced.assignment).toString()
      const isLeftOut = members.length > 0 && !members.includes(this)
      noHint.expect(`The assignment of ${this.name}`, assignment, isLeftOut ? '' : shareOf(this))
    }
    return { ...pending, response }
  }

  heartbeat(): Promise<{ readonly errorCode: number }> {
    return this.#cluster.call(1, api.Heartbeat, this.#identity)
  }

  async expectHeartbeat(expected: ErrorName): Promise<void> {
    noHint.expectError(`The Heartbeat of ${this.name}`, await this.heartbeat(), expected)
  }

  async heartbeatUntilRebalance(): Promise<void> {
    await this.#run.waitFor(
      `a Heartbeat of ${this.name} to get REBALANCE_IN_PROGRESS`,
      async () => {
        return (await this.heartbeat()).errorCode !== errors.NONE
      },
    )
    await this.expectHeartbeat('REBALANCE_IN_PROGRESS')
  }

  async leave(expected: ErrorName = 'NONE'): Promise<void> {
    this.#run.note(`${this.name} sent LeaveGroup`)
    const response = await this.#cluster.call(1, api.LeaveGroup, this.#identity)
    noHint.expectError(`The LeaveGroup of ${this.name}`, response, expected)
  }

  /** Commits one offset for each partition, from partition 0 on. */
  async commit(offsets: readonly number[], expected: ErrorName = 'NONE'): Promise<void> {
    const { groupId, memberId, generationId } = this.#identity
    const partitions = offsets.map((committedOffset, partitionIndex) => ({
      partitionIndex,
      committedOffset,
      committedMetadata: '',
    }))
    this.#run.note(
      `${this.name} sent OffsetCommit [${offsets.join()}] for ${groupId}, generation ${generationId}`,
    )
    const { topics } = await this.#cluster.call(1, api.OffsetCommit, {
      groupId,
      memberId,
      generationIdOrMemberEpoch: generationId,
      topics: [{ name: TOPIC, partitions }],
    })
    this.#resultsOf('OffsetCommit', topics, offsets.length, expected)
  }

  async expectCommitted(offsets: readonly number[]): Promise<void> {
    const { groupId } = this.#options
    const request = { groupId, topics: [{ name: TOPIC, partitionIndexes: [...offsets.keys()] }] }
    const { topics } = await this.#cluster.call(1, api.OffsetFetch, request)
    const results = this.#resultsOf('OffsetFetch', topics, offsets.length, 'NONE')
    const actual = results.map(({ committedOffset }) => committedOffset)
    noHint.expect(`The committed offsets of ${groupId}, by partition`, actual, offsets)
  }

  get #identity(): { groupId: string; memberId: string; generationId: number } {
    const { memberId, generationId } = this
    return { groupId: this.#options.groupId, memberId, generationId }
  }

  #adopt({ memberId, generationId }: Joined): void {
    const run = this.#run
    if (memberId === '') throw noHint.failure('wrong-response', `${this.name} got no member ID.`)
    noHint.expect(`The member ID of ${this.name}`, memberId, this.memberId || memberId)
    if (generationId <= Math.max(0, this.generationId)) {
      const hint = 'The first generation is 1, and each completed rebalance increases it.'
      throw noHint.failure('wrong-response', `${this.name} got generation ${generationId}.`, {
        hint,
      })
    }
    this.memberId = memberId
    this.generationId = generationId
    run.note(`${this.name} joined generation ${generationId}`)
  }

  #resultsOf<T extends { readonly partitionIndex: number; readonly errorCode: number }>(
    request: string,
    topics: readonly { readonly name: string; readonly partitions: readonly T[] }[],
    count: number,
    expected: ErrorName,
  ): T[] {
    const what = `${request} of ${this.name}`
    const results = topics
      .flatMap(({ name, partitions }) => (name === TOPIC ? partitions : []))
      .sort((a, b) => a.partitionIndex - b.partitionIndex)
    const indexes = results.map(({ partitionIndex }) => partitionIndex)
    const all = Array.from({ length: count }, (_, i) => i)
    noHint.expect(`The partitions of ${TOPIC} in the response to the ${what}`, indexes, all)
    for (const result of results) noHint.expectError(`The ${what}`, result, expected)
    return results
  }
}
