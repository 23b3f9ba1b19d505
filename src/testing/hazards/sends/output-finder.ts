// Decides whether a write is an application's output for an input. No request says so, and tests
// often share the application's client ID, so most of these rules exclude the tests' own writes.
import { maskedTopic } from '../../output/masking.ts'
import { type HazardContext, MAX_TRACKED } from '../behavior.ts'
import type { Commit } from '../commits.ts'
import type { HazardSkip } from '../hazard.ts'
import type { HeldRange, HeldRecords } from '../held-records.ts'
import type { PartitionWrite } from '../partition-write.ts'
import { readerName } from '../wording.ts'
import type { RecentCommits } from './recent-commits.ts'
import { stemOf } from './rescues.ts'

export interface Output {
  readonly write: PartitionWrite
  /** The possible inputs that arrived during the current test, the most likely first. */
  readonly inputs: readonly HeldRange[]
  /** All possible inputs, including those that `commits` cover. */
  readonly held: readonly HeldRange[]
  /** The commits that have overtaken the write. */
  readonly commits: readonly Commit[]
  /** Whether the producer has written input too, as when tests use its KafkaTemplate. */
  readonly isProducerShared: boolean
  /** Why the write may be test input after all, should an unspared group read its topic later. */
  readonly doubt: string | undefined
}

interface TopicWriters {
  /** For each connection that has written, the number of its writes that had no input. */
  readonly connections: WeakMap<object, number>
  readonly clientIds: Set<string>
  /** The `stemOf` each client that has written without an input. */
  readonly feeders: Set<string>
  /** Whether the topic has been the input or the output of a write. It then needs no skip. */
  isPaired: boolean
  takeSkipBack?: () => void
}

export class OutputFinder {
  readonly #context: HazardContext
  readonly #held: HeldRecords
  readonly #recent: RecentCommits
  readonly #topics = new Map<string, TopicWriters>()
  readonly #readTopics = new Set<string>()

  constructor(context: HazardContext, held: HeldRecords, recent: RecentCommits) {
    this.#context = context
    this.#held = held
    this.#recent = recent
  }

  /** Called when a consumer that is not spared has received records, with or without a group. */
  wasRead(topic: string): void {
    if (this.#readTopics.size < MAX_TRACKED) this.#readTopics.add(topic)
  }

  /** Must be called for every write. Records a skip if the write may or may not be an output. */
  find(write: PartitionWrite): Output | undefined {
    const context = this.#context
    const { topic, clientId, source } = write
    const writers = this.#writersOf(topic)
    if (writers === undefined) return undefined
    const { held, commits, isLate } = this.#possibleInputs(write)
    const inputs = this.#ofCurrentTest(write, held)
    const [input] = inputs
    const unprompted = writers.connections.get(source.arrived.connection) ?? 0
    writers.connections.set(source.arrived.connection, unprompted + (input ? 0 : 1))
    if (writers.clientIds.size < MAX_TRACKED) {
      writers.clientIds.add(clientId)
      if (!input && !context.sparesClient(write)) writers.feeders.add(stemOf(clientId))
    }
    if (!input || !context.selectsClient(write) || !context.selectsTopic(topic)) return undefined

    const isProducerShared =
      this.#topics.get(input.topic)?.connections.has(source.arrived.connection) === true
    // A test that waits for the commit continues while the response is still being delayed.
    if (isLate && isProducerShared) return undefined
    const evidence = this.#evidenceOfTestInput(write, input, isLate)
    const doubt = evidence && possibleInput(evidence, topic)
    const output = { write, inputs, held, commits, isProducerShared, doubt }
    const skip = this.#obstacle(output, writers)
    const inputWriters = this.#writersOf(input.topic)
    if (inputWriters !== undefined) inputWriters.isPaired = true
    if (skip !== undefined) {
      if (!writers.isPaired) writers.takeSkipBack ??= context.skip({ ...skip, clientId, topic })
      return undefined
    }
    writers.isPaired = true
    writers.takeSkipBack?.()
    return output
  }

  #writersOf(topic: string): TopicWriters | undefined {
    if (!this.#topics.has(topic) && this.#context.hasRoom(this.#topics)) {
      const sets = { clientIds: new Set<string>(), feeders: new Set<string>() }
      this.#topics.set(topic, { ...sets, connections: new WeakMap(), isPaired: false })
    }
    return this.#topics.get(topic)
  }

