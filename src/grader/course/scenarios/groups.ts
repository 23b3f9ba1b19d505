// Stage 4: the classic group protocol, and committed offsets.
import { FindCoordinator, type JoinGroup } from '../../../../protocol/api/index.ts'
import type { ErrorName } from '../../../../protocol/errors.ts'
import type { ResponseOf } from '../../../../protocol/schema/message.ts'
import { CheckFailure } from '../../failure.ts'
import { GroupMember } from '../group-member.ts'
import { HOST } from '../ports.ts'
import { noHint, Rule } from '../rule.ts'
import type { Run } from '../run.ts'
import type { Scenarios, Setup } from '../scenario.ts'
import { expectAdvertised } from './wire-protocol.ts'

const SESSION_MS = 1200
/** A shorter session may end before a stalled thread of the broker has read a SyncGroup. */
const SAFE_SESSION_MS = 4 * SESSION_MS
const REBALANCE_MS = 1000
const BRIEF_MS = 250
const EXPIRY = new Rule(
  'Remove a member that is silent for its sessionTimeoutMs, and rebalance without it.',
)

export const GROUPS: Scenarios = {
  'Members join and leave': membership,
  'Members offer different protocols': protocols,
  'A member leaves during a rebalance': leaveWhileJoining,
  'A member crashes': sessionTimeout,
  'A member does not join again': rebalanceTimeout,
  'Committed offsets survive a restart': commits,
  'Three members come and go': threeMembers,
}

async function membership(setup: Setup): Promise<void> {
  const { run, cluster } = setup
  await expectAdvertised(setup, 4)
  const coordinator = new Rule("FindCoordinator returns the first broker of the controller's list.")
  const found = await cluster.call(1, FindCoordinator, { key: 'billing' })
  noHint.expectError('FindCoordinator', found, 'NONE')
  coordinator.expect(
    'The coordinator',
    [found.nodeId, found.host, found.port],
    [1, HOST, cluster.portOf(1)],
  )

  const a = new GroupMember(cluster, 'A')
  const b = new GroupMember(cluster, 'B')
  await joinAlone(a)
  new Rule('The first generation is 1.').expect('The generation', a.generationId, 1)
  await joinAlone(new GroupMember(cluster, 'X', { groupId: 'shipping' }))
  await a.expectHeartbeat('NONE')
  await joinSecond(run, a, b)
  run.note('All members have joined, and the group is waiting for the assignments')
  await b.expectHeartbeat('NONE')

  const holding = new Rule(
    "Hold a member's SyncGroup until the group leader has sent the assignments, and then " +
      'return its own.',
  )
  const waiting = b.sendSync()
  await run.pause()
  await a.sendSync([a, b]).response()
  await holding.explains(waiting.response(), 'hung', 'wrong-response')

  const leaving = new Rule('LeaveGroup removes the member at once, and starts a rebalance.')
  await a.leave()
  await leaving.explains(b.expectHeartbeat('REBALANCE_IN_PROGRESS'), 'wrong-response')
  await joinAlone(b)
  const unknownMembers = new Rule(
    'Reject a member ID that is not in the group, before you look at the generation.',
  )
  await unknownMembers.explains(a.expectHeartbeat('UNKNOWN_MEMBER_ID'), 'wrong-response')
  await unknownMembers.explains(a.sendSync([], 'UNKNOWN_MEMBER_ID').response(), 'wrong-response')
  await unknownMembers.explains(a.sendJoin('UNKNOWN_MEMBER_ID').response(), 'wrong-response')
  await unknownMembers.explains(a.leave('UNKNOWN_MEMBER_ID'), 'wrong-response')
}

async function protocols({ run, cluster }: Setup): Promise<void> {
  const a = new GroupMember(cluster, 'A', { protocols: ['range', 'roundrobin'] })
  const b = new GroupMember(cluster, 'B', { protocols: ['sticky', 'roundrobin'] })
  await joinAlone(a)
  const common = new Rule(
    'Reject a member that shares no protocol with the group, and start no rebalance.',
  )
  const other = new GroupMember(cluster, 'X', { protocols: ['sticky'] })
  await common.explains(
    other.sendJoin('INCONSISTENT_GROUP_PROTOCOL').response(),
    'hung',
    'wrong-response',
  )
  await common.explains(a.expectHeartbeat('NONE'), 'wrong-response')
  await joinSecond(run, a, b, 'roundrobin')

  const interrupting = new Rule(
    'When a rebalance starts, end every waiting SyncGroup with REBALANCE_IN_PROGRESS.',
  )
  const waiting = b.sendSync([], 'REBALANCE_IN_PROGRESS')
  await run.pause()
  await a.leave()
  await interrupting.explains(waiting.response(), 'hung', 'wrong-response')
}

