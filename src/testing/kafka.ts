// The fixture that a test holds: one in-memory broker and everything that a test asks of it. Its
// questions go through memory, so that they neither take a port nor show up among the requests.
import { keepProcessAlive } from '../../base/clock.ts'
import { errors } from '../../protocol/errors.ts'
import { Codecs } from '../../protocol/records/index.ts'
import { createTopics, deleteGroup, deleteTopics, listGroups } from '../client/admin.ts'
import { Client, type ClientOptions } from '../client/client.ts'
import { consume } from '../client/consume.ts'
import { ClientError, KafkaError } from '../client/errors.ts'
import { produce } from '../client/produce.ts'
import { usageFailure } from '../config/start-failure.ts'
import { PeerError } from '../net/peer.ts'
import { type ClientSettings, type LoginChoice, settingsOf } from './access.ts'
import { removeClientQuotas } from './client-quotas.ts'
import {
  checkApi,
  checkGroupName,
  checkMatch,
  checkRecord,
  checkTopic,
  checkTopicName,
  checkWait,
  checkWhole,
  refuseValue,
} from './arguments.ts'
import type { Faults } from './faults.ts'
import { nextRecord, progressOf } from './group-lag.ts'
import { type AwaitedGroup, lagOf, untilReading, untilUpToDate } from './group-waits.ts'
import { moveLeader } from './move-leader.ts'
import type { Nodes } from './nodes.ts'
import { KafkaRecord, outgoing, type RecordToSend } from './record.ts'
import type { ApiName, SeenRequest, SeenRequestOf } from './request-log.ts'
import type { SingleBroker } from './single-broker.ts'
import { runningBrokers, type Started, stopBrokers } from './started.ts'
import { TestClock } from './test-clock.ts'
import { activityReport, recordsReport } from './timeout-report.ts'
import { Patience, type WaitOptions, WaitTimeout } from './waits.ts'

/** A topic as a test declares it: its partitions, or with Kafka's configuration keys. */
export type TopicDeclaration =
  | number
  | { readonly partitions?: number; readonly config?: Readonly<Record<string, string>> }

type Matches = (record: KafkaRecord, all: readonly KafkaRecord[]) => boolean

const REQUEST_TIMEOUT_MS = 30_000

/** A Kafka broker in the process of a test. `startKafka` makes one. */
export class TestKafka {
  /** The broker's time. */
  readonly clock = new TestClock(
    () => this.#running(),
    () => this.#reconnect(),
  )
  readonly #start: () => Promise<Started>
  readonly #topics: Readonly<Record<string, TopicDeclaration>>
  readonly #codecs = new Codecs()
  #started: Started | undefined
  #client: Client | undefined
  /** For records without a key: the partitions come in turn, from the first one on. */
  #turn = 0
  /** Groups whose members lived through a reset. */
  #survivors: ReadonlySet<string> = new Set()

  /** `start` resolves with a Started and is called by start(); the topics are there when that
   * resolves. */
  constructor(topics: Readonly<Record<string, TopicDeclaration>>, start: () => Promise<object>) {
    this.#topics = topics
    this.#start = start as () => Promise<Started>
  }

