// One run of the deterministic simulation: a cluster of real brokers on virtual time, clients that
// write and commit, and injected faults. The same seed always produces the same run, regardless of
// how often the checkers inspect it. Each actor has its own random number generator.
import { reportsBug } from '../../base/assert.ts'
import { isError } from '../../base/built-in-types.ts'
import { KAFKA_RELEASE } from '../../base/kafka-version.ts'
import { randomBelow, randomOf } from '../../base/random.ts'
import { ElectLeaders } from '../../protocol/api/43-elect-leaders.ts'
import { TRANSACTION_VERSION } from '../broker/controller/features.ts'
import { SimulatedAdministrator } from './clients/administrator.ts'
import { leftoverDirectory } from './checks/clean-up.ts'
import { SafetyChecker } from './checks/safety-checker.ts'
import { SimulatedClient } from './clients/client.ts'
import { Cluster } from './cluster.ts'
import { SimulatedCommitter } from './clients/committer.ts'
import { DirectoryMover, directorySettings, LOG_DIRECTORIES } from './clients/directory-mover.ts'
import { Faults } from './faults/faults.ts'
import {
  checkOrder,
  checkTransactions,
  committedValues,
  type StoredRecord,
  storedRecords,
} from './checks/log-check.ts'
import { Preparation } from './preparation.ts'
import { SimulatedProducer } from './clients/producer.ts'
import { LivenessChecker } from './checks/liveness-checker.ts'
import { areReplicasInSync, describeNodes, logOf } from './checks/replicas.ts'
import { SHARE_GROUP, type SimulatedGroup, simulatedGroups } from './simulated-groups.ts'
import { SimulatedQuorum } from './simulated-quorum.ts'
import { settingsOf, shareGroupSettings } from './simulation-settings.ts'
import { KEYED, type OwnedTopic, PAIR, SYNCED, TopicOwner } from './clients/topic-owner.ts'
import { SimulatedTransactor } from './clients/transactor.ts'
import { VotingNodes } from './voting-nodes.ts'

export interface SimulationOptions {
  readonly seed: number
  readonly nodes?: number
  readonly minutes?: number
  /** Reassign partitions between brokers during the run. */
  readonly moves?: boolean
  /** Enable eligible leader replicas (KIP-966). */
  readonly elr?: boolean
  /** Add and remove quorum voters during the run (KIP-853). */
  readonly voters?: boolean
  /**
   * Give each broker two log directories, move replicas between them and inject failures into one.
   */
  readonly dirs?: boolean
  /** The virtual time between two checks of the invariants. */
  readonly lookMs?: number
  /**
   * Called after each event, and awaited before the run continues. Any changes that it makes to the
   * cluster become part of the run.
   */
  readonly played?: (cluster: Cluster) => Promise<void> | void
  /** Called at the end of a run that has passed so far. It fails the run by throwing. */
  readonly healed?: (cluster: Cluster, nodes: readonly number[]) => Promise<void>
}

export interface SimulationResult {
  /** The violated guarantee or other error, or undefined if the run passed. */
  readonly failure: Error | undefined
  readonly records: number
  readonly timeline: readonly string[]
}

const TOPIC = 'orders'
const PARTITIONS = 2
const CHECK_INTERVAL_MS = 50
/** The interval at which a wait condition is checked. */
const POLL_MS = 50
/**
 * The time allowed after the last fault for all sent records to be stored and all replicas to be in
 * sync.
 */
const MAX_RECOVERY_MS = 90_000
/** A deleted topic can have thousands of tiny segments, whose files are removed one at a time. */
const MAX_CLEAN_UP_MS = 300_000

export async function simulate(options: SimulationOptions): Promise<SimulationResult> {
  const run = new Simulation(options)
  try {
    await run.play(options.healed)
    return { failure: undefined, records: run.records, timeline: run.timeline }
  } catch (error) {
    const failure = isError(error) ? error : new Error(String(error))
    run.describe()
    return { failure, records: run.records, timeline: run.timeline }
  }
}

