// Members join and leave at the same moment. A broker may need any number of generations for that,
// but the members of each generation must agree on it.
import { minOf } from '../../../../base/arrays.ts'
import { randomBelow, type Random, seededRandom, shuffled } from '../../../../base/random.ts'
import { Heartbeat, JoinGroup, LeaveGroup, SyncGroup } from '../../../../protocol/api/index.ts'
import { errors } from '../../../../protocol/errors.ts'
import type { ResponseOf } from '../../../../protocol/schema/message.ts'
import type { Connection } from '../connection.ts'
import { LONG_MS } from '../orders.ts'
import { noHint, Rule } from '../rule.ts'
import type { Run } from '../run.ts'
import type { Setup } from '../scenario.ts'

const MEMBERS = 6
const LANES = 2
const WAVES = 3
const UNIQUE_ID = new Rule('Give each new member an ID that no other member of its group has had.')
const OLDEST_LEADS = new Rule('The oldest member is the group leader.')

type Joined = ResponseOf<typeof JoinGroup>

interface Member {
  readonly connection: Connection
  memberId: string
  generationId: number
  firstGeneration: number
}

export async function raceRebalances(
  { run, cluster, random }: Setup,
  groupsPerLane: number,
): Promise<void> {
  const connections = await cluster.connectMany(1, LANES * MEMBERS)
  run.note(
    `In each of ${LANES * groupsPerLane} groups, ${MEMBERS} members joined concurrently, and some were then replaced`,
  )
  const lanes = Array.from({ length: LANES }, async (_, lane) => {
    const own = seededRandom(random.uint32())
    for (let i = 0; i < groupsPerLane; i++) {
      const group = new RacingGroup(run, `team-${LANES * i + lane}`)
      await group.play(connections.slice(lane * MEMBERS, (lane + 1) * MEMBERS), own)
    }
  })
  await run.together(lanes)
  for (const connection of connections) connection.close()
}

class RacingGroup {
  readonly #run: Run
  readonly #groupId: string
  readonly #usedIds = new Set<string>()
  /** The responses of the current wave, by generation. */
  readonly #generations = new Map<number, { member: Member; metadata: string; joined: Joined }[]>()
  #leader = ''

  constructor(run: Run, groupId: string) {
    this.#run = run
    this.#groupId = groupId
  }

