// TestKafka, the fixture through which a test controls its in-memory brokers. The fixture's own
// client connects in memory, so it uses no port and does not appear in `requests()`.
import { keepProcessAlive } from '../../base/clock.ts'
import { errors } from '../../protocol/errors.ts'
import { Codecs } from '../../protocol/records/index.ts'
import type { FindingDetectors } from '../broker/findings/detectors.ts'
import { createTopics, deleteGroup, deleteTopics, listGroups } from '../client/admin.ts'
import { Client, type ClientOptions } from '../client/client.ts'
import { consume } from '../client/consume.ts'
import { ClientError, KafkaError } from '../client/errors.ts'
import { produce } from '../client/produce.ts'
import { usageFailure } from '../config/start-failure.ts'
import { PeerError } from '../net/peer.ts'
import type { Finding } from '../telemetry/finding.ts'
import { FIXTURE_CLIENT_ID } from '../telemetry/own-clients.ts'
import { type ClientSettings, type LoginChoice, settingsOf } from './access.ts'
import { removeClientQuotas } from './client-quotas.ts'
import {
  checkApi,
  checkGroupName,
  checkMatch,
  checkRecord,
  checkTopicName,
  checkTopics,
  checkWait,
  checkInteger,
  rejectValue,
} from './arguments.ts'
import { DeclaredTopics, settingsOfTopic } from './declared-topics.ts'
import type { Faults } from './faults.ts'
import { nextRecord, progressOf } from './group-lag.ts'
import { type AwaitedGroup, lagOf, untilReading, untilUpToDate } from './group-waits.ts'
import type { Hazards } from './hazards/hazard.ts'
import { moveLeader } from './move-leader.ts'
import type { Nodes } from './nodes.ts'
import { KafkaRecord, outgoing, type RecordToSend } from './record.ts'
import type { ApiName, SeenRequest, SeenRequestOf } from './request-log.ts'
import type { SingleBroker } from './single-broker.ts'
import { runningBrokers, type Started, stopBrokers } from './started.ts'
import { TestClock } from './test-clock.ts'
import { activityReport, findingsReport, recordsReport } from './timeout-report.ts'
import { partitionCountToProduce } from './topic-to-produce.ts'
import { topicsOf } from './topics-of.ts'
import { WaitDeadline, type WaitLimits, type WaitOptions, WaitTimeout } from './waits.ts'

/** A topic's partition count, or an object with its partition count and Kafka configuration. */
export type TopicDeclaration =
  | number
  | { readonly partitions?: number; readonly config?: Readonly<Record<string, string>> }

type Matches = (record: KafkaRecord, all: readonly KafkaRecord[]) => boolean

const REQUEST_TIMEOUT_MS = 30_000

/**
 * A Kafka broker that runs in the test's process. Create one with `startKafka` or `createKafka`.
 */
export class TestKafka {
  /** Reads and advances the broker's clock. */
  readonly clock = new TestClock(
    () => this.#running(),
    () => this.#reconnect(),
  )
  readonly #start: () => Promise<Started>
  readonly #topics: DeclaredTopics
  readonly #codecs = new Codecs()
  #started: Started | undefined
  #client: Client | undefined
  /** Unlike `#started`, this stays set after `stop()`. */
  #detectors: FindingDetectors | undefined
  /** The round-robin counter for records without a key. It starts at partition 0. */
  #nextPartition = 0
  /** The groups that had members during the last reset. */
  #survivors: ReadonlySet<string> = new Set()

  /**
   * For internal use. The `start` argument launches the brokers and resolves with a `Started`. The
   * topics are created afterwards.
   */
  constructor(topics: Readonly<Record<string, TopicDeclaration>>, start: () => Promise<object>) {
    this.#topics = new DeclaredTopics(topics)
    this.#start = start as () => Promise<Started>
  }

