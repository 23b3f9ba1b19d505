// An interactive cluster of real brokers and real clients that runs on virtual time. It executes
// one event at a time (a timer, a message delivery or a user action) and reports what each event
// changed. It is deterministic: the same setup and the same actions at the same times produce the
// same run on any platform.
import { randomOf } from '../../../base/random.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { randomUuid } from '../../../base/uuid.ts'
import {
  type Action,
  type NodeAction,
  type RecordedAction,
  DEFAULT_POLL_SETTINGS,
  describeAction,
} from './acts.ts'
import { Application, SESSION_TIMEOUT_MS } from './application.ts'
import { type ClientProcess, startClient } from '../../simulation/clients/client-process.ts'
import { Cluster, controllerPort } from '../../simulation/cluster.ts'
import { LabConsumer } from '../../simulation/clients/consumer-client.ts'
import { PRODUCER } from './cluster-facts.ts'
import { DiskObserver } from './disk/disk-observer.ts'
import { filesOf, isSegment, lookUp } from './disk/segments.ts'
import { tearLastWrites } from './disk/torn-write.ts'
import type { LabEvent, Setup } from './events.ts'
import { consumersOf } from './group-facts.ts'
import { ManualProducer } from './manual-producer.ts'
import { Observer } from './observer.ts'
import { SteadyProducer } from './steady-producer.ts'
import { streamWork } from './stream-app.ts'
import { TableStore, type ClientRow, type View } from './tables.ts'
import { observeTimeouts } from './timeout-observer.ts'
import { TopicAdmin } from './topic-admin.ts'
import { Traffic } from './traffic.ts'
import { TransactionClient } from './transaction-client.ts'
import { ProcessingTracker } from './processing-tracker.ts'

export const NODES = [1, 2, 3]
const STEADY_PRODUCER = 102
const TRANSACTIONS = 150
const CONSUMERS = 201
const TOPIC_ADMIN = 100
/** The delay until clients discover new partitions. Kafka's clients take up to five minutes. */
const METADATA_AGE_MS = 1000
const MAX_SETUP_EVENTS = 100_000

const SETTINGS = [
  'offsets.topic.num.partitions=1',
  'transaction.state.log.num.partitions=1',
  'group.initial.rebalance.delay.ms=300',
  'group.min.session.timeout.ms=1000',
  'group.consumer.min.session.timeout.ms=1000',
  'group.consumer.session.timeout.ms=3000',
  'group.consumer.min.heartbeat.interval.ms=1000',
  'group.consumer.heartbeat.interval.ms=1000',
  'broker.session.timeout.ms=4000',
  'broker.heartbeat.interval.ms=1000',
  'replica.lag.time.max.ms=4000',
  'replica.fetch.wait.max.ms=1000',
  'log.cleaner.backoff.ms=3600000',
  'log.retention.check.interval.ms=3600000',
  'auto.create.topics.enable=false',
]

interface Reader {
  readonly id: number
  readonly topic: string
  readonly consumer: Application | LabConsumer
}

export class Lab {
  readonly #setup: Setup
  readonly #cluster: Cluster
  readonly #tableStore = new TableStore()
  readonly #observer: Observer
  readonly #disks: readonly DiskObserver[]
  readonly #traffic: Traffic
  readonly #processes = new Map<number, ClientProcess>()
  #producer: ManualProducer | undefined
  #steadyProducer: SteadyProducer | undefined
  /** The processing trackers, keyed by `group/topic`. */
  readonly #trackers = new Map<string, ProcessingTracker>()
  readonly #transactions = new Map<string, TransactionClient>()
  readonly #consumers = new Map<string, Reader>()
  readonly #heartbeats = new Map<number, number>()
  #admin: TopicAdmin | undefined
  #requests = 0
  #events = 0
  #startedAt = 0

