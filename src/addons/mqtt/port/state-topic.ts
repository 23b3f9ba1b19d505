// Persists the state of one broker's MQTT port as JSON values in a compacted topic. The topic is
// created when there is first something to save. This module does not interpret the values.
//
// While the topic has no leader, a new subscription is acknowledged after five seconds, and stored
// when the leader returns.
import type { Alarm } from '../../../../base/clock.ts'
import { errors } from '../../../../protocol/errors.ts'
import { asError } from '../../../client/errors.ts'
import { type Client, hasCode, isRecordError, type Producer } from '../../../client/index.ts'
import { createCompacted, readCompacted, waitForTopic } from '../compacted-topic.ts'
import { SESSIONS_TOPIC } from '../own-topics.ts'
import { textOf } from '../protocol/topic-filter.ts'

export interface StateTopicOptions {
  readonly client: Client
  readonly producer: Pick<Producer, 'send'>
  /** The broker's ID. It prefixes every key, because all brokers share the topic. */
  readonly nodeId: number
  /**
   * Returns the complete current state. Changes are written in key order, and a crash can interrupt
   * the writes at any key.
   */
  readonly snapshot: () => ReadonlyMap<string, string>
  readonly warn: (line: string) => void
}

/**
 * The interval between saves. After a crash, messages that were acknowledged within this time are
 * delivered again.
 */
const SAVE_MS = 1000
/**
 * The longest time that a device waits for a save. The topic's leader could be unavailable for
 * hours.
 */
const SAVE_TIMEOUT_MS = 5000
/**
 * The replication factor, if the cluster has that many brokers. Replication matters because no
 * broker can open its MQTT port while the topic has no leader.
 */
const REPLICAS = 3
/**
 * Segments are small because the active segment is not compacted and is read in full at startup.
 */
const SEGMENT_BYTES = 16 * 1024 * 1024

export class StateTopic {
  readonly #options: StateTopicOptions
  readonly #prefix: string
  /** The values that have been written to Kafka, by key. */
  readonly #saved = new Map<string, string>()
  #topicExists = false
  /** True if a write of the current save found that the topic does not exist. */
  #isMissing = false
  #saving: Promise<void> = Promise.resolve()
  /** The queued save, which has not taken its snapshot yet. */
  #queuedSave: Promise<void> | null = null
  #alarm: Alarm | null = null
  #stallReason: string | null = null
  #isClosed = false
  #isSuspended = false

  constructor(options: StateTopicOptions) {
    this.#options = options
    this.#prefix = `${options.nodeId}/`
  }

  /**
   * Returns the state that was saved before the restart. Rejects with KafkaError, PeerError or
   * ClientError.
   */
  async load(): Promise<ReadonlyMap<string, string>> {
    const { client } = this.#options
    // List all topics, because a request for a missing topic shows up as a client error.
    const { topics } = await client.metadata(null)
    if (!topics.some(({ name }) => name === SESSIONS_TOPIC)) return this.#saved
    await readCompacted(client, SESSIONS_TOPIC, ({ key, value }) => {
      const name = key === null ? '' : textOf(key)
      if (!name.startsWith(this.#prefix)) return
      if (value === null) this.#saved.delete(name.slice(this.#prefix.length))
      else this.#saved.set(name.slice(this.#prefix.length), textOf(value))
    })
    this.#topicExists = true
    return this.#saved
  }

  /**
   * Saves the current state. Resolves when the write succeeds, fails or times out, and never
   * rejects. Later changes are saved every second.
   */
  save(): Promise<void> {
    if (this.#queuedSave !== null) return this.#queuedSave
    const { client, warn } = this.#options
    const { clock } = client
    const saving = (this.#saving = this.#saving.then(() => {
      this.#queuedSave = null
      return this.#saveOnce()
    }))
    this.#queuedSave = new Promise((resolve) => {
      const late = clock.at(clock.monotonic() + SAVE_TIMEOUT_MS, () => {
        if (!this.#isClosed)
          warn(
            `Saving MQTT sessions to ${SESSIONS_TOPIC} is taking longer than expected. ` +
              'Changes are kept in memory until the write succeeds',
          )
        resolve()
      })
      void saving.then(() => {
        late.cancel()
        return resolve()
      })
    })
    return this.#queuedSave
  }

