// Stores the registry's state in a Kafka topic. The elected leader writes to the topic, and the
// other registries forward changes to it. A registry reads a change back from the topic before it
// responds.
//
// A change waits up to 20 seconds for the leader or for Kafka, and then fails with one of the error
// codes 50001 to 50004. An existing topic with several partitions or cleanup.policy=delete is
// rejected.
import { Backoff } from '../../../base/retry.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ClientOptions } from '../../client/client.ts'
import { isRetriableError, type KafkaError } from '../../client/errors.ts'
import { DELETED_AFTER_MS } from '../../client/connection/topic-tracker.ts'
import type { Network } from '../../net/network.ts'
import type { ClientTls } from '../../net/tls-network.ts'
import { callRest } from '../../net/rest/call.ts'
import { RestError, type RestResponse, type RestRequest } from '../../net/rest/exchange.ts'
import { Catalog } from './catalog.ts'
import type { Change } from './changes.ts'
import { Conditions } from './conditions.ts'
import type { Level } from './config.ts'
import { Election, type ElectionOptions, type Term, urlOf } from './election.ts'
import type { IdJournal } from './id-journal.ts'
import { LateWrites } from './late-writes.ts'
import { messageOf, restError } from './errors.ts'
import { MEDIA_TYPE, type Store } from './registry.ts'
import type { Decision } from './routes.ts'
import { SchemasTopic, type TopicOptions } from './schemas-topic.ts'
import { SerialQueue } from './serial-queue.ts'

export interface KafkaStoreOptions extends TopicOptions, ElectionOptions {
  readonly client: ClientOptions
  /** The default compatibility level, used if no config sets one. */
  readonly level: Level
  /** The network used to reach the other registries. */
  readonly network: Network
  /** The TLS settings for forwarding to registries that use HTTPS. */
  readonly tls: () => ClientTls
  /** The IDs that must keep their meaning if the topic is deleted while no registry runs. */
  readonly usedIds?: IdJournal | undefined
}

/**
 * The timeout of one request. It is longer than the session timeout, so that a request survives a
 * leader failure.
 */
const REQUEST_TIMEOUT_MS = 20_000
/**
 * How long to wait for new records in the schemas topic before responding from the current state.
 */
const CATCH_UP_MS = 1000
/** The last attempt of a change starts this long before its deadline. */
const LAST_ATTEMPT_MS = 250
/** The header that marks a forwarded request. Confluent's registry sets it too. */
const FORWARDED = 'x-forward'
const NOT_LEADER = 'The schema registries disagree about which one is the leader.'
const NEVER_SENT = ['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH', 'ENOTFOUND', 'EAI_AGAIN']
const TOO_LARGE: readonly unknown[] = [errors.MESSAGE_TOO_LARGE, errors.RECORD_LIST_TOO_LARGE]

export class KafkaStore implements Store {
  readonly catalog: Catalog
  readonly topic: string
  readonly #options: KafkaStoreOptions
  readonly #topic: SchemasTopic
  readonly #election: Election
  readonly #lateWrites: LateWrites
  readonly #queue = new SerialQueue('pending changes')
  readonly #conditions: Conditions
  readonly #closing = new AbortController()
  #state: 'loading' | 'serving' | 'closed' = 'loading'
  /** The error of the last failed attempt to load the topic. */
  #failure: { readonly error: RestError; readonly isRetriable: boolean } | undefined
  #clusterId = ''
  /**
   * The term in which this registry has caught up as the leader. While that term lasts, no earlier
   * write can still be committed without the catalog having seen it.
   */
  #syncedTerm: Term | undefined
  #isCorrectionDue = false

  constructor(options: KafkaStoreOptions) {
    this.#options = options
    this.topic = options.topic
    this.catalog = new Catalog(options.level)
    options.usedIds?.restore(this.catalog)
    this.#conditions = new Conditions(options.client.clock)
    this.#lateWrites = new LateWrites(this.catalog)
    const target = { apply: this.#apply.bind(this), forget: () => this.#forget() }
    this.#topic = new SchemasTopic(target, options.client, options)
    this.#election = new Election(options.client, options)
    // The loop runs until the topic is loaded or the store is closed, and never rejects.
    void this.#load()
  }

  readonly about = (): { clusterId: string; groupId: string } => ({
    clusterId: this.#clusterId,
    groupId: this.#options.groupId,
  })

  loaded(): Promise<void> | undefined {
    return this.#state === 'serving'
      ? this.#topic.confirmed(this.#deadlineAfter(2 * DELETED_AFTER_MS))?.then(() => undefined)
      : this.#awaitLoad(this.#deadlineAfter(REQUEST_TIMEOUT_MS), true)
  }

  /** Like `loaded`, but waits for the first attempt only, without a timeout. */
  started(): Promise<void> {
    return this.#awaitLoad(Number.MAX_SAFE_INTEGER, false)
  }

  async caughtUp(): Promise<boolean> {
    return !this.#isWriter() && this.#catchUpBriefly()
  }

  async change(
    request: RestRequest,
    decide: () => Decision | Promise<Decision>,
  ): Promise<RestResponse> {
    const deadline = this.#deadlineAfter(REQUEST_TIMEOUT_MS)
    const isForwarded = request.headers[FORWARDED] === 'true'
    const backoff = new Backoff(this.#options.client.clock, {
      timeoutMs: REQUEST_TIMEOUT_MS - LAST_ATTEMPT_MS,
      maxMs: 250,
      signal: this.#closing.signal,
    })
    let outage: RestError | undefined
    for (;;) {
      const term = await this.#election
        .awaited(deadline)
        // The election also fails when Kafka is unavailable, so report the original error.
        .catch((error: RestError) => Promise.reject(outage ?? error))
      // Forwarding again could loop. The sender retries with the new leader instead.
      if (isForwarded && !term.isOwn) throw restError('unknownLeader', NOT_LEADER)
      const outcome = term.isOwn
        ? await this.#enqueueWrite(term, decide, deadline, backoff)
        : await this.#forward(term, request, backoff)
      if (outcome instanceof RestError) outage = outcome
      else if (outcome !== undefined) return outcome
    }
  }