async function leaveWhileJoining({ run, cluster }: Setup): Promise<void> {
  const a = new GroupMember(cluster, 'A')
  const b = new GroupMember(cluster, 'B')
  await joinAlone(a)
  await joinSecond(run, a, b)
  const unassigned = new Rule(
    'A member gets empty bytes if the leader assigned it nothing in this generation.',
  )
  await unassigned.explains(a.sendSync([b]).response(), 'wrong-response')
  await b.sendSync().response()
  await b.leave()
  const tooLate = new Rule(
    'Reject a SyncGroup with REBALANCE_IN_PROGRESS while members have to join.',
  )
  await tooLate.explains(
    a.sendSync([a], 'REBALANCE_IN_PROGRESS').response(),
    'hung',
    'wrong-response',
  )
  await joinAlone(a)

  const completing = new Rule(
    'Complete a rebalance when the last member that it was waiting for has left.',
  )
  const c = new GroupMember(cluster, 'C')
  const waiting = c.sendJoin()
  await a.heartbeatUntilRebalance()
  await a.leave()
  expectLeader(await completing.explains(waiting.response(), 'hung'), [c], 'range')
}

async function threeMembers({ cluster }: Setup): Promise<void> {
  const member = (name: string, ...names: string[]) =>
    new GroupMember(cluster, name, { protocols: names })
  const a = member('A', 'range', 'sticky', 'roundrobin')
  const b = member('B', 'roundrobin', 'sticky', 'range')
  const c = member('C', 'roundrobin', 'sticky')
  const d = member('D', 'sticky', 'roundrobin')
  await joinAlone(a)
  await rebalance([a, b], 'range')
  await rebalance([a, b, c], 'sticky')
  await member('X', 'range').sendJoin('INCONSISTENT_GROUP_PROTOCOL').response()
  await c.sendJoin('INCONSISTENT_GROUP_PROTOCOL', ['custom']).response()
  await rebalance([a, b, c], 'sticky')
  await a.leave()
  await rebalance([b, c], 'roundrobin')
  await rebalance([b, c, d], 'roundrobin')
  for (const one of [b, c]) await one.leave()
  expectLeader(await d.sendJoin('NONE', ['custom']).response(), [d], 'custom')
  await d.sendSync([a]).response()
  await d.leave()
  await d.commit([1], 'UNKNOWN_MEMBER_ID')
  await member('X').commit([1])
  await joinAlone(member('E', 'range'))
}

/** The members are listed by age, and join in the opposite order. */
async function rebalance(members: readonly GroupMember[], protocol: string): Promise<void> {
  const [leader, ...others] = members
  const waiting = []
  for (const follower of others.toReversed()) {
    waiting.push(follower.sendJoin())
    await leader!.heartbeatUntilRebalance()
  }
  const joined = await leader!.sendJoin().response()
  for (const pending of waiting) await pending.response()
  expectLeader(joined, members, protocol)
  await leader!.sendSync(members).response()
  for (const one of others) await one.sendSync().response()
}

/**
 * If the machine stalls, the broker is right to end a session, so this retries with a longer
 * one.
 */
async function sessionTimeout(setup: Setup): Promise<void> {
  const { run, cluster } = setup
  for (let sessionMs = SESSION_MS; ; sessionMs *= 2) {
    const renewals = new Renewals(run)
    try {
      await keepSession(setup, sessionMs, renewals)
      break
    } catch (error) {
      const isExcused =
        error instanceof CheckFailure &&
        error.failure.reason === 'wrong-response' &&
        (renewals.longestGapMs > sessionMs / 2 ||
          (renewals.isUnconfirmed && sessionMs < SAFE_SESSION_MS))
      if (!isExcused) throw error
      run.note(
        'B may have been too slow to keep its session, so Samsa started again with a new group',
      )
    }
  }

  const a = new GroupMember(cluster, 'C')
  await joinAlone(a)
  const waiting = new GroupMember(cluster, 'D', { sessionTimeoutMs: BRIEF_MS }).sendJoin()
  await a.heartbeatUntilRebalance()
  await a.sendJoin().response()
  await waiting.response()
  run.note(`D crashed before its first Heartbeat, with a session timeout of ${BRIEF_MS} ms`)
  await EXPIRY.explains(a.heartbeatUntilRebalance(), 'hung')
}

