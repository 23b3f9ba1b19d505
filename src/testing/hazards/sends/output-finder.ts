// Decides whether a write is an application's output for an input. No request says so, and tests
// often share the application's client ID, so most of these rules exclude the tests' own writes.
//
// A write without an input still looks like an output if it has the key of an uncommitted record,
// or if its producer happens to write only while a record is uncommitted.
import { maskedTopic } from '../../records/masking.ts'
import { type HazardContext, MAX_TRACKED } from '../behavior.ts'
import type { Commit } from '../commits.ts'
import type { HazardSkip } from '../hazard.ts'
import type { HeldRange, HeldRecords } from '../held-records.ts'
import { mayPoolConnections } from '../libraries.ts'
import type { PartitionWrite } from '../partition-write.ts'
import { readerName } from '../wording.ts'
import type { RecentCommits } from './recent-commits.ts'
import { stemOf } from './rescues.ts'
import type { ProducerHistory } from './send-recording.ts'
import { readsBoth } from './subscriptions.ts'

const FAULT_RULE_ADVICE = 'Use a fault rule to test this send.'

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
  readonly producer: ProducerHistory
  /** The topics among `held` that similar clients have written, and never without an input. */
  readonly otherOutputs: ReadonlySet<string>
  /** Why the write may be test input after all, should an unspared group read its topic later. */
  readonly doubt: string | undefined
}

interface TopicWriters {
  /** For each connection that has written, the number of its writes that had no input. */
  readonly connections: WeakMap<object, number>
  readonly clientIds: Set<string>
  /** The clients that are not spared, by `stemOf` their ID. */
  readonly producers: Map<string, ProducerHistory>
  /** Whether the topic has been the input or the output of a write. */
  isPaired: boolean
  takeSkipBack?: () => void
  /** Set once a write to the topic could be tried. */
  isOutput?: true
}

export class OutputFinder {
  readonly #context: HazardContext
  readonly #heldRecords: HeldRecords
  readonly #recentCommits: RecentCommits
  readonly #topics = new Map<string, TopicWriters>()
  readonly #connections = new WeakMap<object, ProducerHistory>()
  readonly #readTopics = new Set<string>()

  constructor(context: HazardContext, held: HeldRecords, recent: RecentCommits) {
    this.#context = context
    this.#heldRecords = held
    this.#recentCommits = recent
  }

