// Traces the members of groups: joins, assignments, leaves and evictions. The coordinator evicts a
// member silently, so the trace shows an eviction when a response reveals it.
import { subscribedTopics } from '../../../protocol/state/subscription.ts'
import { type EventFields, positionText, type TracedMember } from '../../addons/trace/events.ts'
import {
  assignmentIn,
  MEMBER_APIS,
  type MemberResult,
  type MemberRequest,
} from '../../diagnostics/consumers/members.ts'
import type { ArrivedRequest } from '../../broker/handlers/dispatch/interceptor.ts'
import type { Connection } from '../../net/connection.ts'
import { type ResponseListener, distinctTopics, errorOf, listText } from './api-tracer.ts'
import type { TraceRecorder } from './recorder.ts'

const MAX_MEMBERS = 10_000
const MAX_LISTED_MEMBERS = 20
const EVICTED = new Set(['UNKNOWN_MEMBER_ID', 'FENCED_MEMBER_EPOCH', 'FENCED_INSTANCE_ID'])

interface MemberResponse extends MemberResult {
  readonly members?: readonly { readonly memberId: string }[]
}

interface Member extends TracedMember {
  connection: Connection
}

export class MemberTracer {
  readonly #recorder: TraceRecorder
  /** By member ID. */
  readonly #members = new Map<string, Member>()
  readonly #watchedConnections = new WeakSet<Connection>()

  constructor(recorder: TraceRecorder) {
    this.#recorder = recorder
  }

  /** Returns undefined if the request is not about membership. */
  arrived(arrived: ArrivedRequest): ResponseListener | undefined {
    const { api, connection, clientId } = arrived
    if (!MEMBER_APIS.has(api.name)) return undefined
    const request = arrived.request as MemberRequest
    const { groupId: group, memberId, memberEpoch = 1, protocolType, protocols } = request
    const subscribed = request.subscribedTopicNames ?? this.#members.get(memberId)?.topics ?? []
    const member = { client: clientId ?? '', group, connection, topics: subscribed }
    const isLeaving = api.name === 'LeaveGroup' || memberEpoch < 0
    if (isLeaving) for (const one of [request, ...(request.members ?? [])]) this.#removeMember(one)
    else if (this.#members.has(memberId)) this.#track(memberId, member)
    const metadata = protocolType === 'consumer' ? protocols?.[0]?.metadata : undefined
    const topics = metadata ? subscribedTopics(metadata) : (request.subscribedTopicNames ?? [])
    return (result) => {
      const response = result as MemberResponse
      const error = errorOf(response.errorCode)
      if (error !== undefined) return this.#onError(arrived, member, error)
      if (isLeaving) return this.#add(member, { kind: 'leave', text: `Group ${group}` })
      if (api.name === 'JoinGroup' || memberEpoch === 0) {
        this.#evictAbsent(group, response.members ?? [])
        this.#track(response.memberId ?? memberId, { ...member, topics })
        const subscription = topics.length > 0 ? `, subscribed to ${listText(topics)}` : ''
        this.#add(member, { kind: 'join', text: `Group ${group}${subscription}`, topics })
      } else {
        // The member may have joined before the recording started.
        if (!this.#members.has(memberId)) this.#track(memberId, member)
        this.#recorder.heartbeat(member.client)
      }
      this.#onAssignment(arrived, member, response)
    }
  }

  /** Returns the first members that are connected. */
  connected(): TracedMember[] {
    return [...this.#members.values()]
      .filter(({ connection }) => connection.isServing())
      .slice(0, MAX_LISTED_MEMBERS)
      .map(({ client, group, topics }) => ({ client, group, topics }))
  }

  #onAssignment({ node }: ArrivedRequest, member: Member, response: MemberResponse): void {
    const partitions = assignmentIn(response, node.metadata.image())?.flatMap((one) =>
      one.partitions.map((partition) => ({ topic: one.topic, partition })),
    )
    if (partitions === undefined || response.activeTasks) return
    const list = listText(partitions.map(positionText)) || 'No partitions'
    const text = `${list} in group ${member.group}`
    this.#add(member, { kind: 'assign', text, topics: distinctTopics(partitions) })
  }

  /** Returns whether the error in the response to a member's request reveals its eviction. */
  noticeEviction({ api, request }: ArrivedRequest, error: string | null): boolean {
    const memberId = request.memberId ?? ''
    const member = this.#members.get(memberId)
    if (member === undefined || error === null || !EVICTED.has(error)) return false
    this.#removeMember({ memberId })
    const text = `From group ${member.group}: ${api.name} failed with ${error}`
    this.#add(member, { kind: 'eviction', text, error })
    return true
  }

  #onError(arrived: ArrivedRequest, { client, group }: Member, error: string): void {
    const { name } = arrived.api
    if (error === 'MEMBER_ID_REQUIRED' || this.noticeEviction(arrived, error)) return
    if (error === 'REBALANCE_IN_PROGRESS') {
      this.#recorder.fold({
        kind: 'rebalance',
        client,
        group,
        text: `The members of group ${group} must rejoin`,
      })
    } else {
      const text = `${name} for group ${group} failed: ${error}`
      this.#recorder.fold({ kind: 'error', client, group, name, text, error })
    }
  }

  /** The leader of a classic group receives the members of the new generation. */
  #evictAbsent(group: string, present: readonly { readonly memberId: string }[]): void {
    if (present.length === 0) return
    const ids = new Set(present.map(({ memberId }) => memberId))
    for (const [memberId, member] of this.#members) {
      if (member.group !== group || ids.has(memberId)) continue
      this.#removeMember({ memberId })
      const text = `From group ${group}, which has rebalanced without this member`
      this.#add(member, { kind: 'eviction', text })
    }
  }

  #track(memberId: string, member: Member): void {
    this.#members.set(memberId, member)
    if (this.#members.size > MAX_MEMBERS) this.#members.delete(this.#members.keys().next().value!)
    const { connection } = member
    if (this.#watchedConnections.has(connection)) return
    this.#watchedConnections.add(connection)
    connection.whenClosed(() => {
      for (const member of this.#members.values()) {
        if (member.connection !== connection) continue
        this.#add(member, { kind: 'disconnect', text: `Without leaving group ${member.group}` })
      }
    })
  }

  /** Keeps the members of an earlier test from appearing as evicted in the next. */
  clearDisconnected(): void {
    for (const [memberId, { connection }] of this.#members) {
      if (!connection.isServing()) this.#members.delete(memberId)
    }
  }

  #removeMember({ memberId }: { readonly memberId: string }): boolean {
    return this.#members.delete(memberId)
  }

  #add({ client, group }: Member, fields: EventFields): void {
    this.#recorder.add({ ...fields, client, group })
  }
}