  /** Resolves when clients can connect. `startKafka` has called it. */
  async start(): Promise<void> {
    if (this.#started !== undefined) return
    await keepProcessAlive(async () => {
      this.#started = await this.#start()
      this.#client = this.#connect()
      await this.#started.access?.addUsers(this.#client)
      await this.#createTopics(this.#topics)
      await this.#started.nodes?.agree()
    })
  }

  /** Address for clients: '127.0.0.1:54321'; of several brokers all, with commas between them. */
  get bootstrapServers(): string {
    const host = this.#running().access === undefined ? '127.0.0.1' : 'localhost'
    return this.#ports()
      .map((port) => `${host}:${port}`)
      .join(',')
  }

  /** Whether it was started with a schema registry. */
  get hasSchemaRegistry(): boolean {
    return this.#running().registry !== undefined
  }

  /** Of the registry that `schemaRegistry: true` starts: 'http://127.0.0.1:54321'. */
  get schemaRegistryUrl(): string {
    const { registry } = this.#running()
    if (registry !== undefined) return registry.url
    throw usageFailure(
      'There is no schema registry: startKafka({ schemaRegistry: true }) starts one.',
    )
  }

  /**
   * How clients connect, ready for their libraries: `new Kafka(kafka.clientSettings().kafkajs)`.
   * Where `users` log in it is the first of them, or the one that is named.
   */
  clientSettings(login: LoginChoice = {}): ClientSettings {
    return settingsOf(this.#running().access, this.bootstrapServers, login)
  }

  /** Stops a broker. In a cluster, other brokers take over its partitions. */
  async stopBroker(id: number): Promise<void> {
    checkWhole('The broker', id, 1)
    await this.#call(`stopBroker(${id})`, () => this.#brokers().stop(id))
  }

  /** Stops a broker, unless it is stopped, and starts it again with what it had. */
  async restartBroker(id: number): Promise<void> {
    checkWhole('The broker', id, 1)
    await this.#call(`restartBroker(${id})`, async () => {
      await this.#brokers().restart(id)
      if (this.#running().single !== undefined) await this.#reconnect()
    })
  }

  /** Makes a broker the leader of a partition of which it has a replica. */
  async moveLeader(topic: string, partition: number, to: number): Promise<void> {
    checkTopicName(topic)
    checkWhole('The partition', partition)
    checkWhole('The broker', to)
    await this.#request(`moveLeader('${topic}', ...)`, () =>
      moveLeader(this.#ownClient(), { topic, partition, to }),
    )
  }

  /** Failures on purpose. */
  get faults(): Faults {
    return this.#running().instruments.traffic.faults
  }

  /** What clients have sent since the start or the last reset, oldest first. */
  requests(): readonly SeenRequest[]
  requests<Name extends ApiName>(api: Name): readonly SeenRequestOf<Name>[]
  requests(api?: ApiName): readonly SeenRequest[] {
    if (api !== undefined) checkApi(api)
    return this.#running().instruments.traffic.requests.all(api)
  }

  /** Creates a topic; `reset` deletes it again. Rejects where it exists. */
  async createTopic(name: string, topic: TopicDeclaration = 1): Promise<void> {
    checkTopicName(name)
    await this.#request(`createTopic('${name}')`, () => this.#createTopics({ [name]: topic }))
  }

  /** Appends records, in their order where they go to the same partition. Text and bytes are sent
   * as they are, other values as JSON. A topic that does not exist is created. */
  async produce(topic: string, ...records: readonly (string | RecordToSend)[]): Promise<void> {
    checkTopicName(topic)
    const checked = records.map(checkRecord)
    await this.#request(`produce('${topic}', ...)`, async () => {
      const client = this.#ownClient()
      // Its leader may have been stopped.
      if (this.#running().nodes !== undefined) client.forget(topic)
      const { partitions } = await client.topic(topic, true)
      const now = this.#running().instruments.clock.now()
      const nextTurn = (): number => this.#turn++ % partitions.length
      await produce(
        client,
        topic,
        checked.map((record) => outgoing(record, now, nextTurn)),
      )
    })
  }