  async play(connections: readonly Connection[], random: Random): Promise<void> {
    let members = connections.map(newMember)
    for (let wave = 0; wave < WAVES; wave++) {
      const leaving = wave === 0 ? 0 : 1 + randomBelow(random, MEMBERS / 2)
      members = shuffled(random, members)
      const joins = members.map(async ({ connection, memberId }, i) => {
        if (i < leaving) {
          const left = await connection
            .send(LeaveGroup, { groupId: this.#groupId, memberId })
            .response()
          noHint.expectError(`A LeaveGroup for ${this.#groupId}`, left, 'NONE')
          members[i] = newMember(connection)
        }
        await this.#joinUntilComplete(members[i]!, `subscription ${wave}.${i}`)
      })
      await this.#run.together(joins)
      for (const generation of [...this.#generations.keys()].sort((a, b) => a - b))
        this.#checkGeneration(generation)
      this.#generations.clear()
    }
  }

  /** Each rebalance but the first is started by a new member, so MEMBERS rounds are enough. */
  async #joinUntilComplete(member: Member, metadata: string): Promise<void> {
    const groupId = this.#groupId
    const { connection } = member
    for (let round = 0; round <= MEMBERS; round++) {
      const { memberId, generationId, members } = await this.#join(member, metadata)
      const identity = { groupId, memberId, generationId }
      const who = `${memberId} in generation ${generationId} of ${groupId}`
      const shareOf = (id: string) => `for ${id} in generation ${generationId}`
      const assignments = members.map((member) => ({
        memberId: member.memberId,
        assignment: Buffer.from(shareOf(member.memberId)),
      }))
      const synced = await connection.send(SyncGroup, { ...identity, assignments }).response()
      const isComplete = this.#generations
        .get(generationId)!
        .some(({ joined }) => joined.members.length >= MEMBERS)
      if (!isComplete && synced.errorCode === errors.REBALANCE_IN_PROGRESS) continue
      noHint.expectError(`The SyncGroup of ${who}`, synced, 'NONE')
      noHint.expect(
        `The assignment of ${who}`,
        Buffer.from(synced.assignment).toString(),
        shareOf(memberId),
      )
      await this.#run.waitFor(
        `the rebalance that adds the other members to ${groupId}`,
        async () => {
          const response = await connection.send(Heartbeat, identity).response()
          if (!isComplete && response.errorCode === errors.REBALANCE_IN_PROGRESS) return true
          noHint.expectError(`The Heartbeat of ${who}`, response, 'NONE')
          return isComplete
        },
      )
      if (isComplete) return
    }
    throw noHint.failure(
      'wrong-response',
      `${groupId} keeps rebalancing, and no generation has all ${MEMBERS} members.`,
    )
  }

  async #join(member: Member, metadata: string): Promise<Joined> {
    const groupId = this.#groupId
    const request = {
      groupId,
      memberId: member.memberId,
      sessionTimeoutMs: LONG_MS,
      rebalanceTimeoutMs: LONG_MS,
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: Buffer.from(metadata) }],
    }
    const joined = await member.connection.send(JoinGroup, request).response()
    const { memberId, generationId } = joined
    noHint.expectError(`A JoinGroup for ${groupId}`, joined, 'NONE')
    const peers = this.#generations.get(generationId) ?? []
    if (member.memberId === '') {
      if (this.#usedIds.has(memberId)) {
        // In generation 1, the broker may instead have created the group twice.
        throw (generationId > 1 ? UNIQUE_ID : noHint).failure(
          'wrong-response',
          `Two members of ${groupId} got the ID "${memberId}".`,
        )
      }
      this.#usedIds.add(memberId)
      member.memberId = memberId
      member.firstGeneration = generationId
    }
    noHint.expect(`The ID of a member that joined ${groupId} again`, memberId, member.memberId)
    if (generationId <= member.generationId) {
      throw noHint.failure(
        'wrong-response',
        `${memberId} of ${groupId} got generation ${generationId} after ${member.generationId}.`,
      )
    }
    member.generationId = generationId
    noHint.expect(
      `The leader of generation ${generationId} of ${groupId}`,
      joined.leader,
      peers[0]?.joined.leader ?? joined.leader,
    )
    this.#generations.set(generationId, [...peers, { member, metadata, joined }])
    return joined
  }

  #checkGeneration(generation: number): void {
    const peers = this.#generations.get(generation)!
    const where = `generation ${generation} of ${this.#groupId}`
    const { leader } = peers[0]!.joined
    const all = peers.map(({ member, metadata }) => `${member.memberId}: ${metadata}`).sort()
    for (const { joined } of peers) {
      const listedMembers = joined.members.map(
        (one) => `${one.memberId}: ${Buffer.from(one.metadata).toString()}`,
      )
      noHint.expect(
        `The members that ${joined.memberId} got in ${where}`,
        listedMembers.sort(),
        joined.memberId === leader ? all : [],
      )
    }
    const first = minOf(peers.map(({ member }) => member.firstGeneration))
    const oldest = peers
      .filter(({ member }) => member.firstGeneration === first)
      .map(({ member }) => member.memberId)
    const allowed = oldest.includes(this.#leader) ? [this.#leader] : oldest
    if (!allowed.includes(leader)) {
      throw OLDEST_LEADS.failure(
        'wrong-response',
        `${leader} leads ${where}, but ${allowed[0]} joined earlier.`,
      )
    }
    this.#leader = leader
  }
}

function newMember(connection: Connection): Member {
  return { connection, memberId: '', generationId: 0, firstGeneration: 0 }
}
