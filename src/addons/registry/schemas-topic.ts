// Reads the `_schemas` topic into the catalog continuously and appends to it. The topic is created
// on the first write, by which time all brokers should have started. The caller decides which
// registry may write.
import { Backoff } from '../../../base/retry.ts'
import { errors } from '../../../protocol/errors.ts'
import { Codecs, type DecodedRecord } from '../../../protocol/records/index.ts'
import { Client, type ClientOptions, type TopicMetadata } from '../../client/client.ts'
import { describeTopicConfigs } from '../../client/admin/configs.ts'
import { hasCode, KafkaError } from '../../client/errors.ts'
import { decodedParts } from '../../client/fetch/completed-fetch.ts'
import { LATEST, listOffsets } from '../../client/readers/consume.ts'
import { fetchBatches } from '../../client/fetch/fetch-batches.ts'
import { produce } from '../../client/producer/produce.ts'
import type { Logger } from '../../../base/logger.ts'
import { configsOf, ensureTopics } from '../../client/admin/topics.ts'
import { TopicTracker } from '../../client/connection/topic-tracker.ts'
import type { Catalog } from './catalog.ts'
import { type Change, changeOf, recordOf } from './changes.ts'
import { Conditions } from './conditions.ts'
import { messageOf, restError } from './errors.ts'

export interface TopicOptions {
  readonly topic: string
  /** The replication factor of a new topic, capped at the number of brokers. */
  readonly replicationFactor: number
  readonly log: Logger
}

/** The catalog operations that the reader applies records to. */
type Target = Pick<Catalog, 'apply' | 'forget'>

const MIB = 1024 * 1024
const LIMITS = { maxWaitMs: 5000, maxBytes: MIB, partitionMaxBytes: MIB, committed: false }
/** The number of records to apply before yielding to the event loop. */
const SLICE = 200