  /** All records that the topic holds now, by partition and offset. Those of transactions when they
   * are committed. */
  async records(topic: string): Promise<KafkaRecord[]> {
    checkTopicName(topic)
    return this.#request(`records('${topic}')`, () => this.#records(topic))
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
   * Resolves with the first record, old or new, for which `matches` returns true; without `matches`
   * with the first one. The topic need not exist yet. Rejects with WaitTimeout, whose message shows
   * what came instead.
   */
  async waitFor(
    topic: string,
    matches: Matches = () => true,
    options: WaitOptions = {},
  ): Promise<KafkaRecord> {
    checkTopicName(topic)
    if (typeof matches !== 'function') {
      refuseValue('The second argument of waitFor', matches, 'a function; options are the third')
    }
    checkWait(options)
    const isWanted: Matches = (record, all) => checkMatch(matches(record, all))
    return this.#call(`waitFor('${topic}')`, () => this.#waitFor(topic, isWanted, options))
  }

  async #waitFor(topic: string, matches: Matches, options: WaitOptions): Promise<KafkaRecord> {
    // A connection of its own: a request that waits for records holds up those behind it.
    const client = this.#connect()
    const patience = new Patience(options)
    patience.whenOver(() => void client.close())
    try {
      while (!patience.isOver) {
        const hadOutage = this.#started?.single?.watchOutage()
        const found = await this.#follow(client, topic, matches).catch((error: unknown) => {
          // A broker was stopped: the topic is read again, from its next leaders.
          const mayReturn = this.#started?.nodes !== undefined || this.#isOutage(hadOutage)
          client.forget(topic)
          if (patience.isOver || isMissingTopic(error)) return undefined
          if (mayReturn && isDisconnect(error)) return undefined
          throw error
        })
        if (found !== undefined) return found
        if (!patience.isOver) await client.sleep(10)
      }
    } finally {
      patience.end()
      await client.close()
    }
    const noMatch = `No record of ${topic} matched within ${patience.timeoutMs} ms.`
    if (this.#running().single?.isStopped === true) throw this.#timeout(noMatch)
    // On a machine that is busy the wait may have been over before it had read anything.
    const all = await this.#records(topic).catch((error: unknown) => {
      if (isMissingTopic(error)) return undefined
      throw error
    })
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

  /** How many records the group has not committed yet, in all topics that it reads. Waits while its
   * members share the partitions. Rejects where there is no such group. */
  async lag(group: string, options: WaitOptions = {}): Promise<number> {
    const lag = await this.#askGroup(`lag('${group}')`, lagOf, group, options)
    if (typeof lag === 'string') throw this.#timeout(lag)
    return lag
  }

  /**
   * Resolves when the consumers of the group read all their partitions: from then on none misses a
   * record, also where it begins at the end (`auto.offset.reset=latest`). Rejects with WaitTimeout.
   */
  async waitForGroup(group: string, options: WaitOptions = {}): Promise<void> {
    const missing = await this.#askGroup(`waitForGroup('${group}')`, untilReading, group, options)
    if (missing !== undefined) throw this.#timeout(missing)
  }

  /** Resolves when the group has committed every record of the topics that it reads, and gets those
   * that come next. Rejects with WaitTimeout, whose message shows where it is behind. */
  async waitForNoLag(group: string, options: WaitOptions = {}): Promise<void> {
    const missing = await this.#askGroup(`waitForNoLag('${group}')`, untilUpToDate, group, options)
    if (missing !== undefined) throw this.#timeout(missing)
  }

  async #askGroup<Answer>(
    call: string,
    ask: (group: AwaitedGroup, options: WaitOptions) => Promise<Answer>,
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
      isSurvivor: this.#survivors.has(name),
    }
    return this.#call(call, () => ask(group, options))
  }

  /**
   * As after the start: the declared topics are empty and begin at offset 0, other topics,
   * committed offsets, groups without members, client quotas, subjects, faults and the list of
   * requests are gone. Clients stay connected; consumers begin again by their own
   * auto.offset.reset, and the ids of schemas stay valid.
   */
  async reset(): Promise<void> {
    await this.#call('reset()', () => this.#reset())
  }

  async #reset(): Promise<void> {
    const { nodes, single, instruments } = this.#running()
    const { traffic } = instruments
    traffic.faults.clear()
    const hadOutage = single?.watchOutage()
    await (nodes ?? single)?.restartStopped()
    if (this.#isOutage(hadOutage)) await this.#reconnect()
    const client = this.#ownClient()
    const [{ topics }, groups] = await Promise.all([
      client.metadata(null),
      listGroups(client),
      removeClientQuotas(client),
    ])
    const existing = topics.filter(({ isInternal }) => !isInternal).map(({ name }) => name!)
    const isKept = (name: string): boolean =>
      nodes === undefined && !traffic.hasChangedTopics && Object.hasOwn(this.#topics, name)
    const left = new Set(existing.filter(isKept))
    const empty = groups.filter(({ groupState }) => groupState === 'Empty' || groupState === 'Dead')
    traffic.members.forget(empty.map(({ groupId }) => groupId))
    this.#survivors = new Set(
      groups.filter((group) => !empty.includes(group)).map(({ groupId }) => groupId),
    )
    await Promise.all([
      this.#deleteTopics(existing.filter((name) => !left.has(name))),
      this.#deleteGroups(empty.map(({ groupId }) => groupId)),
    ])
    traffic.outdate()
    if (nodes === undefined) await runningBrokers(this.#running())[0]!.logs.clear()
    const missing = Object.entries(this.#topics).filter(([name]) => !left.has(name))
    await this.#createTopics(Object.fromEntries(missing))
    this.#running().registry?.reset()
    traffic.hasChangedTopics = false
    traffic.requests.clear()
    instruments.lines.clear()
    this.#turn = 0
  }

  /** Stops the broker. May be called again, also before the start. */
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
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  /** Runs a call of the test, which keeps the process alive. One that fails because Kafka stops
   * meanwhile was not awaited: its error says which it was, and where. */
  async #call<Result>(call: string, run: () => Promise<Result>): Promise<Result> {
    const started = this.#running()
    const place = new Error(call)
    try {
      return await keepProcessAlive(async () => {
        // With several brokers a call sees what clients did before it, and they see what it did.
        if (started.nodes !== undefined) await started.nodes.agree()
        const result = await run()
        await started.nodes?.agree()
        return result
      })
    } catch (error) {
      if (this.#started === started) throw error
      throw unfinished(call, place, error)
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
      'This Kafka is not running: use it inside a test or a hook, after its start and before stop().',
    )
  }

  #brokers(): Nodes | SingleBroker {
    const { nodes, single } = this.#running()
    const brokers = nodes ?? single
    if (brokers !== undefined) return brokers
    throw usageFailure(
      'The control port cannot stop the broker of `samsa start`. Use `samsa run`, or start ' +
        'another broker with POST /clusters.',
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
      clientId: 'samsa-testing',
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
    }
    return new Client(options)
  }

  async #createTopics(topics: Readonly<Record<string, TopicDeclaration>>): Promise<void> {
    const asked = Object.entries(topics).map(([name, given]) => {
      const topic = checkTopic(name, given)
      const { partitions = 1, config = {} } =
        typeof topic === 'number' ? { partitions: topic } : topic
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

  /** One that somebody joins meanwhile stays. */
  async #deleteGroups(names: readonly string[]): Promise<void> {
    const { NONE, NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND } = errors
    for (const name of names) {
      const { errorCode } = await deleteGroup(this.#ownClient(), name)
      if ([NONE, NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND].some((code) => code === errorCode)) continue
      throw new KafkaError(errorCode, `delete group ${name}`)
    }
  }

  #timeout(sentence: string): WaitTimeout {
    const { instruments, single } = this.#running()
    const outage = single?.isStopped === true ? `Broker ${single.id} is stopped. ` : ''
    const activity = activityReport(instruments.traffic.requests.all(), instruments.lines)
    return new WaitTimeout(`${outage}${sentence}\n${activity}`)
  }
}

function isDisconnect(error: unknown): boolean {
  if (error instanceof KafkaError) return error.isRetriable
  return error instanceof PeerError || error instanceof ClientError
}

function isMissingTopic(error: unknown): boolean {
  return error instanceof KafkaError && error.errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION
}

/** With the stack of the call, for nobody awaits it. */
function unfinished(call: string, place: Error, cause: unknown): Error {
  const sentence = `${call} had not ended when Kafka stopped: is an \`await\` missing?`
  const error = new Error(sentence, { cause })
  const lines = (place.stack ?? '').split('\n').filter((line) => /^\s+at /.test(line))
  error.stack = [`Error: ${sentence}`, ...lines].join('\n')
  return error
}