  /** Called when a consumer that is not spared has received records, with or without a group. */
  wasRead(topic: string): void {
    if (this.#readTopics.size < MAX_TRACKED) this.#readTopics.add(topic)
  }

  /** Must be called for every write. Records a skip if the write may or may not be an output. */
  find(write: PartitionWrite): Output | undefined {
    const context = this.#context
    const { members } = context.cluster
    const { topic, clientId, source } = write
    const writers = this.#writersOf(topic)
    if (writers === undefined) return undefined
    const { held, commits, isLate } = this.#possibleInputs(write)
    const inputs = this.#rangesOfCurrentTest(write, held)
    const [input] = inputs
    const unprompted = writers.connections.get(source.arrived.connection) ?? 0
    writers.connections.set(source.arrived.connection, unprompted + (input ? 0 : 1))
    const history = this.#addToHistory(write, writers, input !== undefined, held)
    // On a pooled connection, only the topic tells the application's writer from the test's.
    const producer = mayPoolConnections(clientId) ? { writesUnprompted: unprompted > 0 } : history
    if (!context.selectsClient(write) || !context.selectsTopic(topic)) return undefined
    if (input === undefined) {
      this.#skipOwnTopic(write, writers, held)
      return undefined
    }

    const isProducerShared =
      this.#topics.get(input.topic)?.connections.has(source.arrived.connection) === true
    // A test that waits for the commit continues while the response is still being delayed.
    if (isLate && isProducerShared) return undefined
    const evidence = this.#evidenceOfTestInput(write, input, isLate, isProducerShared)
    const doubt = evidence && this.#possibleInput(evidence, topic, input)
    const isOutput = (name: string): boolean =>
      this.#topics.get(name)?.producers.get(stemOf(clientId))?.writesUnprompted === false
    const otherOutputs = new Set(held.map((one) => one.topic).filter(isOutput))
    const output = {
      write,
      inputs,
      held,
      commits,
      isProducerShared,
      producer,
      otherOutputs,
      doubt,
    }
    const skip = this.#reasonToSkip(output, writers)
    const inputWriters = this.#writersOf(input.topic)
    if (inputWriters !== undefined) inputWriters.isPaired = true
    if (skip !== undefined) {
      // A known input needs no skip, unless one member of a group may be passing it to another.
      const isInnerTopic = members.topicsOf(input.group).has(topic) && !writers.isOutput
      if (!writers.isPaired || isInnerTopic)
        writers.takeSkipBack ??= context.skip({ ...skip, clientId, topic })
      return undefined
    }
    writers.isPaired = true
    writers.isOutput = true
    writers.takeSkipBack?.()
    return output
  }

  /** Returns the history of the write's connection, including this write. */
  #addToHistory(
    write: PartitionWrite,
    writers: TopicWriters,
    hasInput: boolean,
    held: readonly HeldRange[],
  ): ProducerHistory {
    const { topic, clientId, source } = write
    const inTopic = writers.producers.get(stemOf(clientId)) ?? { writesUnprompted: false }
    const own = this.#connections.get(source.arrived.connection) ?? { writesUnprompted: false }
    inTopic.writesUnprompted ||= !hasInput
    // A handler may write to a topic that its own group reads, such as a retry topic.
    own.writesUnprompted ||= held.every((one) => one.topic === topic)
    this.#connections.set(source.arrived.connection, own)
    if (writers.clientIds.size < MAX_TRACKED) {
      writers.clientIds.add(clientId)
      if (!this.#context.sparesClient(write)) writers.producers.set(stemOf(clientId), inTopic)
    }
    return own
  }

  /** Records a skip if the write may be the output of a consumer that also reads its topic. */
  #skipOwnTopic(write: PartitionWrite, writers: TopicWriters, held: readonly HeldRange[]): void {
    const { topic, clientId } = write
    const { cluster } = this.#context
    const testStart = cluster.tests()?.latestStart ?? 0
    const input = held.find((one) => one.topic !== topic && one.time >= testStart)
    if (input === undefined || writers.isOutput || writers.takeSkipBack) return
    const message =
      `A consumer of group ${input.group} reads both ${input.topic} and ${topic}, so Samsa ` +
      `cannot tell whether a write to ${topic} is its output or another input. ${FAULT_RULE_ADVICE}`
    const { group } = input
    writers.takeSkipBack = this.#context.skip({
      reason: 'unknown-writer',
      group,
      clientId,
      topic,
      message,
    })
  }

  #writersOf(topic: string): TopicWriters | undefined {
    if (!this.#topics.has(topic) && this.#context.hasRoom(this.#topics)) {
      const sets = { clientIds: new Set<string>(), producers: new Map<string, ProducerHistory>() }
      this.#topics.set(topic, { ...sets, connections: new WeakMap(), isPaired: false })
    }
    return this.#topics.get(topic)
  }

  /** `isLate` is true if nothing shows that the send began before the commit. */
  #possibleInputs(write: PartitionWrite): Pick<Output, 'held' | 'commits'> & { isLate: boolean } {
    const { members } = this.#context.cluster
    const open = this.#heldRecords.all().filter(({ group }) => members.inGroup(group).length > 0)
    const overtaking = this.#recentCommits.heldAt(write.batch()?.baseTimestamp ?? -1)
    const isLate = overtaking.length === 0 && this.#rangesOfCurrentTest(write, open).length === 0
    const recent = isLate ? this.#recentCommits.pending() : overtaking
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

  #rangesOfCurrentTest(
    { topic, clientId }: PartitionWrite,
    held: readonly HeldRange[],
  ): HeldRange[] {
    const { cluster } = this.#context
    const ofOthers = held.filter((one) => !readsBoth(cluster.members, one, topic))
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
    isProducerShared: boolean,
  ): string | undefined {
    const { clientId, topic } = write
    const inputWriters = [...(this.#topics.get(input.topic)?.clientIds ?? [])]
    const isLikeInputWriter = inputWriters.some((one) => stemOf(one) === stemOf(clientId))
    if (isLikeInputWriter && maskedTopic(topic) === maskedTopic(input.topic)) {
      return `Similar clients wrote to several topics named ${maskedTopic(topic)}`
    }
    const consumers = this.#context.cluster.members.inGroup(input.group)
    const mayBeConsumer = clientId === '' || consumers.some((one) => one.clientId === clientId)
    if (!mayBeConsumer && inputWriters.includes(clientId))
      return bothWrites(write, input, isProducerShared)
    if (this.#topics.get(topic)!.producers.get(stemOf(clientId))?.writesUnprompted)
      return wroteWithoutInput(topic)
    if (!isLate || (mayBeConsumer && !isLikeInputWriter)) return undefined
    return `${readerName(clientId)} wrote to ${topic} only after the commit of ${input.topic}`
  }

  #reasonToSkip(output: Output, writers: TopicWriters): HazardSkip | undefined {
    const { write, inputs, held, isProducerShared, doubt } = output
    const { topic, clientId, source } = write
    const context = this.#context
    const { members } = context.cluster
    const reason = 'unknown-writer'
    if (held.some((one) => readsBoth(members, one, topic))) {
      return {
        reason,
        message: this.#possibleInput(
          `A group with uncommitted records reads ${topic}`,
          topic,
          inputs[0]!,
        ),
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
    return {
      reason,
      message: this.#possibleInput(bothWrites(write, inputs[0]!, true), topic, inputs[0]!),
    }
  }

  #possibleInput(evidence: string, topic: string, { group }: HeldRange): string {
    const pattern = maskedTopic(topic) === topic ? topic : `"${maskedTopic(topic)}"`
    // Sparing the topic's readers would spare the writer's group too.
    const advice = this.#context.cluster.members.topicsOf(group).has(topic)
      ? FAULT_RULE_ADVICE
      : `If only the tests read it, use samsa run --spare-readers ${pattern} (in a fixture's ` +
        'hazard, spareReaders).'
    return `${evidence}, so ${topic} may be another input from the tests. ${advice}`
  }
}

/** Separate producers may share a client ID, and in kafka-go even a connection. */
function bothWrites(write: PartitionWrite, input: HeldRange, isSameConnection: boolean): string {
  const link = isSameConnection
    ? 'came over the same connection'
    : `have the same client ID (${write.clientId})`
  return `The writes to ${input.topic} and ${write.topic} ${link}`
}

function wroteWithoutInput(topic: string): string {
  return `An earlier write to ${topic} had no uncommitted input`
}