async function keepSession(
  { run, cluster }: Setup,
  sessionMs: number,
  renewals: Renewals,
): Promise<void> {
  const groupId = `billing-${sessionMs}`
  const a = new GroupMember(cluster, 'A', { groupId })
  const b = new GroupMember(cluster, 'B', { groupId, sessionTimeoutMs: sessionMs })
  const outwait = async () => {
    await run.pause(1.3 * sessionMs)
    run.note(`B has waited for longer than its session timeout of ${sessionMs} ms`)
    renewals.resume()
  }
  const heartbeats = async (expected: ErrorName) => {
    run.note('B sent a Heartbeat every 100 ms')
    for (const end = run.nowMs + 1.3 * sessionMs; run.nowMs < end; await run.pause(100)) {
      await renewals.renew(() => b.expectHeartbeat(expected))
    }
  }
  await joinAlone(a)
  const joining = b.sendJoin()
  await a.heartbeatUntilRebalance()
  await outwait()
  const joined = await a.sendJoin().response()
  noHint.expect('The number of members', joined.members.length, 2)
  await joining.response()
  await run.pause(BRIEF_MS)
  const syncing = b.sendSync()
  renewals.isUnconfirmed = true
  // This round trip shows whether the broker was running when the SyncGroup of B arrived.
  await renewals.renew(() => a.expectHeartbeat('NONE'))
  await outwait()
  await a.sendSync([a, b]).response()
  await syncing.response()
  renewals.isUnconfirmed = false
  await run.pause(BRIEF_MS)
  await heartbeats('NONE')
  const rejoining = a.sendJoin()
  await renewals.renew(() => b.heartbeatUntilRebalance())
  await heartbeats('REBALANCE_IN_PROGRESS')
  run.note('B crashed')
  await run.pause(sessionMs)
  expectLeader(await EXPIRY.explains(rejoining.response(), 'hung'), [a], 'range')
}

async function rebalanceTimeout({ run, cluster }: Setup): Promise<void> {
  const timeout = new Rule(
    "Wait for the group's largest rebalanceTimeoutMs. Then remove the members that have not " +
      'joined again, and continue without them.',
  )
  for (const [i, [ofA, ofB]] of (
    [
      [BRIEF_MS, REBALANCE_MS],
      [REBALANCE_MS, BRIEF_MS],
    ] as const
  ).entries()) {
    const groupId = `billing-${i + 1}`
    const a = new GroupMember(cluster, 'A', { groupId, rebalanceTimeoutMs: ofA })
    const b = new GroupMember(cluster, 'B', { groupId, rebalanceTimeoutMs: ofB })
    await a.sendJoin().response()
    await a.sendSync([a]).response()
    // A timer that is left over from the first rebalance would end the second one early.
    await run.pause(BRIEF_MS)
    run.note(
      `The rebalance timeouts are ${ofA} ms for A, which does not join again, and ${ofB} ms for B`,
    )
    const sentAt = run.nowMs
    const joined = await timeout.explains(b.sendJoin().response(), 'hung')
    if (run.nowMs - sentAt < 0.9 * REBALANCE_MS) {
      throw timeout.failure(
        'wrong-response',
        `The rebalance ended before ${REBALANCE_MS} ms had passed.`,
      )
    }
    await a.expectHeartbeat('UNKNOWN_MEMBER_ID')
    expectLeader(joined, [b], 'range')
  }
  await joinDuringRebalance(cluster)
}

/** New members keep arriving, each before the timeout has passed since the previous one. */
async function joinDuringRebalance(cluster: Setup['cluster']): Promise<void> {
  const { run } = cluster
  const options = { groupId: 'billing-3', rebalanceTimeoutMs: REBALANCE_MS }
  const absent = new GroupMember(cluster, 'A', options)
  await absent.sendJoin().response()
  await absent.sendSync([absent]).response()
  const first = new GroupMember(cluster, 'B', options).sendJoin()
  const what = `a rebalance with a timeout of ${REBALANCE_MS} ms to end while more members joined`
  let count = 0
  await run.waitFor(what, async () => {
    await run.context.pause(BRIEF_MS)
    if (first.hasResponse()) return true
    new GroupMember(cluster, `C${++count}`, options).sendJoin()
    return false
  })
  await first.response()
}