export class SchemasTopic {
  readonly #options: TopicOptions
  readonly #catalog: Target
  /** A waiting Fetch blocks later requests on its connection, so the reader has its own client. */
  readonly #reader: Client
  readonly #client: Client
  readonly #conditions: Conditions
  readonly #codecs = new Codecs()
  /** The read position. The object is replaced when reading restarts from the beginning. */
  #position: { readonly topicId: string | undefined; offset: number } = {
    topicId: undefined,
    offset: 0,
  }
  #checkedId: string | undefined
  readonly #tracker: TopicTracker
  #isMissing = false
  #wakeups = 0
  #problem = 'the topic is still being read'
  #isClosed = false

  constructor(catalog: Target, client: ClientOptions, options: TopicOptions) {
    this.#options = options
    this.#catalog = catalog
    this.#reader = new Client({ ...client, hasOwnRetries: true })
    this.#client = new Client({ ...client, hasOwnRetries: true })
    this.#conditions = new Conditions(client.clock)
    this.#tracker = new TopicTracker(client.clock)
    // The loop runs until close() and never rejects.
    void this.#follow()
  }

  /** Resolves when the catalog has everything that is committed now. */
  async catchUp(deadline: number): Promise<void> {
    const found = await this.#findTopic(this.#client)
    if (found === undefined) return
    const ends = await listOffsets(this.#client, this.#options.topic, [0], LATEST)
    await this.#waitForOffset(found.topicId, ends.get(0)!, deadline)
  }

  /** Returns a promise while it is unclear whether the catalog has outlived its topic. */
  confirmed(deadline: number): Promise<unknown> | undefined {
    const isClear = (): boolean => !this.#isMissing || this.#position.offset === 0 || this.#isClosed
    return isClear() ? undefined : this.#conditions.until(isClear, deadline)
  }

  /** Creates the topic if it does not exist, and returns whether it was missing. */
  async ensure(deadline: number): Promise<boolean> {
    if ((await this.#findTopic(this.#client)) !== undefined) return false
    const { topic: name, log } = this.#options
    const { brokers } = await this.#client.metadata([])
    const replicationFactor = Math.min(this.#options.replicationFactor, brokers.length)
    // The size limit is raised because a record holds the schema as a JSON string, with each quote
    // escaped.
    const configs = configsOf({ 'cleanup.policy': 'compact', 'max.message.bytes': `${4 * MIB}` })
    const wanted = { name, numPartitions: 1, replicationFactor, configs }
    if ((await ensureTopics(this.#client, [wanted])).length > 0)
      log.info('Created the schemas topic', { topic: name, replicationFactor })
    const { clock } = this.#client
    const backoff = new Backoff(clock, { timeoutMs: deadline - clock.monotonic() })
    while ((await this.#findTopic(this.#client)) === undefined) {
      if (!(await backoff.wait()))
        throw restError('timedOut', `Timed out waiting for the topic ${name} to be created.`)
    }
    return true
  }

  /** Resolves when all in-sync replicas have the changes and the catalog has read them. */
  async append(changes: readonly Change[], deadline: number): Promise<void> {
    const { topic } = this.#options
    const { topicId } = await this.#client.topic(topic)
    const records = changes.map((change) => ({ ...recordOf(change), partition: 0 }))
    const { baseOffset, count } = (await produce(this.#client, topic, records)).at(-1)!
    await this.#waitForOffset(topicId, baseOffset + count, deadline)
  }

  async clusterId(): Promise<string> {
    return (await this.#client.metadata([])).clusterId ?? ''
  }

  /** Empties the catalog and restarts reading from the beginning of the topic. */
  rewind(topicId?: string): void {
    this.#catalog.forget()
    this.#position = { topicId, offset: 0 }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#conditions.changed()
    await Promise.all([this.#reader.close(), this.#client.close()])
  }

  async #waitForOffset(topicId: string, offset: number, deadline: number): Promise<void> {
    const isThere = (): boolean =>
      this.#position.topicId === topicId && this.#position.offset >= offset
    this.#wakeups++
    this.#conditions.changed()
    await this.#conditions.until(() => isThere() || this.#isClosed, deadline)
    if (isThere()) return
    throw restError(
      'timedOut',
      `Timed out reading the topic ${this.#options.topic}: ${this.#problem}.`,
    )
  }

  /**
   * Returns the topic's metadata, or undefined if it does not exist. Rejects if its partition count
   * or cleanup policy could lose schemas.
   */
  async #findTopic(client: Client): Promise<TopicMetadata | undefined> {
    const { topic } = this.#options
    const found = (await client.metadata([topic])).topics[0]!
    const status = this.#tracker.observe(found, client)
    if (status === 'deleted' && this.#position.offset > 0) this.#restartFromBeginning()
    this.#isMissing = status === 'missing'
    this.#conditions.changed()
    if (status === 'missing' || status === 'deleted') return undefined
    if (found.errorCode !== errors.NONE) throw new KafkaError(found.errorCode, `topic ${topic}`)
    if (found.topicId === this.#checkedId) return found
    if (found.partitions.length !== 1) {
      throw restError(
        'storeFailed',
        `The topic ${topic} has ${found.partitions.length} partitions, but the registry ` +
          'requires exactly one.',
      )
    }
    const results = await describeTopicConfigs(client, [topic], ['cleanup.policy'])
    // No value is returned without the DescribeConfigs permission.
    const policy = results[0]?.configs[0]?.value ?? 'compact'
    if (policy !== 'compact') {
      const why = `The topic ${topic} has cleanup.policy=${policy}, so schemas would expire`
      throw restError('storeFailed', `${why}. Set cleanup.policy=compact.`)
    }
    this.#checkedId = found.topicId
    return found
  }

  async #follow(): Promise<void> {
    const { clock } = this.#reader
    const { log, topic } = this.#options
    const outage = this.#reader.backoff((error) => {
      log.warn('The schema registry cannot read from its schemas topic, retrying', {
        topic,
        why: messageOf(error),
      })
    })
    // A request interrupts and resets these delays, but does not end an outage.
    const delays = new Backoff(clock, { initialMs: 100, maxMs: 2000 })
    while (!this.#isClosed) {
      const wakeups = this.#wakeups
      try {
        const found = await this.#findTopic(this.#reader)
        if (found !== undefined) {
          while (await this.#read(found)) {
            delays.succeeded()
            outage.succeeded()
          }
        }
      } catch (error) {
        this.#isMissing = false
        this.#problem = messageOf(error).replace(/\.$/, '')
        // Failures at startup are not logged here, because the store logs them.
        const isRunning = this.#checkedId !== undefined && !this.#isClosed
        if (isRunning) outage.failed(error)
      }
      const isWanted = (): boolean => this.#isClosed || this.#wakeups !== wakeups
      await this.#conditions.until(isWanted, clock.monotonic() + delays.failed())
      if (this.#wakeups !== wakeups) delays.succeeded()
    }
  }

  /**
   * Sends one Fetch and applies its records. Returns false if the topic must be looked up again.
   */
  async #read(topic: TopicMetadata): Promise<boolean> {
    if (this.#position.topicId !== topic.topicId) this.#restartFromBeginning(topic.topicId)
    const position = this.#position
    const from = { topic, wanted: new Map([[0, position.offset]]) }
    const [fetched] = await fetchBatches(this.#reader, from, LIMITS).catch((error: unknown) => {
      if (!hasCode(error, errors.OFFSET_OUT_OF_RANGE)) throw error
      if (position === this.#position) this.#restartFromBeginning(topic.topicId)
      return []
    })
    if (position !== this.#position) return false
    const { errorCode, bytes, logStartOffset } = fetched!
    if (errorCode === errors.OFFSET_OUT_OF_RANGE) position.offset = logStartOffset
    let count = 0
    for (const { records, batch, hasMore } of decodedParts(bytes, this.#codecs)) {
      for (const record of records) {
        if (++count % SLICE === 0) await this.#reader.yieldToEventLoop()
        if (position !== this.#position) return false
        if (record.offset >= position.offset) this.#apply(record)
      }
      if (!hasMore) position.offset = Math.max(position.offset, batch.nextOffset)
    }
    this.#conditions.changed()
    return true
  }

  #restartFromBeginning(topicId?: string): void {
    if (this.#position.offset > 0) {
      this.#options.log.warn(
        'The schemas topic has lost records, so the registry is reloading it from the ' +
          'beginning',
        { topic: this.#options.topic },
      )
    }
    this.rewind(topicId)
    this.#conditions.changed()
  }

  #apply({ key, value, offset, timestamp }: DecodedRecord): void {
    let why: string
    try {
      const change = changeOf(key, value)
      if (change === undefined || this.#catalog.apply(change, timestamp)) return
      why = 'its ID or version already belongs to a different schema'
    } catch (error) {
      why = messageOf(error)
    }
    const { log, topic } = this.#options
    log.warn('The schema registry skipped an invalid or conflicting record in its schemas topic', {
      topic,
      offset,
      why,
    })
  }
}
