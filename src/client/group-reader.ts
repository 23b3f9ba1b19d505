// Reads topics as a member of a group, and commits as Java's consumer does: its position in every
// partition that it owns, also where it has read nothing and behind markers and aborted records.
// Outlives brokers that go away. Knows nothing of what becomes of the records.
import { errors } from '../../protocol/errors.ts'
import type { Codecs } from '../../protocol/records/index.ts'
import { PeerError } from '../net/peer.ts'
import { LoginRefused } from '../net/session.ts'
import type { Client } from './client.ts'
import { consume, type ConsumedRecord, type StartingPoint, startingOffsets } from './consume.ts'
import type { ConsumerProtocolMember } from './consumer-protocol-member.ts'
import { ClientError, KafkaError } from './errors.ts'
import type { Assignment, GroupMember } from './group-member.ts'
import { commitPlaces, type CommittedPlace, committedPlaces, NO_EPOCH } from './group-offsets.ts'

type Member = GroupMember | ConsumerProtocolMember
/** By topic and partition. */
type Positions = Map<string, Map<number, CommittedPlace>>

export interface GroupReaderOptions {
  readonly groupId: string
  /** One topic, which is created if the brokers allow it, or a test for all topics. */
  readonly topics: string | ((name: string, isInternal: boolean) => boolean)
  readonly memberFor: (topics: readonly string[]) => Member
  /** auto.offset.reset, asked each time that it is needed; undefined is `none`. */
  readonly reset: () => StartingPoint | undefined
  /** enable.auto.commit. */
  readonly commits: boolean
  readonly onlyCommitted: boolean
  readonly codecs: Codecs
  /** Ends the reading. */
  readonly signal: AbortSignal
  /** Resolves with how many of the records were taken. Fewer than all only with `signal` aborted. */
  readonly take: (records: readonly ConsumedRecord[]) => Promise<number>
  /** A failure after which the reading goes on. */
  readonly warn: (sentence: string) => void
}

/** The group has no offset in these partitions, and auto.offset.reset is `none`. */
export class NoOffset extends Error {
  override readonly name = 'NoOffset'
  readonly partitions: readonly string[]

  constructor(partitions: readonly string[]) {
    super(`no offset for ${partitions.join(', ')}`)
    this.partitions = partitions
  }
}

const HEARTBEAT_MS = 3000
/** New topics and partitions are looked for at every so many heartbeats. */
const BEATS_PER_LOOK = 5
const FIRST_RETRY_MS = 50
const LONGEST_RETRY_MS = 1000
/** The fetches of all topics share one connection, on which a heartbeat waits behind them. */
const FETCH_ROUND_MS = 500

export class GroupReader {
  readonly #client: Client
  readonly #options: GroupReaderOptions
  #member: Member | undefined
  /** The topics with their numbers of partitions, as they were when the member was made. */
  #subscribed = ''
  /** Of the last assignment: the next offset to take. */
  #positions: Positions = new Map()
  #retryMs = FIRST_RETRY_MS

  constructor(client: Client, options: GroupReaderOptions) {
    this.#client = client
    this.#options = options
  }

  /** Settles when the signal is aborted and the member has committed and left. Rejects with
   * NoOffset, KafkaError, ClientError. */
  async read(): Promise<void> {
    try {
      while (!this.#options.signal.aborted) {
        await this.#readAssignment().catch((error: unknown) => this.#waitOut(error))
      }
    } finally {
      await this.#leave()
    }
  }