  /** Starts the broker and resolves when clients can connect. `startKafka` calls this for you. */
  async start(): Promise<void> {
    if (this.#started !== undefined) return
    await keepProcessAlive(async () => {
      this.#started = await this.#start()
      this.#client = this.#connect()
      await this.#started.access?.addUsers(this.#client)
      await this.#createTopics(Object.fromEntries(this.#declaredTopics()))
      const { seed, isSeeded = false } = this.#started
      if (!isSeeded) await seed?.apply(this.#client, this.#started)
      await this.#started.nodes?.syncMetadata()
      this.#detectors = this.#started.instruments.detectors
      this.#detectors.clear()
      this.#started.instruments.traffic.hazards.restart()
    })
  }

  /**
   * The address for clients, such as '127.0.0.1:54321'. With several brokers, a comma-separated
   * list.
   */
  get bootstrapServers(): string {
    const host = this.#running().access === undefined ? '127.0.0.1' : 'localhost'
    return this.#ports()
      .map((port) => `${host}:${port}`)
      .join(',')
  }

  /** Whether the fixture was started with `schemaRegistry: true`. */
  get hasSchemaRegistry(): boolean {
    return this.#running().registry !== undefined
  }

  /**
   * The schema registry's URL, such as 'http://127.0.0.1:54321'. Throws unless the fixture was
   * started with `schemaRegistry: true`.
   */
  get schemaRegistryUrl(): string {
    const { registry } = this.#running()
    if (registry !== undefined) return registry.url
    throw usageFailure(
      'No schema registry is running. Start one with startKafka({ schemaRegistry: true }).',
    )
  }

  /**
   * Returns connection settings for client libraries, as in `new
   * Kafka(kafka.clientSettings().kafkajs)`. If the broker has `users`, the settings authenticate as
   * `login.user`, by default the first user.
   */
  clientSettings(login: LoginChoice = {}): ClientSettings {
    return settingsOf(this.#running().access, this.bootstrapServers, login)
  }

  /** Stops a broker. In a cluster, other brokers take over its partitions. */
  async stopBroker(id: number): Promise<void> {
    checkInteger('broker ID', id, 1)
    await this.#call(`stopBroker(${id})`, () => this.#brokers().stop(id))
  }

  /** Stops a broker if it is running, and starts it again with its existing data. */
  async restartBroker(id: number): Promise<void> {
    checkInteger('broker ID', id, 1)
    await this.#call(`restartBroker(${id})`, async () => {
      await this.#brokers().restart(id)
      if (this.#running().single !== undefined) await this.#reconnect()
    })
  }

  /**
   * Makes the broker `to` the leader of a partition. That broker must have a replica of the
   * partition.
   */
  async moveLeader(topic: string, partition: number, to: number): Promise<void> {
    checkTopicName(topic)
    checkInteger('partition', partition)
    checkInteger('broker ID', to)
    await this.#request(`moveLeader('${topic}', ...)`, () =>
      moveLeader(this.#ownClient(), { topic, partition, to }),
    )
  }

  /** The fault injection rules, which make selected requests fail. */
  get faults(): Faults {
    return this.#running().instruments.traffic.faults
  }

  /** The hazards, which do to clients what a healthy Kafka cluster may do to them. */
  get hazards(): Hazards {
    return this.#running().instruments.traffic.hazards
  }

  /**
   * Returns the requests that clients have sent since the start or the last reset, oldest first.
   * Only the latest 10,000 are kept.
   */
  requests(): readonly SeenRequest[]
  requests<Name extends ApiName>(api: Name): readonly SeenRequestOf<Name>[]
  requests(api?: ApiName): readonly SeenRequest[] {
    if (api !== undefined) checkApi(api)
    return this.#running().instruments.traffic.requests.all(api)
  }

  /**
   * Returns the probable bugs that the clients' requests have shown since the start or the last
   * reset, oldest first. A finding disappears if later requests disprove it.
   */
  findings(): readonly Finding[] {
    return this.#running().instruments.detectors.findings()
  }

  /** For internal use. Returns the findings across all resets, even after `stop()`. */
  static findingsSinceStart(kafka: TestKafka): readonly Finding[] {
    return kafka.#detectors?.findingsSinceStart() ?? []
  }

  /** Creates a topic, which the next `reset()` deletes. Rejects if the topic already exists. */
  async createTopic(name: string, topic: TopicDeclaration = 1): Promise<void> {
    checkTopicName(name)
    await this.#request(`createTopic('${name}')`, () => this.#createTopics({ [name]: topic }))
  }

  /**
   * Declares topics that `reset()` empties instead of deleting, in addition to those of the `topics`
   * option. Missing topics are created now, and the next reset recreates those with other settings.
   * Each call replaces the declarations of earlier calls and of `declareCurrentTopics`. Like a
   * reset, it first restarts stopped brokers.
   */
  async declareTopics(topics: Readonly<Record<string, TopicDeclaration>>): Promise<void> {
    checkTopics(topics)
    await this.#call('declareTopics()', async () => {
      await this.#restartStopped()
      const existing = await topicsOf(this.#running())
      const missing = Object.entries(topics).filter(([name]) => !Object.hasOwn(existing, name))
      await this.#createTopics(Object.fromEntries(missing))
      this.#topics.replace(topics, existing)
    })
  }

  /**
   * Declares all topics that exist now, with their partition counts and configuration, so that
   * `reset()` empties them instead of deleting them. Call it after the application has started.
   * Resolves with their declarations.
   */
  async declareCurrentTopics(): Promise<Readonly<Record<string, TopicDeclaration>>> {
    return this.#request('declareCurrentTopics()', async () => {
      const existing = await topicsOf(this.#running())
      this.#topics.addExisting(existing)
      return existing
    })
  }

