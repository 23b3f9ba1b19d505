// Concurrent offset commits. OffsetFetch must return one of the commits that can have been the
// last, and then keep returning it, also after a restart.
import { randomBelow, type Random, seededRandom } from '../../../../base/random.ts'
import { OffsetCommit, OffsetFetch } from '../../../../protocol/api/index.ts'
import type { Connection } from '../connection.ts'
import { noHint } from '../rule.ts'
import type { Setup } from '../scenario.ts'
import type { History } from './history.ts'

const CONNECTIONS = 8
/** The kill normally ends the commits long before this limit. */
const MAX_BURSTS_UNTIL_KILL = 100

interface Slot {
  readonly groupId: string
  readonly history: History
  candidates: number[]
}

export class Commits {
  readonly #setup: Setup
  readonly #histories: readonly History[]
  readonly #slots: Slot[] = []

  constructor(setup: Setup, histories: readonly History[]) {
    this.#setup = setup
    this.#histories = histories
  }

  /** Each burst commits for a new group, and for some earlier ones. */
  async race(bursts: number): Promise<void> {
    const { run, cluster, random } = this.#setup
    const connections = await cluster.connectMany(1, CONNECTIONS)
    run.note(`${CONNECTIONS} clients committed offsets concurrently`)
    for (let i = 0; i < bursts; i++) {
      const groupId = `audit-${this.#slots.length / this.#histories.length}`
      for (const history of this.#histories)
        this.#slots.push({ groupId, history, candidates: [-1] })
      const slots = this.#slots.slice(-2 * CONNECTIONS).reverse()
      await this.#burst(connections, slots, random)
      await this.#verify(connections[0]!, slots)
    }
    for (const connection of connections) connection.close()
  }

  async killWhileCommitting(): Promise<void> {
    const { run, cluster } = this.#setup
    const connections = await cluster.connectMany(1, CONNECTIONS)
    run.note(`${CONNECTIONS} clients kept committing offsets`)
    const committing = connections.map(async (connection, lane) => {
      const random = seededRandom(this.#setup.random.uint32())
      const slots = this.#slots.filter((_, i) => i % CONNECTIONS === lane)
      for (let i = 0; i < MAX_BURSTS_UNTIL_KILL && !connection.isClosed; i++) {
        await this.#burst([connection], slots, random)
      }
    })
    await run.together([...committing, run.pause(20).then(() => cluster.kill(1))])
  }

  async verify(): Promise<void> {
    const connection = this.#setup.cluster.connect(1)
    await this.#verify(connection, this.#slots)
    connection.close()
  }

  /** Commits twice to each slot, on neighboring connections. */
  async #burst(
    connections: readonly Connection[],
    slots: readonly Slot[],
    random: Random,
  ): Promise<void> {
    const commits = slots.map(async (slot, i) => {
      const offsets = [0, 1].map(() => randomBelow(random, 10 ** (1 + randomBelow(random, 12))))
      const stored = await Promise.all(
        offsets.map((offset, k) =>
          this.#commit(connections[(2 * i + k) % connections.length]!, slot, offset),
        ),
      )
      slot.candidates = stored.includes(true) ? offsets : [...slot.candidates, ...offsets]
    })
    await this.#setup.run.together(commits)
  }

  /** Resolves with false if the node was killed before it responded. */
  async #commit(
    connection: Connection,
    { groupId, history }: Slot,
    committedOffset: number,
  ): Promise<boolean> {
    const partitions = [
      { partitionIndex: history.partition, committedOffset, committedMetadata: '' },
    ]
    const request = {
      groupId,
      memberId: '',
      generationIdOrMemberEpoch: -1,
      topics: [{ name: history.topic, partitions }],
    }
    const response = await connection.callUnless(
      OffsetCommit,
      request,
      () => !this.#setup.cluster.isRunning(1),
    )
    if (response) onlyResult(`The OffsetCommit of ${groupId} for ${history.name}`, response.topics)
    return response !== undefined
  }

  async #verify(connection: Connection, slots: readonly Slot[]): Promise<void> {
    const checks = slots.map(async (slot) => {
      const { groupId, history, candidates } = slot
      const topics = [{ name: history.topic, partitionIndexes: [history.partition] }]
      const response = await connection.send(OffsetFetch, { groupId, topics }).response()
      const what = `The OffsetFetch of ${groupId} for ${history.name}`
      const { committedOffset } = onlyResult(what, response.topics)
      if (!candidates.includes(committedOffset)) {
        throw noHint.failure(
          'lost',
          `${what} returned ${committedOffset}, but the last commit was ${candidates.join(' or ')}.`,
        )
      }
      slot.candidates = [committedOffset]
    })
    await this.#setup.run.together(checks)
  }
}

function onlyResult<Result extends { readonly errorCode: number }>(
  what: string,
  topics: readonly { readonly partitions: readonly Result[] }[],
): Result {
  const results = topics.flatMap(({ partitions }) => partitions)
  noHint.expect(`${what}, number of results`, results.length, 1)
  noHint.expectError(what, results[0]!, 'NONE')
  return results[0]!
}