  async #waitOut(error: unknown): Promise<void> {
    if (!isPassing(error)) throw error
    const ms = this.#retryMs
    this.#retryMs = Math.min(2 * ms, LONGEST_RETRY_MS)
    // Once for each outage, and not for a topic that is just being created.
    if (ms < LONGEST_RETRY_MS && this.#retryMs === LONGEST_RETRY_MS) {
      this.#options.warn(`${error.message}. Trying again.`)
    }
    await this.#client.sleep(ms)
  }

  /** Joins, and reads until the group shares out anew or the reading ends. */
  async #readAssignment(): Promise<void> {
    const member = await this.#subscribe()
    const assignment = await member.join()
    this.#positions = await this.#startsOf(assignment)
    const over = new AbortController()
    const signal = AbortSignal.any([over.signal, this.#options.signal])
    try {
      // At once: a process that is killed now must not begin at a later end next time.
      await this.#commit()
      const reads = Array.from(this.#positions.keys(), (topic) => this.#readTopic(topic, signal))
      const works = [this.#beat(member, signal), ...reads]
      const ends = await Promise.allSettled(works.map((work) => work.finally(() => over.abort())))
      for (const end of ends) if (end.status === 'rejected') throw end.reason
    } finally {
      await this.#commit()
    }
  }

  async #subscribe(): Promise<Member> {
    const topics = await this.#topics()
    const subscribed = JSON.stringify(topics)
    if (this.#member !== undefined && subscribed === this.#subscribed) return this.#member
    await this.#leave()
    this.#subscribed = subscribed
    this.#member = this.#options.memberFor(topics.map(([name]) => name))
    return this.#member
  }

  async #topics(): Promise<(readonly [name: string, partitions: number])[]> {
    const wanted = this.#options.topics
    const isOne = typeof wanted === 'string'
    const { topics } = await this.#client.metadata(isOne ? [wanted] : null, isOne)
    const errorCode = isOne ? topics[0]!.errorCode : errors.NONE
    if (isOne && errorCode !== errors.NONE) throw new KafkaError(errorCode, `topic ${wanted}`)
    return topics
      .filter(({ name, isInternal }) => isOne || wanted(name!, isInternal))
      .map(({ name, partitions }) => [name!, partitions.length] as const)
      .sort(([one], [other]) => (one < other ? -1 : 1))
  }

  async #startsOf(assignment: Assignment): Promise<Positions> {
    const { groupId, reset, onlyCommitted } = this.#options
    const committed = await committedPlaces(this.#client, groupId)
    const starts: Positions = new Map()
    const undefinedOnes: string[] = []
    for (const [topic, partitions] of assignment) {
      if (partitions.length === 0) continue
      // It may have more partitions by now.
      this.#client.forget(topic)
      const places = new Map<number, CommittedPlace>()
      starts.set(topic, places)
      for (const partition of partitions) {
        // The member's own position is ahead where it does not commit, or could not.
        const [furthest] = [committed, this.#positions]
          .flatMap((known) => known.get(topic)?.get(partition) ?? [])
          .sort((one, other) => other.offset - one.offset)
        if (furthest !== undefined && furthest.offset >= 0) places.set(partition, furthest)
      }
      const fresh = partitions.filter((partition) => !places.has(partition))
      const from = reset()
      if (from === undefined) undefinedOnes.push(...fresh.map((one) => `${topic}-${one}`))
      if (from === undefined || fresh.length === 0) continue
      const rule = { from, committed: onlyCommitted }
      for (const [partition, offset] of await startingOffsets(this.#client, topic, fresh, rule)) {
        places.set(partition, { offset, leaderEpoch: NO_EPOCH })
      }
    }
    if (undefinedOnes.length > 0) throw new NoOffset(undefinedOnes)
    return starts
  }

  async #readTopic(topic: string, signal: AbortSignal): Promise<void> {
    const { codecs, onlyCommitted, reset, take } = this.#options
    const places = this.#positions.get(topic)!
    const batches = consume(this.#client, topic, {
      from: new Map(Array.from(places, ([partition, { offset }]) => [partition, offset])),
      partitions: [...places.keys()],
      follow: true,
      committed: onlyCommitted,
      maxWaitMs: Math.ceil(FETCH_ROUND_MS / this.#positions.size),
      codecs,
      signal,
      reset,
      moved: (partition, place) => places.set(partition, place),
    })
    for await (const records of batches) {
      // The next owner may be reading these records already.
      if (signal.aborted) return
      const count = await take(records)
      for (const { partition, offset } of records.slice(0, count)) {
        places.set(partition, { offset: offset + 1, leaderEpoch: NO_EPOCH })
      }
      if (count < records.length) return
    }
  }

  /** Heartbeats and commits until the member has to join again. */
  async #beat(member: Member, signal: AbortSignal): Promise<void> {
    for (let beats = 1; ; beats++) {
      await this.#sleep(HEARTBEAT_MS, signal)
      if (signal.aborted || !(await member.heartbeat())) return
      this.#retryMs = FIRST_RETRY_MS
      await this.#commit()
      if (beats % BEATS_PER_LOOK !== 0) continue
      if (JSON.stringify(await this.#topics()) !== this.#subscribed) return
    }
  }

  #sleep(ms: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#client
    if (signal.aborted) return Promise.resolve()
    return new Promise((resolve) => {
      const wake = (): void => {
        alarm.cancel()
        signal.removeEventListener('abort', wake)
        resolve()
      }
      const alarm = clock.at(clock.monotonic() + ms, wake)
      signal.addEventListener('abort', wake)
    })
  }

  /** A commit that fails costs no record, so the reading goes on. */
  async #commit(): Promise<void> {
    const { groupId, commits, warn } = this.#options
    if (!commits || this.#member === undefined || this.#positions.size === 0) return
    try {
      await commitPlaces(this.#client, groupId, this.#positions, this.#member.committer())
    } catch (error) {
      if (!(error instanceof KafkaError) && !isPassing(error)) throw error
      warn(`The offsets of group ${groupId} were not committed: ${error.message}.`)
    }
  }

  /** A member that cannot say goodbye is expelled when its session ends. */
  async #leave(): Promise<void> {
    const member = this.#member
    this.#member = undefined
    await member?.leave().catch((error: unknown) => {
      if (!isPassing(error)) throw error
    })
  }
}

/** Whether trying again may help. */
function isPassing(error: unknown): error is KafkaError | ClientError | PeerError {
  if (error instanceof KafkaError) return error.isRetriable
  if (error instanceof ClientError) return error.code === 'NO_BROKER'
  if (!(error instanceof PeerError)) return false
  return error.code !== 'MALFORMED_REPLY' && !(error.cause instanceof LoginRefused)
}