  /**
   * Returns a report for a failed test, with the recent client requests and the broker's log since
   * the last reset. If a topic is given, the report starts with its last records.
   */
  async diagnostics(topic?: string): Promise<string> {
    if (topic === undefined) return this.#report()
    checkTopicName(topic)
    if (this.#running().single?.isStopped === true) return this.#report()
    const records = await this.#call(`diagnostics('${topic}')`, () => this.#recordsIfExists(topic))
    return this.#report(recordsReport(topic, records))
  }

  /**
   * Produces records, in order within each partition. Strings and bytes are sent unchanged, and
   * other values as JSON. Creates a missing topic, unless `auto.create.topics.enable` is false.
   */
  async produce(topic: string, ...records: readonly (string | RecordToSend)[]): Promise<void> {
    checkTopicName(topic)
    const checked = records.map(checkRecord)
    await this.#request(`produce('${topic}', ...)`, async () => {
      const client = this.#ownClient()
      // The cached leader may have been stopped.
      if (this.#running().nodes !== undefined) client.forget(topic)
      const { nodeId } = runningBrokers(this.#running())[0] ?? this.#running().broker
      const partitions = await partitionCountToProduce(client, topic, nodeId)
      const now = this.#running().instruments.clock.now()
      const nextPartition = (): number => this.#nextPartition++ % partitions
      await produce(
        client,
        topic,
        checked.map((record) => outgoing(record, now, nextPartition)),
      )
    })
  }

  /**
   * Returns all records of the topic, sorted by partition and offset. Transactional records are
   * included only after their commit.
   */
  async records(topic: string): Promise<KafkaRecord[]> {
    checkTopicName(topic)
    return this.#request(`records('${topic}')`, () => this.#records(topic))
  }

  #recordsIfExists(topic: string): Promise<KafkaRecord[] | undefined> {
    return this.#records(topic).catch((error: unknown) => {
      if (isMissingTopic(error)) return undefined
      throw error
    })
  }

  async #records(topic: string): Promise<KafkaRecord[]> {
    const client = this.#ownClient()
    client.forget(topic)
    const found: KafkaRecord[] = []
    for await (const batch of consume(client, topic, { codecs: this.#codecs, committed: true })) {
      for (const record of batch) found.push(new KafkaRecord(topic, record))
    }
    return found.sort((a, b) => a.partition - b.partition || a.offset - b.offset)
  }

  /**
   * Resolves with the first existing or future record for which `matches` returns true. By default
   * every record matches. The topic does not have to exist yet. On timeout, rejects with a
   * WaitTimeout that lists the records it saw.
   */
  async waitFor(
    topic: string,
    matches: Matches = () => true,
    options: WaitOptions = {},
  ): Promise<KafkaRecord> {
    checkTopicName(topic)
    if (typeof matches !== 'function') {
      rejectValue(
        'second argument of waitFor',
        matches,
        'a predicate function (options are the third argument)',
      )
    }
    checkWait(options)
    const isWanted: Matches = (record, all) => checkMatch(matches(record, all))
    return this.#call(`waitFor('${topic}')`, () => this.#waitFor(topic, isWanted, options))
  }

  async #waitFor(topic: string, matches: Matches, options: WaitOptions): Promise<KafkaRecord> {
    // Use a separate connection, because a waiting Fetch would block later requests on the shared
    // one.
    const client = this.#connect()
    const deadline = new WaitDeadline(this.#withHazards(options))
    deadline.onExpired(() => void client.close())
    try {
      while (!deadline.isOver) {
        const hadOutage = this.#started?.single?.watchOutage()
        const found = await this.#follow(client, topic, matches).catch((error: unknown) => {
          // If a broker was stopped, read the topic again from its new leaders.
          const mayReturn = this.#started?.nodes !== undefined || this.#isOutage(hadOutage)
          client.forget(topic)
          if (deadline.isOver || isMissingTopic(error)) return undefined
          if (mayReturn && isDisconnect(error)) return undefined
          throw error
        })
        if (found !== undefined) return found
        if (!deadline.isOver) await client.sleep(10)
      }
    } finally {
      deadline.end()
      await client.close()
    }
    const noMatch = `No record in topic ${topic} matched within ${deadline.timeoutMs} ms.`
    if (this.#running().single?.isStopped === true) throw this.#timeout(noMatch)
    // On a busy machine the wait can time out before its first read, so check once more.
    const all = await this.#recordsIfExists(topic)
    const last = all?.find((record, i) => matches(record, all.slice(0, i + 1)))
    if (last !== undefined) return last
    throw this.#timeout(`${noMatch} ${recordsReport(topic, all)}`)
  }

  async #follow(client: Client, topic: string, matches: Matches): Promise<KafkaRecord | undefined> {
    const seen: KafkaRecord[] = []
    const options = { codecs: this.#codecs, committed: true, follow: true }
    for await (const batch of consume(client, topic, options)) {
      for (const one of batch) {
        const record = new KafkaRecord(topic, one)
        seen.push(record)
        if (matches(record, seen)) return record
      }
    }
    return undefined
  }

  /**
   * Returns the number of records that the group has not committed yet, across all its topics.
   * Waits while the group is rebalancing. Rejects with WaitTimeout if the group does not exist.
   */
  async lag(group: string, options: WaitOptions = {}): Promise<number> {
    const lag = await this.#queryGroup(`lag('${group}')`, lagOf, group, options)
    if (typeof lag === 'string') throw this.#timeout(lag)
    return lag
  }

  /**
   * Resolves when the group's consumers are fetching from all their partitions. From then on they
   * miss no record, even with `auto.offset.reset=latest`. Rejects with WaitTimeout.
   */
  async waitForGroup(group: string, options: WaitOptions = {}): Promise<void> {
    const missing = await this.#queryGroup(`waitForGroup('${group}')`, untilReading, group, options)
    if (missing !== undefined) throw this.#timeout(missing)
  }

  /**
   * Resolves when the group has committed every record of its topics and will receive the next one.
   * On timeout, rejects with a WaitTimeout that lists the partitions with lag.
   */
  async waitForNoLag(group: string, options: WaitOptions = {}): Promise<void> {
    const missing = await this.#queryGroup(
      `waitForNoLag('${group}')`,
      untilUpToDate,
      group,
      options,
    )
    if (missing !== undefined) throw this.#timeout(missing)
  }

  async #queryGroup<Answer>(
    call: string,
    ask: (group: AwaitedGroup, options: WaitLimits) => Promise<Answer>,
    name: string,
    options: WaitOptions,
  ): Promise<Answer> {
    checkGroupName(name)
    checkWait(options)
    const { instruments, single } = this.#running()
    const seen = instruments.traffic
    const source = () => ({ client: this.#ownClient(), codecs: this.#codecs, seen })
    const group: AwaitedGroup = {
      name,
      progress: (precision) => {
        const hadOutage = single?.watchOutage()
        return progressOf(source(), name, precision).catch((error: unknown) => {
          if (this.#isOutage(hadOutage) && isDisconnect(error)) return undefined
          throw error
        })
      },
      nextRecord: (lag) => nextRecord(source(), lag),
      allGroups: () =>
        listGroups(this.#ownClient()).catch((error: unknown) => {
          if (isDisconnect(error)) return undefined
          throw error
        }),
      isSurvivor: this.#survivors.has(name),
    }
    return this.#call(call, () => ask(group, this.#withHazards(options)))
  }

  /** Extends a wait by the time for which hazards delay clients. */
  #withHazards(options: WaitOptions): WaitLimits {
    const { hazards } = this.#running().instruments.traffic
    return { ...options, delayedMs: () => hazards.runningMs() }
  }

  /**
   * Restores the initial state. The declared topics become empty and start at offset 0. Other
   * topics, committed offsets, empty groups, client quotas, schema subjects, fault rules, hazards
   * and the request log are removed. A seed is then restored, with its records, schemas and
   * offsets. Running hazards get up to six seconds to finish first.
   *
   * Clients stay connected, consumers restart according to their `auto.offset.reset`, and schema
   * IDs stay valid.
   */
  async reset(): Promise<void> {
    const { hazards } = this.#running().instruments.traffic
    await this.#call('reset()', () => this.#reset().finally(() => hazards.restart()))
  }

  async #reset(): Promise<void> {
    const { nodes, instruments, seed } = this.#running()
    const { traffic } = instruments
    instruments.detectors.keepFindings()
    traffic.faults.clear()
    await this.#restartStopped()
    await traffic.hazards.settle()
    const client = this.#ownClient()
    const [{ topics }, groups] = await Promise.all([
      client.metadata(null),
      listGroups(client),
      removeClientQuotas(client),
    ])
    const existing = topics.filter(({ isInternal }) => !isInternal).map(({ name }) => name!)
    const declared = new Map(this.#declaredTopics())
    const isKept = (name: string): boolean =>
      nodes === undefined &&
      !traffic.hasChangedTopics &&
      !this.#topics.isOutdated(name) &&
      (declared.has(name) || seed?.canRefill(name) === true)
    const left = new Set(existing.filter(isKept))
    const empty = groups.filter(({ groupState }) => groupState === 'Empty' || groupState === 'Dead')
    traffic.members.forget(empty.map(({ groupId }) => groupId))
    this.#survivors = new Set(
      groups.filter((group) => !empty.includes(group)).map(({ groupId }) => groupId),
    )
    traffic.isSeeding = seed !== undefined
    try {
      await Promise.all([
        this.#deleteTopics(existing.filter((name) => !left.has(name))),
        this.#deleteGroups(empty.map(({ groupId }) => groupId)),
      ])
      traffic.markOutdated()
      if (nodes === undefined) await runningBrokers(this.#running())[0]!.logs.clear()
      await this.#createTopics(
        Object.fromEntries([...declared].filter(([name]) => !left.has(name))),
      )
      this.#running().registry?.reset()
      await seed?.apply(client, this.#running())
    } finally {
      traffic.isSeeding = false
    }
    traffic.hasChangedTopics = false
    this.#topics.markRestored()
    traffic.requests.clear()
    instruments.lines.clear()
    instruments.detectors.clear()
    this.#nextPartition = 0
  }

  async #restartStopped(): Promise<void> {
    const { nodes, single } = this.#running()
    const hadOutage = single?.watchOutage()
    await (nodes ?? single)?.restartStopped()
    if (this.#isOutage(hadOutage)) await this.#reconnect()
  }

  /** Returns the declared topics, except for topics that the seed also declares. */
  #declaredTopics(): [string, TopicDeclaration][] {
    const { seed } = this.#running()
    return Object.entries(this.#topics.all()).filter(([name]) => seed?.declares(name) !== true)
  }

  /** Stops the broker. Does nothing if it is not running. */
  async stop(): Promise<void> {
    const started = this.#started
    if (started === undefined) return
    this.#started = undefined
    await keepProcessAlive(async () => {
      await this.#client?.close()
      this.#client = undefined
      await started.registry?.stop()
      await stopBrokers(started)
      started.instruments.clock.stop()
      started.onStopped?.()
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  /**
   * Runs a call from the test and keeps the process alive meanwhile. If the call fails because the
   * fixture was stopped, the test did not await it, so the error names the call and its location.
   */
  async #call<Result>(call: string, run: () => Promise<Result>): Promise<Result> {
    const started = this.#running()
    const callSite = new Error(call)
    try {
      return await keepProcessAlive(async () => {
        // Synchronize the brokers' metadata before and after, so that the call and the clients see
        // each other's changes.
        if (started.nodes !== undefined) await started.nodes.syncMetadata()
        const result = await run()
        await started.nodes?.syncMetadata()
        return result
      })
    } catch (error) {
      if (this.#started === started) throw error
      throw notAwaitedError(call, callSite, error)
    }
  }

  /** Like `#call`, for a call that needs a running broker now. */
  #request<Result>(call: string, run: () => Promise<Result>): Promise<Result> {
    const { single } = this.#running()
    if (single?.isStopped !== true) return this.#call(call, run)
    throw usageFailure(
      `${call} failed: the only broker is stopped. Call restartBroker(${single.id}) first.`,
    )
  }

  /** Whether the test has stopped its only broker, as opposed to the whole fixture. */
  #isOutage(hadOutage: (() => boolean) | undefined): boolean {
    return this.#started !== undefined && hadOutage?.() === true
  }

  #running(): Started {
    if (this.#started !== undefined) return this.#started
    throw new Error(
      'The Kafka fixture is not running. Use it inside a test or a hook, after start() and ' +
        'before stop().',
    )
  }

  #brokers(): Nodes | SingleBroker {
    const { nodes, single } = this.#running()
    const brokers = nodes ?? single
    if (brokers !== undefined) return brokers
    throw usageFailure(
      'The control API cannot stop a broker that was started with `samsa start`. Use ' +
        '`samsa run`, or start another broker with POST /clusters.',
    )
  }

  #ports(): readonly number[] {
    const { nodes, port } = this.#running()
    return nodes?.ports() ?? [port]
  }

  #ownClient(): Client {
    this.#running()
    return this.#client!
  }

  /** Replaces the fixture's client, whose connections may have failed or be about to. */
  async #reconnect(): Promise<void> {
    const old = this.#client
    this.#client = this.#connect()
    await old?.close()
  }

  #connect(): Client {
    const { instruments } = this.#running()
    const options: ClientOptions = {
      network: instruments.network.inner,
      clock: instruments.machineClock,
      bootstrap: this.#ports().map((port) => ({ host: '127.0.0.1', port })),
      clientId: FIXTURE_CLIENT_ID,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
    }
    return new Client(options)
  }

  async #createTopics(topics: Readonly<Record<string, TopicDeclaration>>): Promise<void> {
    const asked = Object.entries(topics).map(([name, given]) => {
      const { partitions, config } = settingsOfTopic(name, given)
      const configs = Object.entries(config).map(([key, value]) => ({ name: key, value }))
      return { name, numPartitions: partitions, configs }
    })
    if (asked.length === 0) return
    for (const { name, errorCode, errorMessage } of await createTopics(this.#ownClient(), asked)) {
      if (errorCode === errors.NONE) continue
      const why = errorMessage === null ? '' : ` (${errorMessage})`
      throw new KafkaError(errorCode, `create topic ${name}${why}`)
    }
  }

  async #deleteTopics(names: readonly string[]): Promise<void> {
    if (names.length === 0) return
    for (const { name, errorCode } of await deleteTopics(this.#ownClient(), names)) {
      if (errorCode === errors.NONE || errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) continue
      throw new KafkaError(errorCode, `delete topic ${name}`)
    }
  }

  /** Deletes groups, except those that a consumer has joined in the meantime. */
  async #deleteGroups(names: readonly string[]): Promise<void> {
    const { NONE, NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND } = errors
    for (const name of names) {
      const { errorCode } = await deleteGroup(this.#ownClient(), name)
      if ([NONE, NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND].some((code) => code === errorCode)) continue
      throw new KafkaError(errorCode, `delete group ${name}`)
    }
  }

  #timeout(message: string): WaitTimeout {
    return new WaitTimeout(this.#report(message))
  }

  /** Returns the recent activity of the clients and the broker, below an optional message. */
  #report(message = ''): string {
    const { instruments, single } = this.#running()
    const outage = single?.isStopped === true ? `Broker ${single.id} is stopped. ` : ''
    const activity = activityReport(instruments.traffic.requests.all(), instruments.lines)
    const findings = findingsReport(this.findings())
    const hazards = instruments.traffic.hazards.recentEvents()
    return `${`${outage}${message}`.trimEnd()}\n${findings}${hazards}${activity}`.trimStart()
  }
}

function isDisconnect(error: unknown): boolean {
  if (error instanceof KafkaError) return error.isRetriable
  return error instanceof PeerError || error instanceof ClientError
}

function isMissingTopic(error: unknown): boolean {
  return error instanceof KafkaError && error.errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION
}

/** Creates the error for a call that was not awaited, with the stack trace of that call. */
function notAwaitedError(call: string, callSite: Error, cause: unknown): Error {
  const message = `${call} was still running when the Kafka fixture stopped. Is an \`await\` missing?`
  const error = new Error(message, { cause })
  const lines = (callSite.stack ?? '').split('\n').filter((line) => /^\s+at /.test(line))
  error.stack = [`Error: ${message}`, ...lines].join('\n')
  return error
}