async function commits({ cluster }: Setup): Promise<void> {
  const a = new GroupMember(cluster, 'A')
  const b = new GroupMember(cluster, 'B')
  const tool = new GroupMember(cluster, 'X', { groupId: 'shipping' })
  await joinAlone(a)
  const lastCommit = new Rule(
    'Keep the last commit of each group and partition, and return -1 if there is none.',
  )
  await a.expectCommitted([-1, -1])
  await a.commit([7, 0])
  await a.commit([5])
  await lastCommit.explains(a.expectCommitted([5, 0]), 'wrong-response')
  await lastCommit.explains(tool.expectCommitted([-1, -1]), 'wrong-response')
  const standalone = new Rule(
    'Accept a commit with generation -1 only if the group has no members.',
  )
  await standalone.explains(tool.commit([2]), 'wrong-response')
  await standalone.explains(b.commit([99], 'UNKNOWN_MEMBER_ID'), 'wrong-response')

  const lateCommit = new Rule(
    'A member can still commit during a rebalance, before it joins again.',
  )
  const { generationId } = a
  const waiting = b.sendJoin()
  await a.heartbeatUntilRebalance()
  await lateCommit.explains(a.commit([6]), 'wrong-response')
  await a.sendJoin().response()
  await waiting.response()
  await a.sendSync([a, b]).response()

  const fencing = new Rule('Reject a request from any generation but the current one.')
  a.generationId = generationId
  await fencing.explains(a.commit([99], 'ILLEGAL_GENERATION'), 'wrong-response')
  await fencing.explains(a.expectHeartbeat('ILLEGAL_GENERATION'), 'wrong-response')
  await fencing.explains(a.sendSync([], 'ILLEGAL_GENERATION').response(), 'wrong-response')
  a.generationId += 100
  await fencing.explains(a.commit([99], 'ILLEGAL_GENERATION'), 'wrong-response')
  await fencing.explains(a.expectHeartbeat('ILLEGAL_GENERATION'), 'wrong-response')
  await a.expectCommitted([6, 0])
  await tool.commit([2 ** 40])
  await tool.expectCommitted([2 ** 40])
  await tool.commit([2])

  const durable = new Rule(
    'After a restart, return the last acknowledged commit of each group and partition.',
  )
  await cluster.kill(1)
  await cluster.restart(1)
  await durable.explains(a.expectCommitted([6, 0]), 'wrong-response')
  await durable.explains(tool.expectCommitted([2, -1]), 'wrong-response')
}

async function joinAlone(member: GroupMember): Promise<void> {
  expectLeader(await member.sendJoin().response(), [member], 'range')
  await member.sendSync([member]).response()
}

async function joinSecond(run: Run, first: GroupMember, second: GroupMember, protocol = 'range') {
  const barrier = new Rule(
    'Hold a JoinGroup until all members have joined again. Meanwhile, respond to their heartbeats ' +
      'with REBALANCE_IN_PROGRESS.',
  )
  const waiting = second.sendJoin()
  if (await run.until(waiting.hasResponse, 300)) {
    await waiting.response()
    const message = `${second.name} joined a generation before ${first.name} had joined again.`
    throw barrier.failure('wrong-response', message)
  }
  await first.heartbeatUntilRebalance()
  const ofFirst = await first.sendJoin().response()
  const ofSecond = await waiting.response()
  expectLeader(ofFirst, [first, second], protocol)
  for (const field of ['generationId', 'leader', 'protocolName'] as const) {
    barrier.expect(`The ${field} that ${second.name} got`, ofSecond[field], ofFirst[field])
  }
  barrier.expect(`The number of members that ${second.name} got`, ofSecond.members.length, 0)
}

/** Checks the response that the first of `members` got. */
function expectLeader(
  joined: ResponseOf<typeof JoinGroup>,
  members: readonly GroupMember[],
  protocol: string,
): void {
  const nameOf = (id: string) => members.find(({ memberId }) => memberId === id)?.name ?? id
  const election = new Rule(
    'The oldest member is the group leader. Choose its first protocol that all members offer.',
  )
  const ids = new Set(members.map(({ memberId }) => memberId))
  noHint.expect('The number of different member IDs', ids.size, members.length)
  if (!ids.has(joined.leader))
    throw noHint.failure(
      'wrong-response',
      `The leader "${joined.leader}" is not a member of the group.`,
    )
  election.expect('The group leader', nameOf(joined.leader), members[0]!.name)
  election.expect('The protocol', joined.protocolName, protocol)
  const actual = joined.members.map(
    (one) => `${nameOf(one.memberId)}: ${Buffer.from(one.metadata).toString()}`,
  )
  const expected = members.map(({ name }) => `${name}: ${name}/${protocol}`)
  noHint.expect('The members and their metadata', actual.sort(), expected)
}

/** Measures how long a member can have seemed silent to the broker. */
class Renewals {
  longestGapMs = 0
  /** Whether the session depends on a request that the broker may not have read yet. */
  isUnconfirmed = false
  readonly #run: Run
  #renewedAt = 0

  constructor(run: Run) {
    this.#run = run
  }

  /** Call this before the response that restarts the session can be sent. */
  resume(): void {
    this.#renewedAt = this.#run.nowMs
  }

  async renew(request: () => Promise<void>): Promise<void> {
    const sentAt = this.#run.nowMs
    try {
      await request()
    } finally {
      this.longestGapMs = Math.max(this.longestGapMs, this.#run.nowMs - this.#renewedAt)
      this.#renewedAt = sentAt
    }
  }
}
