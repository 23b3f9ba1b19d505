// Sends the records of `samsa produce`. A rejected record is reported and does not affect the
// others, unless it is a copy that would change its meaning. If a broker is unavailable, the sender
// retries.
import type { Alarm } from '../../../base/clock.ts'
import { printableLines } from '../../../base/printable.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RecordHeader } from '../../../protocol/records/index.ts'
import { listOfNames } from '../../addons/record-files/entry.ts'
import { timestampWarning } from '../../addons/record-files/fields.ts'
import { CopyError } from '../../addons/record-files/topic-copy.ts'
import {
  type Client,
  type DeliveryCallback,
  hasCode,
  isRecordError,
  KafkaError,
  Producer,
  type ProducerOptions,
  type ProducerRecord,
} from '../../client/index.ts'
import { printedCommand } from '../../client/printed-command.ts'
import { TOO_FEW_REPLICAS } from '../../telemetry/advice.ts'
import { unknownTopic } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import { withProgramName } from '../shared/hints.ts'
import { notice } from '../shared/notice.ts'
import type { ReadOutcome } from './file-input.ts'
import { KEY_ADVICE, sizeAdvice, TIMESTAMP_ADVICE } from './topic-limits.ts'

export interface InputRecord {
  readonly line: number
  /** An error if the line is invalid, and undefined if it is blank. */
  readonly record: ProducerRecord | Error | undefined
}

/**
 * How long to retry while a broker is unavailable. This is the default of Kafka's
 * delivery.timeout.ms.
 */
const DELIVERY_TIMEOUT_MS = 120_000
/** Further lines wait while this much is pending. This is the default of Kafka's buffer.memory. */
const MAX_PENDING_BYTES = 32 * 1024 * 1024
/** One block of an Avro file can hold many more records than a chunk of text. */
const MAX_PENDING_RECORDS = 65_536
const MAX_REPORTED_LINES = 10
const PROGRESS_INTERVAL_MS = 5000
/** A wait without any result or error is reported after this time. */
const SILENCE_MS = 5000
const NO_HEADERS: readonly RecordHeader[] = []

interface SenderOptions extends Omit<ProducerOptions, 'client' | 'onRetriableError'> {
  /**
   * Whether each line selects its own partition. If so, a partition that does not exist fails only
   * that line.
   */
  readonly hasOwnPartitions: boolean
  /** What `InputRecord.line` counts, for messages (default: line). */
  readonly unit?: 'line' | 'record'
}

export class Sender {
  /**
   * The number of lines that the broker rejected, that are invalid JSON records, or that do not
   * match their schema.
   */
  rejected = 0
  readonly #context: CommandContext
  readonly #client: Client
  readonly #topic: string
  readonly #producer: Producer
  readonly #hasOwnPartitions: boolean
  readonly #unit: string
  #hasWarnedOfTimestamp = false
  #hasUnplacedRecord = false
  #sent = 0
  #progressAt: number
  #deliveryTimer: Alarm | undefined
  /** The latest retriable error, and the kinds of errors that were reported during this outage. */
  #lastError: Error | undefined
  readonly #reportedErrors = new Set<number | 'connection'>()
  /** The fatal error, and the first line that was not sent because of it. */
  #failure: Error | undefined
  #lostFrom = Infinity