  private constructor(setup: Setup) {
    this.#setup = setup
    const { seed, settings = [] } = setup
    this.#cluster = new Cluster({ nodes: NODES.length, seed, set: [...SETTINGS, ...settings] })
    this.#cluster.wires.delayMs = delayMs
    this.#observer = new Observer(this.#cluster, this.#tableStore, NODES)
    this.#disks = NODES.map((id) => new DiskObserver(this.#cluster, this.#tableStore, id))
    const controllers = new Set(NODES.map(controllerPort))
    this.#traffic = new Traffic(this.#cluster.wires, {
      isQuorum: (port) => controllers.has(port),
      sent: (message) => {
        const at = this.#sinceStart(message.sentAt)
        if (message.api === 'BrokerHeartbeat' && !message.isRequest)
          this.#heartbeats.set(message.to, at)
        const due = message.due === null ? null : this.#sinceStart(message.due)
        this.#tableStore.set('messages', String(message.id), { ...message, sentAt: at, due })
      },
      ended: (id) => this.#tableStore.set('messages', String(id), undefined),
    })
  }

  static async start(setup: Setup): Promise<Lab> {
    const lab = new Lab(setup)
    for (const id of NODES) lab.#cluster.boot(id)
    await lab.#cluster.settle()
    if (setup.isReady !== false) await lab.#prepare()
    lab.#traffic.begin()
    lab.#observe()
    return lab
  }

  /** Virtual milliseconds since the run began. */
  get now(): number {
    return this.#sinceStart(this.#cluster.clock.monotonic())
  }

  get events(): number {
    return this.#events
  }

  /** The simulation itself, with which tests compare the tables and the narration. */
  get cluster(): Cluster {
    return this.#cluster
  }

  get view(): View {
    return this.#tableStore.view
  }

  /** The virtual time of the next scheduled event. */
  get nextAt(): number {
    return this.#sinceStart(this.#cluster.clock.nextAlarm() ?? Infinity)
  }

  /**
   * Returns the initial state as an event that creates every row. Later events carry only changes.
   */
  begin(): LabEvent {
    this.#tableStore.takeChanges()
    return { number: this.#events, at: this.now, changes: this.#tableStore.everything() }
  }

  /** Executes the next event. */
  async step(): Promise<LabEvent> {
    await this.#cluster.step()
    return this.#captureEvent()
  }

  /** Advances the clock to `at`, unless an event is due by then. */
  passTo(at: number): void {
    const ms = Math.min(at, this.nextAt) - this.now
    if (ms > 0 && at < this.nextAt) this.#cluster.clock.advance(ms)
  }

  async act(act: Action): Promise<LabEvent> {
    this.#perform(act)
    await this.#cluster.settle()
    return this.#captureEvent(act)
  }

  /** Replays a recorded action: executes the events before it, and then performs it. */
  async repeat(
    { event, at, act }: RecordedAction,
    played: (event: LabEvent) => void,
  ): Promise<void> {
    while (this.#events < event - 1) played(await this.step())
    this.passTo(at)
    played(await this.act(act))
  }

  /**
   * Returns the decoded fields of a recent message, even if it has already been delivered. Returns
   * undefined if the message is no longer kept.
   */
  decode(message: number): ReturnType<Traffic['decode']> {
    return this.#traffic.decode(message)
  }

  #sinceStart(time: number): number {
    return time - this.#startedAt
  }

  #observe(): void {
    this.#observer.observe()
    for (const disk of this.#disks) disk.observe()
    const sources = { consumers: this.#consumers, heartbeats: this.#heartbeats }
    observeTimeouts(this.#cluster, this.#tableStore, sources, this.now)
  }

  #captureEvent(act?: Action): LabEvent {
    this.#events++
    this.#observe()
    const changes = this.#tableStore.takeChanges()
    return { number: this.#events, at: this.now, changes, ...(act === undefined ? {} : { act }) }
  }

  async #prepare(): Promise<void> {
    const isServing = (): boolean =>
      NODES.every((id) => this.#cluster.node(id)?.state === 'running')
    await this.#runUntil(isServing)
    const problems: string[] = []
    let left = this.#setup.topics.length
    for (const topic of this.#setup.topics) {
      void this.#topicAdmin()
        .create(topic)
        .then((rejection) => {
          if (rejection !== null) problems.push(`Cannot create topic ${topic.name}: ${rejection}`)
          left--
        })
    }
    await this.#runUntil(() => left === 0)
    if (problems.length > 0) throw usageFailure(problems.join('\n'))
    const isHealthy = (): boolean =>
      this.#cluster.partitions().every(({ isr, replicas }) => isr.length === replicas.length)
    await this.#runUntil(isHealthy)
    this.#startedAt = this.#cluster.clock.monotonic()
  }

  async #runUntil(isTrue: () => boolean): Promise<void> {
    for (let events = 0; !isTrue(); events++) {
      if (this.#cluster.failures.length > 0) throw this.#cluster.failures[0]
      if (events > MAX_SETUP_EVENTS)
        throw usageFailure('The cluster did not become ready while the lesson was being set up')
      await this.#cluster.step()
    }
  }

  #perform(act: Action): void {
    switch (act.do) {
      case 'write':
        return this.#write(act)
      case 'flow':
        return this.#setSteadyLoad(act)
      case 'begin':
      case 'commit':
      case 'abort':
        return this.#stepTransaction(act.transaction, act.do)
      case 'consume':
      case 'stream':
        return this.#consume(act)
      case 'tune':
        return this.#configureConsumers(act)
      case 'seek': {
        const { consumer } = this.#consumers.get(act.name) ?? {}
        return consumer instanceof Application ? consumer.seek(act.to, act.partition) : undefined
      }
      case 'rewind':
        return this.#request(act, this.#resetOffsets(act.group))
      case 'dismiss':
        for (const { name } of consumersOf(this.view, act.group)) this.#endConsumer(name, 'leave')
        return
      case 'grow':
        return this.#request(act, this.#addPartitions(act))
      case 'leave':
      case 'crash':
        return this.#endConsumer(act.name, act.do)
      case 'cut':
      case 'mend':
        this.#cluster.wires[act.do === 'cut' ? 'cut' : 'restore'](act.from, act.to)
        this.#tableStore.set('cuts', `${act.from}>${act.to}`, act.do === 'cut' ? true : undefined)
        return
      case 'lose': {
        const message = this.#tableStore.get('messages', String(act.message))
        if (this.#traffic.lose(act.message))
          this.#tableStore.set('lost', String(act.message), message)
        return
      }
      case 'create':
        return this.#request(act, this.#topicAdmin().create({ ...act, name: act.topic }))
      case 'set':
        return this.#request(act, this.#topicAdmin().set(act))
      case 'clean':
        for (const id of NODES) void this.#clean(id)
        return
      case 'find':
        return this.#find(`${act.node}/${act.partition}`, act.offset)
      case 'nothing':
        return
      default:
        this.#performOnNode(act.node, act.do)
    }
  }

  #find(replica: string, offset: number): void {
    const lookup = lookUp(this.view, filesOf(this.view, replica).filter(isSegment), offset)
    if (lookup !== undefined) this.#tableStore.set('found', `${replica}/${offset}`, true)
  }

  #performOnNode(id: number, what: NodeAction): void {
    const cluster = this.#cluster
    const node = cluster.node(id)
    if (what === 'start') {
      // A failed process may still hold its ports and its data directory.
      if (node?.state === 'failed') cluster.killNow(id)
      if (cluster.node(id) === undefined) this.#boot(id)
    } else if (node === undefined) return
    else if (what === 'kill') cluster.killNow(id)
    else if (what === 'power' || what === 'tear') {
      if (what === 'tear') tearLastWrites(cluster, id)
      else cluster.killNow(id, () => 'synced')
      this.#observer.observeDisk(id)
    } else if (what === 'stop') {
      if (node.state === 'running') cluster.stopLater(id)
    } else if (what === 'pause') cluster.pause(id)
    else if (what === 'resume') cluster.resume(id)
    else {
      node.files.decide(({ kind }) =>
        what === 'fill' && (kind === 'write' || kind === 'mkdir')
          ? { kind: 'fail', code: 'ENOSPC' }
          : undefined,
      )
      const row = this.#tableStore.get('nodes', String(id))
      if (row !== undefined) {
        this.#tableStore.set('nodes', String(id), { ...row, diskIsFull: what === 'fill' })
      }
    }
  }

  /** Starts a node. A restart also clears the full-disk fault. */
  #boot(id: number): void {
    this.#cluster.boot(id)
    this.#performOnNode(id, 'free')
  }

  #write(act: Extract<Action, { readonly do: 'write' }>): void {
    const { id, client } = this.#process(PRODUCER, 'producer')
    const { batchBytes } = this.#setup
    this.#producer ??= new ManualProducer({ id, client, tableStore: this.#tableStore, batchBytes })
    const { transaction: name } = act
    this.#producer.write(act, name === undefined ? undefined : this.#transaction(name))
  }

  #setSteadyLoad(act: Extract<Action, { readonly do: 'flow' }>): void {
    const { client } = this.#process(STEADY_PRODUCER, 'steady')
    this.#steadyProducer ??= new SteadyProducer(client, (now) =>
      this.#changeClient(STEADY_PRODUCER, now),
    )
    this.#steadyProducer.set(act)
  }

  async #addPartitions({
    topic,
    partitions,
  }: Extract<Action, { readonly do: 'grow' }>): Promise<string | null> {
    const rejection = await this.#topicAdmin().grow(topic, partitions)
    if (rejection === null) {
      this.#cluster.clock.at(this.#cluster.clock.monotonic() + METADATA_AGE_MS, () => {
        this.#producer?.refresh(topic)
        this.#steadyProducer?.refresh(topic)
        for (const { consumer, topic: own } of this.#consumers.values()) {
          if (own === topic) consumer.refresh()
        }
      })
    }
    return rejection
  }

  #resetOffsets(group: string): Promise<string | null> {
    const committed = [...this.view.offsets.keys()].flatMap((key) => {
      const [owner, name = ''] = key.split('/')
      return owner === group ? (this.view.partitions.get(name)?.topic ?? []) : []
    })
    const read = [...this.view.clients.values()].flatMap(({ settings }) =>
      settings?.group === group ? [settings.topic] : [],
    )
    return this.#topicAdmin().rewind(group, [...new Set([...committed, ...read])])
  }

  #stepTransaction(name: string, step: 'begin' | 'commit' | 'abort'): void {
    const transaction = this.#transaction(name)
    const [key, row] = [...this.view.clients].find(([, client]) => client.name === name)!
    const change = (state: string): void => this.#tableStore.set('clients', key, { ...row, state })
    if (step === 'begin') {
      change('open')
      transaction.begin().catch(() => change('failed'))
      return
    }
    change('ending')
    const ended = step === 'commit' ? 'committed' : 'aborted'
    transaction.end(step === 'commit').then(
      () => change(ended),
      () => change('failed'),
    )
  }

  #transaction(name: string): TransactionClient {
    const known = this.#transactions.get(name)
    if (known !== undefined) return known
    const { client } = this.#process(TRANSACTIONS + this.#transactions.size, name)
    const created = new TransactionClient(client, name, METADATA_AGE_MS)
    this.#transactions.set(name, created)
    return created
  }

  #consume(act: Extract<Action, { readonly do: 'consume' | 'stream' }>): void {
    const { name } = act
    if (this.#consumers.has(name)) return
    const id = CONSUMERS + this.#countOf('consumer')
    const { client } = this.#process(id, name)
    const changed = (now: Partial<ClientRow>): void => this.#changeClient(id, now)
    if (act.do === 'stream') {
      changed({ group: act.to })
      const consumer = new LabConsumer({
        client,
        group: act.to,
        topic: act.from,
        commits: 'after',
        onlyCommitted: true,
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        workMs: DEFAULT_POLL_SETTINGS.workMs,
        work: streamWork({ ...act, client, changed: (table) => changed({ table }) }),
        changed,
      })
      this.#consumers.set(name, { id, consumer, topic: act.from })
      return
    }
    const { group, topic } = act
    const isOfConsumerProtocol = act.protocol === 'consumer'
    changed({ group, ...(isOfConsumerProtocol && { protocol: 'consumer' }) })
    // The admin client retries until the cluster has enabled the consumer protocol.
    if (isOfConsumerProtocol) void this.#topicAdmin().serveConsumerProtocol()
    const memberId = isOfConsumerProtocol ? randomUuid(randomOf(this.#setup.seed, name)) : undefined
    const tally =
      this.#trackers.get(`${group}/${topic}`) ??
      new ProcessingTracker(this.#tableStore, group, topic)
    this.#trackers.set(`${group}/${topic}`, tally)
    const consumer = new Application({ client, act, memberId, view: this.view, tally, changed })
    this.#consumers.set(name, { id, consumer, topic })
  }

  #configureConsumers(act: Extract<Action, { readonly do: 'tune' }>): void {
    for (const { id, consumer } of this.#consumers.values()) {
      const isMember = this.#tableStore.get('clients', String(id))?.group === act.group
      if (isMember && consumer instanceof Application) consumer.tune(act)
    }
  }

  #changeClient(id: number, now: Partial<ClientRow>): void {
    this.#tableStore.set('clients', String(id), {
      ...this.#tableStore.get('clients', String(id))!,
      ...now,
    })
  }

  #endConsumer(name: string, how: 'leave' | 'crash'): void {
    const found = this.#consumers.get(name)
    if (found === undefined) return
    this.#consumers.delete(name)
    if (how === 'leave') return void found.consumer.leave()
    this.#processes.get(found.id)!.kill()
    const diedReading = Object.keys(this.view.clients.get(String(found.id))!.reads).length > 0
    this.#changeClient(found.id, { state: 'dead', reads: {}, diedReading })
  }

  #countOf(kind: ClientRow['kind']): number {
    return [...this.view.clients.values()].filter((row) => row.kind === kind).length
  }

  #topicAdmin(): TopicAdmin {
    this.#admin ??= new TopicAdmin(this.#process(TOPIC_ADMIN, null).client, NODES)
    return this.#admin
  }

  /** Tracks an admin request and its result in the `requests` table. */
  #request(act: Action, response: Promise<string | null>): void {
    const id = String(++this.#requests)
    const about = {
      kind: act.do,
      ...(act.do === 'rewind' && { group: act.group }),
      ...(act.do === 'grow' && {
        shrinks: this.view.partitions.has(`${act.topic}-${act.partitions}`),
      }),
    }
    const row = { ...about, what: describeAction(act), state: 'sent', error: null } as const
    this.#tableStore.set('requests', id, row)
    void response.then((error) =>
      this.#tableStore.set('requests', id, {
        ...row,
        state: error === null ? 'done' : 'refused',
        error,
      }),
    )
  }

  async #clean(id: number): Promise<void> {
    const node = this.#cluster.node(id)
    if (node?.state !== 'running' || node.clock.isPaused) return
    const { logs } = node.broker!
    // This fails if the node shuts down in the meantime.
    await logs.retain().catch(() => undefined)
    // `compact` rejects for a topic that is not compacted.
    for (const { name } of this.#cluster.metadata?.topicsByName.values() ?? []) {
      await logs.compact(name).catch(() => undefined)
    }
  }

  /**
   * Returns the client process with this ID, starting it if needed. If `name` is null, the process
   * is not listed in the `clients` table.
   */
  #process(id: number, name: string | null): ClientProcess {
    const known = this.#processes.get(id)
    if (known !== undefined) return known
    const created = startClient(this.#cluster, { id, name: name ?? 'admin', nodes: NODES })
    this.#processes.set(id, created)
    if (name !== null) {
      const kind = id >= CONSUMERS ? 'consumer' : id === STEADY_PRODUCER ? 'steady' : 'producer'
      const about = { group: null, reads: {}, seen: [], table: null }
      const row = { kind, name, state: 'running', ...about } as const
      this.#tableStore.set('clients', String(id), row)
    }
    return created
  }
}

/**
 * Returns the latency of a link. It is constant, so an extra message does not change the timing of
 * other messages. Links to clients are faster than links between nodes.
 */
function delayMs(from: number, to: number): number {
  if (from > 99 || to > 99) return 40 + ((from * 7 + to * 3) % 5) * 4
  return 60 + ((from * 5 + to * 11) % 7) * 4
}