  /**
   * Saves a final time. That is skipped if no save has run yet, because the state may not have been
   * loaded.
   */
  async close(): Promise<void> {
    if (this.#alarm !== null) await this.save()
    this.#isClosed = true
    this.#alarm?.cancel()
  }

  /** Stops writing, so that the topic can be deleted. Resolves when no save is in progress. */
  suspend(): Promise<void> {
    this.#isSuspended = true
    return this.save()
  }

  /** Lets the next save recreate the topic with the whole state. */
  resume(): void {
    this.#isSuspended = false
    this.#topicExists = false
    this.#saved.clear()
  }

  async #saveOnce(): Promise<void> {
    const { client, snapshot, warn } = this.#options
    if (this.#isClosed) return
    this.#alarm?.cancel()
    const { clock } = client
    this.#alarm = clock.at(clock.monotonic() + SAVE_MS, () => void this.save())
    if (this.#isSuspended) return
    const now = snapshot()
    const changed = [...now.keys()].filter((key) => now.get(key) !== this.#saved.get(key))
    for (const key of this.#saved.keys()) if (!now.has(key)) changed.push(key)
    if (changed.length === 0) return
    try {
      if (!this.#topicExists) {
        const { brokers } = await client.metadata([])
        // A session is one record, however many subscriptions it has.
        const bytes = String(SEGMENT_BYTES)
        const settings = { 'segment.bytes': bytes, 'max.message.bytes': bytes }
        const replicas = brokers.length >= REPLICAS ? REPLICAS : undefined
        await createCompacted(client, SESSIONS_TOPIC, settings, replicas)
        await waitForTopic(client, SESSIONS_TOPIC)
        this.#topicExists = true
      }
      await Promise.all(changed.toSorted().map((key) => this.#write(key, now.get(key))))
      this.#stallReason = null
    } catch (error) {
      const { message } = asError(error)
      const isDeleted = this.#isMissing
      this.#isMissing = false
      // The topic may have been deleted, so the next save creates it and writes the whole state.
      if (hasCode(error, errors.UNKNOWN_TOPIC_OR_PARTITION, errors.TOPIC_AUTHORIZATION_FAILED)) {
        this.#topicExists = false
        this.#saved.clear()
      }
      if (isDeleted)
        warn(
          `Topic ${SESSIONS_TOPIC} was deleted. Recreating it with the sessions that are ` +
            'held in memory',
        )
      else if (message !== this.#stallReason && !this.#hasClosed()) {
        warn(`Cannot save MQTT sessions, so they will be lost on restart: ${message}`)
      }
      this.#stallReason = isDeleted ? null : message
    }
  }

  readonly #rejectCreation = (): boolean => {
    this.#isMissing = true
    return false
  }

  #hasClosed(): boolean {
    return this.#isClosed
  }

  #write(key: string, text: string | undefined): Promise<void> {
    const { client, producer, warn } = this.#options
    const record = {
      timestamp: client.clock.now(),
      key: Buffer.from(this.#prefix + key),
      value: text === undefined ? null : Buffer.from(text),
      partition: 0,
      // Prevent automatic creation, because the topic would not be compacted.
      mayCreate: this.#rejectCreation,
    }
    return new Promise((resolve, reject) => {
      producer.send(SESSIONS_TOPIC, record, (error) => {
        if (error !== null && !isRecordError(error)) return reject(error)
        // The timestamp comes from the clock, so a later write of the same state can succeed.
        if (hasCode(error, errors.INVALID_TIMESTAMP)) return reject(error)
        if (error !== null)
          warn(
            `Cannot save the MQTT session state '${key}', so it will be lost on restart: ` +
              error.message,
          )
        if (text === undefined) this.#saved.delete(key)
        else this.#saved.set(key, text)
        resolve()
      })
    })
  }
}
