// The Kafka side that the bridge and the MQTT port have in common: the client, the producer, the
// forwarder and the periodic traffic log.
import type { Alarm, Clock } from '../../../base/clock.ts'
import { Backoff, retry } from '../../../base/retry.ts'
import { isMemoryFull } from '../../client/errors.ts'
import { Client, Producer } from '../../client/index.ts'
import type { CommandTarget } from '../../client/printed-command.ts'
import type { Address, Network } from '../../net/network.ts'
import { PeerLog } from '../../net/peer-log.ts'
import { NO_ROUTE } from './destinations.ts'
import { Forwarder, type ForwarderOptions, type Traffic } from './forwarder.ts'
import { routeWarnings } from './route-warnings.ts'
import { type AnyRoute, inputsOf, inboundRoutes } from './routes.ts'
import { causeOf } from './stall-causes.ts'
import { Stalls } from './stalls.ts'
import { RouteCounts } from './route-counts.ts'

type Level = 'info' | 'warn' | 'error'
/** Writes a log line with optional structured fields. */
export type LogCallback = (
  level: Level,
  message: string,
  facts?: Readonly<Record<string, string | number>>,
) => void

export interface KafkaSideOptions {
  readonly network: Network
  readonly clock: Clock
  readonly bootstrap: readonly Address[]
  readonly prefersBootstrap?: boolean
  readonly target?: CommandTarget
  readonly routes: readonly AnyRoute[]
  readonly deadLetterTopic: string
  readonly log: LogCallback
  /** Reports a doubtful route or a dead letter. Default: a warning through `log`. */
  readonly warnOfMistake?: (message: string) => void
  /**
   * Returns additional fields for the traffic log line. A change in the `sent` field also triggers
   * that line.
   */
  readonly facts?: () => Readonly<Record<string, number>>
  readonly logsRoutes?: boolean
  readonly unrouted?: ForwarderOptions['unrouted']
  readonly delivers?: ForwarderOptions['delivers']
  /** Returns true if a client has asked for an MQTT topic, so that it needs no route. */
  readonly isExpected?: (topic: string) => boolean
  readonly retain?: ForwarderOptions['retain']
  readonly written?: ForwarderOptions['written']
}

const REPORT_MS = 10_000
/** How long a reset waits for pending writes. Their topics are about to be emptied anyway. */
const DRAIN = { initialMs: 1, timeoutMs: 1000 }

export class KafkaSide {
  readonly client: Client
  readonly forwarder: Forwarder
  readonly stalls: Stalls
  readonly counts: RouteCounts
  readonly #options: KafkaSideOptions
  /** Writes the MQTT port's own state. */
  readonly producer: Pick<Producer, 'send'> = {
    send: (topic, record, delivered) => {
      const wait = this.stalls.begin('write', topic, 'the MQTT port')
      this.#producer.send(topic, record, (error, ...position) => {
        this.stalls.end(wait, error === null)
        delivered(error, ...position)
      })
    },
  }
  #producer: Producer
  #reported: Traffic = { received: 0, delivered: 0, rejected: 0, waiting: 0 }
  #reportedSent = 0
  #alarm: Alarm | null = null
  readonly #closing = new AbortController()

  constructor(options: KafkaSideOptions) {
    this.#options = options
    const { network, clock, bootstrap, routes, deadLetterTopic, log, isExpected } = options
    const clientId = 'samsa-mqtt'
    const { prefersBootstrap, warnOfMistake = (message) => log('warn', message) } = options
    const toKafka = { network, clock, bootstrap, prefersBootstrap, clientId }
    this.client = new Client({ ...toKafka, target: options.target, hasOwnRetries: true })
    this.stalls = new Stalls(this.client, log)
    this.counts = new RouteCounts(routes)
    this.#producer = this.#createProducer()
    const deadLetterLog = new PeerLog(clock, (_level, line) => warnOfMistake(line))
    this.forwarder = new Forwarder({
      ...options,
      warnOfMistake,
      producer: {
        send: (topic, record, delivered) => this.#producer.send(topic, record, delivered),
      },
      stalls: this.stalls,
      counts: this.counts,
      routes: inboundRoutes(routes),
      rejected: (topic, reason) => {
        if (reason === NO_ROUTE && isExpected?.(topic) === true) return
        const what = `Sending a message from ${topic} to the dead-letter topic ${deadLetterTopic}`
        deadLetterLog.line('warn', deadLetterTopic, `${what}: ${reason}`)
      },
    })
    for (const warning of routeWarnings(routes)) warnOfMistake(warning)
    this.#scheduleReport()
  }

  /**
   * Waits until Kafka responds. Resolves to true, or to false if `close` was called first. Never
   * rejects.
   */
  async reachable(): Promise<boolean> {
    const { signal } = this.#closing
    const wait = this.stalls.begin('connect', inputsOf(this.#options.routes))
    const onRetry = (error: Error): void => this.stalls.report(wait, causeOf(error))
    try {
      await retry(this.client.clock, () => this.client.bootstrap(), { signal, onRetry })
    } catch {
      return false
    }
    this.stalls.end(wait)
    return true
  }

  /**
   * Ends all writes before a reset, and holds back new messages until `forwarder.release`. Rejects
   * with PeerError or ClientError.
   */
  async suspend(): Promise<void> {
    const { client, forwarder } = this
    forwarder.hold()
    const backoff = new Backoff(client.clock, DRAIN)
    while (forwarder.traffic().waiting > 0 && (await backoff.wait()));
    // The producer's topic IDs and sequence numbers are not valid after the reset.
    this.#producer.close()
    this.#producer = this.#createProducer()
    for (const { name } of (await client.metadata(null)).topics) client.invalidateTopic(name!)
  }

  /** Waits until the forwarded messages are written, or for at most `timeoutMs`. */
  async flush(timeoutMs: number): Promise<void> {
    const backoff = new Backoff(this.client.clock, { ...DRAIN, timeoutMs })
    while (!this.forwarder.isIdle() && (await backoff.wait()));
  }

  #createProducer(): Producer {
    return new Producer({
      client: this.client,
      // The forwarder applies backpressure. A rejected message would become a dead letter.
      maxPendingBytes: Infinity,
      isTemporary: isMemoryFull,
      onRetriableError: (error) => {
        if (error !== null) this.stalls.retrying('write', error)
      },
    })
  }

  async close(): Promise<void> {
    this.#closing.abort()
    this.stalls.close()
    this.#alarm?.cancel()
    this.#producer.close()
    await this.client.close()
    this.#report()
  }

  #scheduleReport(): void {
    const { clock } = this.#options
    this.#alarm = clock.at(clock.monotonic() + REPORT_MS, () => {
      this.#report()
      this.#scheduleReport()
    })
  }

  #report(): void {
    if (this.#options.logsRoutes) this.counts.report(this.#options.log.bind(null, 'info'))
    const now = this.forwarder.traffic()
    const last = this.#reported
    const facts = this.#options.facts?.()
    const sent = facts?.['sent'] ?? 0
    const isSame = now.received === last.received && now.waiting === last.waiting
    if (isSame && sent === this.#reportedSent) return
    this.#reportedSent = sent
    this.#reported = now
    const perSecond = Math.round(((now.received - last.received) * 1000) / REPORT_MS)
    this.#options.log('info', 'MQTT messages', {
      received: now.received,
      inKafka: now.delivered,
      deadLetters: now.rejected,
      waiting: now.waiting,
      perSecond,
      ...facts,
    })
  }
}