  constructor(
    context: CommandContext,
    client: Client,
    topic: string,
    { hasOwnPartitions, unit = 'line', ...sending }: SenderOptions,
  ) {
    this.#context = context
    this.#client = client
    this.#topic = topic
    this.#progressAt = context.clock.monotonic() + PROGRESS_INTERVAL_MS
    this.#hasOwnPartitions = hasOwnPartitions
    this.#unit = unit
    const onRetriableError = (error: Error | null): void => this.#onRetriableError(error)
    this.#producer = new Producer({
      client,
      maxPendingBytes: MAX_PENDING_BYTES,
      ...sending,
      onRetriableError,
    })
  }

  /** Resolves when every record has been acknowledged or rejected. Rejects on a fatal error. */
  async send(
    records: Iterable<InputRecord>,
    applyOptions = (record: ProducerRecord): ProducerRecord => record,
  ): Promise<void> {
    let pending = 0
    let wake: (() => void) | undefined
    const settled = (): Promise<void> | undefined =>
      pending === 0 ? undefined : this.#warnIfStalled(new Promise((resolve) => (wake = resolve)))
    // A record's tag is its distance from the first line, because a tag has only 32 bits.
    let firstLine: number | undefined
    const settle = (count: number): void => {
      if ((pending -= count) === 0) wake?.()
    }
    const delivered: DeliveryCallback = Object.assign(() => undefined, {
      accepted: (count: number) => {
        this.#sent += count
        settle(count)
      },
      failed: (error: Error, record: ProducerRecord) => {
        this.#onFailure(firstLine! + record.tag!, record, error)
        settle(1)
      },
    })
    try {
      for (const { line, record: read } of records) {
        if (read === undefined) continue
        if (read instanceof CopyError)
          throw new StartFailure(`Stopped before line ${line}. ${printableLines(read.message)}`)
        if ('message' in read) {
          this.#reject(line, read)
          continue
        }
        if (pending >= MAX_PENDING_RECORDS || !this.#producer.hasRoom()) {
          await settled()
          if (this.#failure !== undefined) break
        }
        const { timestamp, key, value, headers = NO_HEADERS, partition = null } = applyOptions(read)
        this.#warnOfTimestamp(line, timestamp)
        this.#hasUnplacedRecord ||= key === null && partition === null
        pending++
        const tag = line - (firstLine ??= line)
        const record = { timestamp, key, value, headers, partition, tag }
        this.#producer.send(this.#topic, record, delivered)
      }
    } finally {
      await settled()
    }
    if (this.#failure === undefined) return
    throw this.#isTopicUnknown()
      ? unknownTopic(this.#client, this.#failure, this.#topic, ', or create it first')
      : this.#failure
  }

  /** Prints the number of records so far, at most every few seconds. */
  showProgress(): void {
    const nowMs = this.#context.clock.monotonic()
    if (nowMs < this.#progressAt) return
    this.#progressAt = nowMs + PROGRESS_INTERVAL_MS
    this.#context.error(`${this.#sentText()} so far\n`)
  }

  finish({ columns, hasAdvice }: ReadOutcome = {}): void {
    this.#deliveryTimer?.cancel()
    this.#producer.close()
    const partitions = this.#client.cachedTopic(this.#topic)?.partitions.length ?? 0
    const isOneLine = this.#unit === 'line' && this.#sent === 1 && this.rejected === 0
    if (this.#hasUnplacedRecord && isOneLine && partitions > 1) {
      this.#context.error(
        'samsa: A record without a key goes to a random partition. To keep the order of\n' +
          'several runs, add --partition 0.\n',
      )
    }
    const unreported = this.rejected - MAX_REPORTED_LINES
    const lines = unreported === 1 ? `${this.#unit} was` : `${this.#unit}s were`
    const more = unreported > 0 ? `${unreported} more ${lines} rejected; ` : ''
    const lost = this.#failure && `; ${this.#unit} ${this.#lostFrom} is the first that was not sent`
    const named =
      columns && this.#sent > 0 ? `, with the columns ${printableLines(listOfNames(columns))}` : ''
    const again =
      hasAdvice && this.#sent > 0 ? '; a run with other options would send them again' : ''
    this.#context.error(
      `${more}${this.#sentText()} to ${this.#topic}${named}${lost ?? ''}${again}\n`,
    )
  }

  /**
   * Waits for `settled`, and reports once if nothing happens. A leader that cannot replicate, or a
   * paused broker, causes no error until the request times out.
   */
  async #warnIfStalled(settled: Promise<void>): Promise<void> {
    const { clock } = this.#context
    let alarm: Alarm | undefined
    let isMissing = false
    const check = (before: number): void => {
      const results = this.#sent + this.rejected
      if (results > before || this.#lastError !== undefined) {
        alarm = clock.at(clock.monotonic() + SILENCE_MS, () => check(results))
        return
      }
      const text =
        isMissing && this.#isTopicUnknown()
          ? `Topic ${this.#topic} does not exist, and the broker has not created it`
          : `No acknowledgment for ${SILENCE_MS / 1000} s. A broker may be down or slow`
      this.#context.error(`samsa: ${text}; waiting\n`)
    }
    // The lookup precedes the report, because a broker that is down would not respond to it.
    const lookup = clock.at(clock.monotonic() + SILENCE_MS / 2, () => {
      if (!this.#isTopicUnknown()) return
      this.#client.topic(this.#topic).catch((error: unknown) => {
        isMissing = hasCode(error, errors.UNKNOWN_TOPIC_OR_PARTITION)
      })
    })
    check(-1)
    await settled
    alarm?.cancel()
    lookup.cancel()
  }

  #isTopicUnknown(): boolean {
    return this.#client.cachedTopic(this.#topic) === undefined
  }

  #sentText(): string {
    return `${this.#sent} ${this.#sent === 1 ? 'record' : 'records'} sent`
  }

  #warnOfTimestamp(line: number, timestamp: number): void {
    const warning = this.#hasWarnedOfTimestamp ? undefined : timestampWarning(timestamp)
    if (warning === undefined) return
    this.#hasWarnedOfTimestamp = true
    this.#context.error(`samsa: ${this.#unit} ${line}: ${warning}\n`)
  }

  #onFailure(line: number, record: ProducerRecord, error: Error): void {
    const advice = this.#adviceFor(record, error)
    if (advice !== undefined) return this.#reject(line, error, advice)
    this.#failure ??= error
    this.#lostFrom = Math.min(this.#lostFrom, line)
  }

  /** Returns the text to append to the error, or undefined if the error affects all lines. */
  #adviceFor({ partition, value }: ProducerRecord, error: Error): string | undefined {
    if (hasCode(error, errors.MESSAGE_TOO_LARGE)) return `. ${sizeAdvice(value)}`
    // All rejected records of a batch have one error code, and each has its own message.
    if (isRecordError(error) && /\(.*compacted/i.test(error.message)) return `. ${KEY_ADVICE}`
    if (hasCode(error, errors.INVALID_TIMESTAMP)) return `. ${TIMESTAMP_ADVICE}`
    if (isRecordError(error)) return ''
    if (!this.#hasOwnPartitions || !hasCode(error, errors.UNKNOWN_TOPIC_OR_PARTITION))
      return undefined
    const count = this.#client.cachedTopic(this.#topic)?.partitions.length
    if (count === undefined || (partition ?? 0) < count) return undefined
    const alter = ['topics', 'alter', this.#topic, '--partitions', String((partition ?? 0) + 1)]
    const command = printedCommand(this.#client.target, ...alter)
    return (
      ` (its highest partition number is ${count - 1}). Add partitions with ` +
      `'${withProgramName(command, this.#context.program)}', or pass --partition auto to partition by key.`
    )
  }

  #reject(line: number, error: Error, advice = ''): void {
    if (++this.rejected > MAX_REPORTED_LINES) return
    this.#context.error(
      `samsa: ${this.#unit} ${line} was not sent: ${printableLines(error.message)}${advice}\n`,
    )
  }

  #onRetriableError(error: Error | null): void {
    this.#lastError = error ?? undefined
    if (error === null) return this.#endOutage()
    if (hasCode(error, errors.THROTTLING_QUOTA_EXCEEDED)) {
      // The broker has announced the throttle time, so this wait does not count toward the timeout.
      this.#endOutage()
      this.#context.error(`samsa: ${error.message}; waiting\n`)
      return
    }
    if (error instanceof StartFailure || this.#client.isMisadvertised(error)) this.#abort(error)
    // The first error of an outage is often not the one that lasts, such as NOT_ENOUGH_REPLICAS.
    const kind = error instanceof KafkaError ? error.errorCode : 'connection'
    if (this.#reportedErrors.has(kind) || this.#failure !== undefined) return
    this.#reportedErrors.add(kind)
    this.#context.error(`samsa: ${error.message}; retrying\n`)
    if (kind === errors.NOT_ENOUGH_REPLICAS) this.#context.error(notice(TOO_FEW_REPLICAS))
    const { clock } = this.#context
    this.#deliveryTimer ??= clock.at(clock.monotonic() + DELIVERY_TIMEOUT_MS, () =>
      this.#abort(this.#lastError instanceof KafkaError ? this.#lastError : error),
    )
  }

  #endOutage(): void {
    this.#deliveryTimer?.cancel()
    this.#deliveryTimer = undefined
    this.#reportedErrors.clear()
  }

  #abort(error: Error): void {
    this.#failure ??= error
    this.#producer.close()
  }
}