  /** `isLate` is true if nothing shows that the send began before the commit. */
  #possibleInputs(write: PartitionWrite): Pick<Output, 'held' | 'commits'> & { isLate: boolean } {
    const { members } = this.#context.cluster
    const open = this.#held.all().filter(({ group }) => members.inGroup(group).length > 0)
    const overtaking = this.#recent.heldAt(write.batch()?.baseTimestamp ?? -1)
    const isLate = overtaking.length === 0 && this.#ofCurrentTest(write, open).length === 0
    const recent = isLate ? this.#recent.unanswered() : overtaking
    // The timestamp may be inherited from an earlier stage, as in Kafka Streams, so the groups
    // that have not committed are more likely.
    const rank = ({ group }: HeldRange): number =>
      Number(recent.some(({ commit }) => commit.group === group))
    return {
      held: [...recent.flatMap(({ ranges }) => ranges), ...open].sort((a, b) => rank(a) - rank(b)),
      commits: recent.map(({ commit }) => commit),
      isLate,
    }
  }

  #ofCurrentTest({ topic, clientId }: PartitionWrite, held: readonly HeldRange[]): HeldRange[] {
    const { cluster } = this.#context
    const ofOthers = held.filter(({ group }) => !cluster.members.topicsOf(group).has(topic))
    if (ofOthers.length === 0) return []
    // With auto-commit, a group still holds the records that it processed for an earlier test.
    const testStart = cluster.tests()?.latestStart ?? 0
    const own = new Set(cluster.members.withClientId(clientId).map(({ group }) => group))
    return ofOthers
      .filter(({ time }) => time >= testStart)
      .sort((a, b) => Number(own.has(b.group)) - Number(own.has(a.group)))
  }

  /** The evidence counts only if an application may read the write's topic. */
  #evidenceOfTestInput(
    write: PartitionWrite,
    input: HeldRange,
    isLate: boolean,
  ): string | undefined {
    const { clientId, topic } = write
    const inputWriters = [...(this.#topics.get(input.topic)?.clientIds ?? [])]
    const isLikeInputWriter = inputWriters.some((one) => stemOf(one) === stemOf(clientId))
    if (isLikeInputWriter && maskedTopic(topic) === maskedTopic(input.topic)) {
      return `Similar clients wrote to several topics named ${maskedTopic(topic)}`
    }
    const consumers = this.#context.cluster.members.inGroup(input.group)
    const mayBeConsumer = clientId === '' || consumers.some((one) => one.clientId === clientId)
    if (!mayBeConsumer && inputWriters.includes(clientId)) return wroteBoth(write, input)
    if (this.#topics.get(topic)!.feeders.has(stemOf(clientId))) return wroteWithoutInput(topic)
    if (!isLate || (mayBeConsumer && !isLikeInputWriter)) return undefined
    return `${readerName(clientId)} wrote to ${topic} only after the commit of ${input.topic}`
  }

  #obstacle(output: Output, writers: TopicWriters): HazardSkip | undefined {
    const { write, inputs, held, isProducerShared, doubt } = output
    const { topic, clientId, source } = write
    const context = this.#context
    const { members } = context.cluster
    const reason = 'unknown-writer'
    if (held.some(({ group }) => members.topicsOf(group).has(topic))) {
      return {
        reason,
        message: possibleInput(`A group with uncommitted records reads ${topic}`, topic),
      }
    }
    if (source.acks === 0) {
      const message = `${readerName(clientId)} produces with acks=0, so it never sees a send fail.`
      return { reason: 'no-acks', message }
    }
    // A single such write may be a readiness record. Several may be heartbeats or HTTP requests.
    if (writers.connections.get(source.arrived.connection)! > 1) {
      const message =
        `${readerName(clientId)} repeatedly wrote to ${topic} while no input was uncommitted, so ` +
        'Samsa cannot tell which of its writes belong to an input.'
      return { reason, message }
    }
    const isSubscribed = members
      .subscribersOf(topic)
      .some(
        (one) =>
          context.selectsGroup(one.group) && !context.sparesClient({ ...one, isInside: false }),
      )
    if (doubt && (isSubscribed || this.#readTopics.has(topic))) return { reason, message: doubt }
    if (!isSubscribed || !isProducerShared) return undefined
    return { reason, message: possibleInput(wroteBoth(write, inputs[0]!), topic) }
  }
}

function wroteBoth({ clientId, topic }: PartitionWrite, input: HeldRange): string {
  return `${readerName(clientId)} wrote to both ${input.topic} and ${topic}`
}

function wroteWithoutInput(topic: string): string {
  return `An earlier write to ${topic} had no uncommitted input`
}

function possibleInput(evidence: string, topic: string): string {
  const pattern = maskedTopic(topic) === topic ? topic : `"${maskedTopic(topic)}"`
  return (
    `${evidence}, so ${topic} may be another input from the tests. If only the tests read it, ` +
    `use samsa run --spare-readers ${pattern} (in a fixture's hazard, spareReaders).`
  )
}