  reset(): void {
    this.#topic.rewind()
  }

  async close(): Promise<void> {
    this.#state = 'closed'
    this.#closing.abort()
    this.#conditions.changed()
    await this.#topic.close()
    await this.#election.close()
  }

  #isWriter(): boolean {
    return this.#syncedTerm !== undefined && this.#syncedTerm === this.#election.term()
  }

  #forget(): void {
    this.#syncedTerm = undefined
    this.catalog.forget()
  }

  #apply(change: Change, ts: number): boolean {
    const apply = (): boolean => this.#lateWrites.apply(change, ts, this.#isWriter())
    if (this.#options.usedIds?.follow(this.catalog, change, apply) ?? apply()) return true
    const term = this.#election.term()
    if (term?.isOwn === true && !this.#lateWrites.isEmpty && !this.#isCorrectionDue) {
      this.#isCorrectionDue = true
      // This promise never rejects.
      void this.#writeCorrections(term)
    }
    return false
  }

  /**
   * Writes the corrections for skipped records. Every write starts with the pending corrections, so
   * the next write retries if this one fails.
   */
  async #writeCorrections(term: Term): Promise<void> {
    const nothing = (): Decision => ({ changes: [], respond: () => ({ body: '' }) })
    try {
      await this.#queue.take(() => {
        this.#isCorrectionDue = false
        return this.#write(term, nothing, this.#deadlineAfter(REQUEST_TIMEOUT_MS))
      })
    } catch (error) {
      this.#isCorrectionDue = false
      if (this.#state === 'closed') return
      this.#options.log.warn(
        'Could not repair the schemas topic, which contains a record that conflicts with the ' +
          'registered schemas. The registry ignores that record, and will retry the repair ' +
          'before its next write',
        { why: messageOf(error) },
      )
    }
  }

  async #load(): Promise<void> {
    const backoff = new Backoff(this.#options.client.clock, { signal: this.#closing.signal })
    while (this.#state === 'loading') {
      try {
        this.#clusterId = await this.#topic.clusterId()
        await this.#topic.catchUp(this.#deadlineAfter(3 * REQUEST_TIMEOUT_MS))
        if (this.#state === 'loading') this.#state = 'serving'
      } catch (error) {
        if (this.#state !== 'loading') return
        const failure = toRestError(error)
        if (failure.message !== this.#failure?.error.message) {
          this.#options.log.error('Cannot read the schemas topic', { why: failure.message })
        }
        this.#failure = { error: failure, isRetriable: isRetriableError(error) }
        this.#conditions.changed()
        await backoff.wait()
      }
    }
    this.#conditions.changed()
  }

  async #awaitLoad(deadline: number, waitsForRetries: boolean): Promise<void> {
    const isDecided = (): boolean =>
      this.#state !== 'loading' ||
      (this.#failure !== undefined && !(waitsForRetries && this.#failure.isRetriable))
    await this.#conditions.until(isDecided, deadline)
    if (this.#state === 'serving') return
    throw (
      this.#failure?.error ??
      restError('timedOut', `The registry has not finished loading the topic ${this.topic}.`)
    )
  }

  /**
   * Queues a call to `#write`. If the change can be retried, the error is returned instead of
   * thrown.
   */
  async #enqueueWrite(
    term: Term,
    decide: () => Decision | Promise<Decision>,
    deadline: number,
    backoff: Backoff,
  ): Promise<RestResponse | RestError | undefined> {
    let isDecided = false
    const decideOnce = (): Decision | Promise<Decision> => {
      isDecided = true
      return decide()
    }
    try {
      return await this.#queue.take(() => this.#write(term, decideOnce, deadline))
    } catch (error) {
      // Do not retry once `decide` has been called, because the records of its change may already
      // have reached the topic.
      const mayRetry = !isDecided && isRetriableError((error as Error).cause)
      if (!mayRetry || !(await backoff.wait())) throw error
      return toRestError(error)
    }
  }

  /**
   * Decides on a change and writes it. Returns undefined, without writing the change, if the term
   * has ended.
   */
  async #write(
    term: Term,
    decide: () => Decision | Promise<Decision>,
    deadline: number,
  ): Promise<RestResponse | undefined> {
    if (this.#deadlineAfter(0) >= deadline)
      throw restError(
        'timedOut',
        "Timed out waiting for the registry's earlier changes to be written to Kafka.",
      )
    if (this.#election.term() !== term) return undefined
    await this.#stored(async () => {
      const isNew = await this.#topic.ensure(deadline)
      await this.#topic.catchUp(deadline)
      // A write by the previous leader, or a failed write of this registry, may still be
      // uncommitted. Reading back a NOOP record ensures that the catalog has seen it.
      if (!isNew && this.#syncedTerm !== term)
        await this.#topic.append([this.catalog.noop()], deadline)
      this.#syncedTerm = term
      if (!this.#lateWrites.isEmpty && this.#isWriter())
        await this.#topic.append(this.#lateWrites.corrections(), deadline)
    })
    const { changes, respond } = await decide()
    if (this.#election.term() !== term) return undefined
    // The write gets a new deadline, regardless of how long the decision took.
    const readBy = this.#deadlineAfter(REQUEST_TIMEOUT_MS)
    if (changes.length > 0) await this.#stored(() => this.#topic.append(changes, readBy))
    return respond()
  }

  async #stored(run: () => Promise<void>): Promise<void> {
    try {
      await run()
    } catch (error) {
      this.#syncedTerm = undefined
      throw toRestError(error)
    }
  }

  /**
   * Forwards a request to the leader. Returns undefined if the leader was unreachable or has been
   * replaced, and there is time to retry.
   */
  async #forward(
    { leader }: Term,
    { method, target, headers, body }: RestRequest,
    backoff: Backoff,
  ): Promise<RestResponse | undefined> {
    const { network, client, tls, identity } = this.#options
    const { authorization } = headers
    // Any client that may join the group can claim to be the leader. Only a TLS certificate proves
    // its identity.
    if (authorization !== undefined && identity.scheme === 'https' && leader.scheme !== 'https') {
      const why = 'credentials are not forwarded without TLS'
      throw restError(
        'forwardingFailed',
        `Cannot forward the request to the leader registry at ${urlOf(leader)}: ${why}.`,
      )
    }
    try {
      const { status, body: text } = await callRest(
        { network, clock: client.clock },
        {
          to: { host: leader.host, port: leader.port },
          tls: leader.scheme === 'https' ? tls() : undefined,
          method,
          target,
          headers: {
            'content-type': MEDIA_TYPE,
            [FORWARDED]: 'true',
            ...(authorization !== undefined && { authorization }),
          },
          body,
          timeoutMs: REQUEST_TIMEOUT_MS + CATCH_UP_MS,
        },
      )
      if (status < 300) await this.#catchUpBriefly()
      else if (status === 500 && text.includes(NOT_LEADER) && (await backoff.wait()))
        return undefined
      return { status, body: text }
    } catch (error) {
      const isUnsent = NEVER_SENT.includes((error as { readonly code?: string }).code ?? '')
      if (isUnsent && (await backoff.wait())) return undefined
      const why = `${urlOf(leader)} did not respond: ${messageOf(error)}`
      throw restError('forwardingFailed', `The leader registry at ${why}.`)
    }
  }

  /**
   * Tries briefly to read up to the end of the topic. If the cluster is unavailable, returns false
   * and the registry continues with its current state.
   */
  async #catchUpBriefly(): Promise<boolean> {
    const deadline = this.#deadlineAfter(CATCH_UP_MS)
    let hasCaughtUp: boolean | undefined
    const ended = (isDone: boolean): void => {
      hasCaughtUp = isDone
      this.#conditions.changed()
    }
    this.#topic.catchUp(deadline).then(
      () => ended(true),
      () => ended(false),
    )
    await this.#conditions.until(() => hasCaughtUp !== undefined, deadline)
    return hasCaughtUp === true
  }

  #deadlineAfter(ms: number): number {
    return this.#options.client.clock.monotonic() + ms
  }
}

function toRestError(error: unknown): RestError {
  if (error instanceof RestError) return error
  if (TOO_LARGE.includes((error as Partial<KafkaError>).errorCode)) {
    return restError('schemaTooLarge', 'The schema exceeds max.message.bytes of the schemas topic.')
  }
  const failure = restError(
    'storeFailed',
    `The registry's request to Kafka failed: ${messageOf(error)}.`,
  )
  return Object.assign(failure, { cause: error })
}