class Simulation {
  readonly timeline: string[] = []
  records = 0
  readonly #options: Required<Omit<SimulationOptions, 'played' | 'healed'>>
  readonly #played: SimulationOptions['played']
  readonly #nodes: readonly number[]
  readonly #cluster: Cluster
  readonly #checker: SafetyChecker
  readonly #progress: LivenessChecker
  readonly #quorum: SimulatedQuorum | undefined
  #failure: Error | undefined
  #nextCheckAt = 0
  #describeWait = (): string => ''

  constructor(options: SimulationOptions) {
    const { seed, nodes = 3, minutes = 2, moves = false, elr = false, voters = false } = options
    const { dirs = false, lookMs = CHECK_INTERVAL_MS } = options
    this.#options = { seed, nodes, minutes, moves, elr, voters, dirs, lookMs }
    this.#played = options.played
    this.#nodes = Array.from({ length: nodes }, (_, i) => i + 1)
    const onLogLine = (line: string): void => {
      this.#addToTimeline(line)
      if (reportsBug(line)) this.#failure ??= new Error(line)
    }
    // Disks have different speeds, so that some nodes finish syncing before others.
    const disks = randomOf(seed, 'disks')
    const syncMs = this.#nodes.map(() => (randomBelow(disks, 2) === 0 ? 0 : randomBelow(disks, 60)))
    // Half of the clusters start at older feature levels. With `elr`, the cluster always does and
    // is upgraded while it runs.
    const set = settingsOf(seed, elr || seed % 2 === 0 ? '3.9' : KAFKA_RELEASE)
    if (dirs) set.push(...directorySettings(seed))
    const voting = voters ? new VotingNodes(seed, this.#nodes) : undefined
    const ofNodes = { syncMs: (id: number) => syncMs[id - 1]!, ...voting?.ofCluster }
    this.#cluster = new Cluster({ nodes, seed, set, onLogLine, ...ofNodes })
    if (voting !== undefined) this.#quorum = this.#quorumOf(voting)
    // With network latency, a node takes long enough to start that it can miss updates.
    const network = randomOf(seed, 'network')
    const delayMs = randomBelow(network, 2) === 0 ? 0 : 1 + randomBelow(network, 10)
    this.#cluster.wires.delayMs = () => delayMs
    this.#cluster.wires.resentAfterMs = (from, to, outageMs) => {
      const now = this.#cluster.clock.monotonic()
      const random = randomOf(seed, `lost from ${from} to ${to} before ${now}`)
      return randomBelow(random, 2) === 0 ? 0 : randomBelow(random, outageMs)
    }
    this.#progress = new LivenessChecker(this.#cluster, this.#nodes)
    this.#checker = new SafetyChecker(this.#cluster, this.#nodes, (line) =>
      this.#addToTimeline(line),
    )
  }

  async play(healed: SimulationOptions['healed']): Promise<void> {
    const { clock } = this.#cluster
    const { seed, minutes, moves } = this.#options
    for (const id of this.#nodes) this.#cluster.boot(id)
    await this.#until(() => this.#nodes.every((id) => this.#cluster.node(id)!.broker !== undefined))
    await this.#prepare()
    const producers = [0, 1].map((index) => this.#producer(index))
    const committers = [2, 3].map((index) => new SimulatedCommitter(this.#client(index)))
    const transactor = this.#transactor()
    const owners = [
      this.#owner(10, 'pair', PAIR),
      this.#owner(11, 'synced', SYNCED),
      this.#owner(13, 'keyed', KEYED),
    ]
    const groups = this.#groups()
    const faults = this.#faults(owners)
    const administrator = moves ? this.#administrator(faults) : undefined
    const mover = this.#mover()
    const end = clock.monotonic() + minutes * 60_000
    const maxPauseMs = 100 + randomBelow(randomOf(seed, 'pace'), 700)
    for (const producer of producers) {
      this.#repeat(`producer ${producer.id}`, { maxPauseMs: 2 * maxPauseMs, end }, () => {
        if (producer.open < 50) producer.produce()
      })
    }
    this.#repeat('transactor', { maxPauseMs: 10 * maxPauseMs, end }, () => transactor.act())
    for (const group of groups) {
      this.#repeat(group.group, { maxPauseMs: 20 * maxPauseMs, end }, () => group.act())
    }
    for (const committer of committers) {
      const pace = { maxPauseMs: 10 * maxPauseMs, end }
      this.#repeat(committer.group, pace, () => committer.commit())
    }
    await this.#until(() => clock.monotonic() >= end, Infinity)
    faults.heal()
    this.#addToTimeline('no more faults')
    for (const each of [administrator, mover, this.#quorum, transactor, ...owners]) each?.finish()
    for (const group of groups) group.hurry?.()
    this.#describeWait = () => {
      const open = producers
        .map((producer) => `${producer.open} (${[...producer.rejections.values()].join(', ')})`)
        .join(' and ')
      const read = committers.map(({ found }) => found ?? 'nothing').join(', ')
      const txn = transactor.isDone ? '' : 'the final transaction is not committed, '
      return (
        `${txn}unacknowledged batches per producer: ${open}, committed offsets read back: ` + read
      )
    }
    const isHealthy = (): boolean =>
      producers.every(({ open }) => open === 0) &&
      owners.every(({ isDone }) => isDone) &&
      transactor.isDone &&
      this.#quorum?.isDone !== false &&
      areReplicasInSync(this.#cluster)
    await this.#until(isHealthy, MAX_RECOVERY_MS)
    // Read the committed offsets only after recovery. Before that, a former coordinator that does
    // not know it was replaced could respond with stale offsets, as in Apache Kafka.
    for (const committer of committers) committer.finish()
    const isRead = (): boolean => committers.every(({ found }) => found !== undefined)
    await this.#until(() => isRead() && isHealthy(), MAX_RECOVERY_MS)
    this.#describeWait = () => mover?.unsettled ?? ''
    if (mover) await this.#until(() => mover.unsettled === undefined, MAX_RECOVERY_MS)
    const stored = this.#checkEnd(producers, committers, transactor)
    await this.#readAll(groups, stored)
    for (const owner of owners) this.#checkOwnedTopic(owner)
    await this.#awaitCleanUp()
    await this.#quorum?.takeAway((isTrue, maxMs) => this.#until(isTrue, maxMs))
    await healed?.(this.#cluster, this.#nodes)
  }

  async #awaitCleanUp(): Promise<void> {
    this.#describeWait = () =>
      this.#nodes.flatMap((id) => leftoverDirectory(this.#cluster, id) ?? []).join(', ')
    await this.#until(() => this.#describeWait() === '', MAX_CLEAN_UP_MS)
  }

  async #readAll(
    groups: readonly SimulatedGroup[],
    stored: readonly StoredRecord[][],
  ): Promise<void> {
    for (const group of groups) {
      group.finish()
      this.#describeWait = () => `group ${group.group}: ${group.missing(stored)}`
      await this.#until(() => group.missing(stored) === undefined, MAX_RECOVERY_MS)
    }
  }

  /** Checks the final offsets and logs, and returns the records of each partition. */
  #checkEnd(
    producers: readonly SimulatedProducer[],
    committers: readonly SimulatedCommitter[],
    transactor: SimulatedTransactor,
  ): StoredRecord[][] {
    for (const committer of committers) {
      const violation = committer.complaint()
      if (violation !== undefined) throw new Error(violation)
    }
    const stored = Array.from({ length: PARTITIONS }, (_, index) => {
      const name = `${TOPIC}-${index}`
      const records = storedRecords(name, logOf(this.#cluster, TOPIC, index, this.#nodes))
      const values = committedValues(records)
      for (const { id, sent } of producers) checkOrder(name, values, { id, sent: sent[index]! })
      return [...records]
    })
    checkTransactions(stored.map(committedValues), transactor.outcomes)
    return stored
  }

  /** Checks every replica of the owner's topic, if the topic exists. */
  #checkOwnedTopic(owner: TopicOwner): void {
    const topic = this.#cluster.metadata?.topicsByName.get(owner.topic)
    for (const { topicId, index, replicas } of topic?.partitions ?? []) {
      for (const id of replicas) {
        owner.check(topicId, index, logOf(this.#cluster, owner.topic, index, [id]))
      }
    }
  }

  #groups(): readonly SimulatedGroup[] {
    return simulatedGroups({
      cluster: this.#cluster,
      nodes: this.#nodes,
      seed: this.#options.seed,
      topic: TOPIC,
      partitions: PARTITIONS,
      note: (line) => this.#addToTimeline(line),
      broken: (what) => {
        this.#failure ??= new Error(what)
      },
    })
  }

  #owner(index: number, topic: string, kind: OwnedTopic): TopicOwner {
    const client = new SimulatedClient(this.#cluster, 100 + index, topic, this.#nodes)
    const { seed } = this.#options
    return new TopicOwner(client, {
      seed,
      kind,
      committedId: () => this.#cluster.metadata?.topicsByName.get(topic)?.id,
      note: (line) => this.#addToTimeline(line),
    })
  }

  #faults(owners: readonly TopicOwner[]): Faults {
    const { seed } = this.#options
    const quorum = this.#quorum
    const admin = this.#client(12)
    let starts = 0
    return new Faults({
      cluster: this.#cluster,
      seed,
      nodes: this.#nodes,
      note: (line) => this.#addToTimeline(line),
      secondDirectory: this.#options.dirs ? LOG_DIRECTORIES[1] : undefined,
      diskFailed: (node, path) => this.#checker.diskFailed(node, path),
      started: () => {
        const random = randomOf(seed, `topics at start ${++starts}`)
        if (randomBelow(random, 2) === 0)
          owners[randomBelow(random, owners.length)]!.nodeStarts(random)
      },
      hold: () => owners.filter((owner) => !owner.hold()).length === 0,
      afterWrite: (run) => owners[1]!.afterWrite(run),
      release: () => {
        for (const owner of owners) owner.release()
      },
      electAny: () => {
        const draft = () => ({ electionType: 1, topicPartitions: null, timeoutMs: 1000 })
        admin.call(admin.anyNode(), { api: ElectLeaders, draft }, () => undefined)
      },
      ...(quorum !== undefined && { replaceDisk: (id) => quorum.replaceDisk(id) }),
    })
  }

  /** Calls `act` repeatedly until `end`, at random intervals from the actor's own generator. */
  #repeat(
    actor: string,
    { maxPauseMs, end }: { readonly maxPauseMs: number; readonly end: number },
    act: () => void,
  ): void {
    const { clock } = this.#cluster
    const random = randomOf(this.#options.seed, `pauses of ${actor}`)
    const next = (): void => {
      clock.at(clock.monotonic() + randomBelow(random, maxPauseMs), () => {
        if (clock.monotonic() >= end) return
        act()
        next()
      })
    }
    next()
  }

  #client(index: number): SimulatedClient {
    return new SimulatedClient(this.#cluster, 100 + index, TOPIC, this.#nodes)
  }

  #producer(index: number): SimulatedProducer {
    const client = this.#client(index)
    return new SimulatedProducer(client, {
      partitions: PARTITIONS,
      random: randomOf(this.#options.seed, `records of producer ${client.id}`),
      events: {
        stored: (_partition, values) => {
          this.records += values.length
        },
        broken: (what) => {
          this.#failure ??= new Error(what)
        },
      },
    })
  }

  #transactor(): SimulatedTransactor {
    const random = randomOf(this.#options.seed, 'outcomes of transactions')
    const level = this.#cluster.metadata?.features.get(TRANSACTION_VERSION) ?? 0
    return new SimulatedTransactor(this.#client(8), {
      random,
      partitions: PARTITIONS,
      raisesEpochs: level >= 2 && randomBelow(random, 4) > 0,
      note: (line) => this.#addToTimeline(line),
    })
  }

  #administrator(faults: Faults): SimulatedAdministrator {
    return new SimulatedAdministrator(this.#client(-2), {
      seed: this.#options.seed,
      nodes: this.#nodes,
      partition: (topic, index) =>
        this.#cluster.metadata?.topicsByName.get(topic)?.partitions[index],
      mayMove: () => faults.mayMove(),
      moves: () => faults.disturb(),
      note: (line) => this.#addToTimeline(line),
    })
  }

  #mover(): DirectoryMover | undefined {
    const { seed, dirs } = this.#options
    if (!dirs) return undefined
    const note = (line: string): void => this.#addToTimeline(line)
    return new DirectoryMover(this.#client(-5), { cluster: this.#cluster, seed, note })
  }

  /** Sets up features, groups and the main topic before the faults begin. */
  async #prepare(): Promise<void> {
    const { seed, elr } = this.#options
    const preparation = new Preparation({
      cluster: this.#cluster,
      nodes: this.#nodes,
      seed,
      client: this.#client(-1),
      until: (isTrue) => this.#until(isTrue),
    })
    const quorum = this.#quorum
    if (quorum !== undefined) {
      if (quorum.areFixed) preparation.letVotersChange()
      await this.#until(() => quorum.isReady)
      quorum.begin(this.#client(-4))
    }
    if (elr) await preparation.keepEligibleLeaders()
    await preparation.serveAllGroups()
    await preparation.configureGroup(SHARE_GROUP, shareGroupSettings(seed))
    await preparation.createTopic(TOPIC, PARTITIONS)
  }

  #quorumOf(voting: VotingNodes): SimulatedQuorum {
    const note = (line: string): void => this.#addToTimeline(line)
    const cluster = this.#cluster
    const nodes = this.#nodes
    const { seed } = this.#options
    return new SimulatedQuorum({ cluster, seed, nodes, voting, note })
  }

  /** Advances time until `isTrue` returns true. Throws on timeout. */
  async #until(isTrue: () => boolean, maxMs = 60_000): Promise<void> {
    const { clock } = this.#cluster
    const end = clock.monotonic() + maxMs
    for (;;) {
      await this.#runUntilTime(clock.monotonic() + POLL_MS)
      if (isTrue()) return
      if (clock.monotonic() < end) continue
      throw new Error(`the cluster did not recover within ${maxMs / 1000} s`)
    }
  }

  /** Processes all events up to `time`, running the checkers along the way. */
  async #runUntilTime(time: number): Promise<void> {
    const { clock } = this.#cluster
    await this.#cluster.settle()
    while ((clock.nextAlarm() ?? Infinity) <= time) {
      await this.#cluster.step()
      this.#quorum?.check()
      if (clock.monotonic() >= this.#nextCheckAt) {
        this.#nextCheckAt = clock.monotonic() + this.#options.lookMs
        this.#checker.check()
        this.#progress.check()
      }
      if (this.#failure !== undefined) throw this.#failure
      if (this.#played !== undefined) {
        await this.#played(this.#cluster)
        await this.#cluster.settle()
      }
    }
    clock.advance(time - clock.monotonic())
  }

  /** Adds each node's view of the cluster to the timeline. */
  describe(): void {
    this.#addToTimeline(this.#describeWait())
    for (const line of describeNodes(this.#cluster, this.#nodes)) this.#addToTimeline(line)
  }

  #addToTimeline(line: string): void {
    this.timeline.push(this.#cluster.withTime(line))
  }
}
