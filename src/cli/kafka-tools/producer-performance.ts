// Implements kafka-producer-perf-test, which sends records at a given rate and reports throughput
// and latency. It is meant for putting a cluster under load. Use bench/ to compare brokers.
import { ownValue } from '../../../base/own-value.ts'
import { randomUuid } from '../../../base/uuid.ts'
import { COMPRESSION_TYPES, type CompressionType } from '../../../protocol/records/index.ts'
import { type Client, Producer, TransactionalProducer } from '../../client/index.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import { PRODUCER_PROPERTIES, Tuning } from './client-tuning.ts'
import { splitter } from './line-reader.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions, ToolError } from './options.ts'
import { maxBlockMs, propertiesIn, withToolClient } from './tool-client.ts'

export const producerPerformanceTool = {
  name: 'kafka-producer-perf-test',
  summary: 'Send records and report the producer throughput and latency',
  options: {
    'bootstrap-server': [
      'value',
      'Connect to the broker at HOST:PORT (required unless the bootstrap.servers property is ' +
        'set)',
    ],
    topic: ['value', 'Send the records to this topic (required)'],
    'num-records': ['value', 'Send this many records (required)'],
    'record-size': [
      'value',
      'Send records of this many bytes. Use exactly one of this option, --payload-file and ' +
        '--payload-monotonic',
    ],
    'payload-file': [
      'value',
      'Send the lines of this text file as record values, repeating them as needed',
    ],
    'payload-delimiter': [
      'value',
      'Split --payload-file at this regular expression (default: \\n)',
    ],
    'payload-monotonic': ['flag', 'Send 0, 1, 2 and so on as record values'],
    throughput: [
      'value',
      'Send at most this many records per second, or -1 for no limit (required)',
    ],
    'command-property': [
      'value',
      'Set producer properties as NAME=VALUE, such as acks, compression.type or ' +
        'bootstrap.servers',
    ],
    'producer-props': ['value', 'Deprecated name for --command-property'],
    'transactional-id': ['value', 'Send the records in transactions with this transactional.id'],
    'transaction-duration-ms': ['value', 'Send in transactions of this duration (default: 3000)'],
    'warmup-records': ['value', 'Also report the results without this many initial records'],
    'reporting-interval': [
      'value',
      'Print progress at this interval in milliseconds (default: 5000)',
    ],
  },
  aliases: { 'producer.config': 'command-config' },
  properties: [...PRODUCER_PROPERTIES, 'bootstrap.servers', 'linger.ms', 'transactional.id'],
  withoutEffect: { 'print-metrics': 'flag' },
} as const satisfies ToolDeclaration

/** The maximum number of unacknowledged bytes, equal to the Java client's default buffer.memory. */
const MAX_IN_FLIGHT_BYTES = 32 * 1024 * 1024
const MAX_IN_FLIGHT_RECORDS = 20_000
const PAUSE_MS = 1
/** More than a batch holds, so that compression finds no repeated value. */
const RANDOM_BYTES = 4 * 1024 * 1024

export async function producerPerformance(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const missing = ['topic', 'num-records', 'throughput'].filter((name) => !options.has(name))
  if (missing.length > 0) {
    throw new ToolFailure(`argument --${missing[0]} is required`)
  }
  const test = testOf(context, options)
  const properties = new Map([
    ...propertiesIn(context, options, 'producer.config', 'command-config'),
    ...loadProperties(options),
  ])
  const servers = options.one('bootstrap-server') ?? properties.get('bootstrap.servers')
  if (servers === undefined) throw new ToolFailure('--bootstrap-server must be specified.')
  const compression = properties.get('compression.type') ?? 'none'
  if (!(COMPRESSION_TYPES as readonly string[]).includes(compression)) {
    throw new ToolFailure(
      `Invalid value ${compression} for configuration compression.type: expected one of ` +
        COMPRESSION_TYPES.join(', '),
    )
  }
  const acks = ownValue(ACKS, properties.get('acks') ?? 'all')
  if (acks === undefined)
    throw new ToolFailure(
      `Invalid value ${properties.get('acks')} for configuration acks: expected all, -1, 0 or 1`,
    )
  const clientId = properties.get('client.id') ?? 'perf-producer-client'
  const timeoutMs = maxBlockMs(properties)
  const tuning = new Tuning(properties, options)
  const transactionalId =
    options.last('transactional-id') ??
    (properties.get('transactional.id') || undefined) ??
    (options.has('transaction-duration-ms')
      ? `performance-producer-${randomUuid(context.random)}`
      : undefined)
  if (transactionalId !== undefined && acks !== -1)
    options.warn('acks has no effect in a transaction.')
  const requestTimeoutMs = tuning.integer('request.timeout.ms')
  const connection = { servers, clientId, timeoutMs, requestTimeoutMs }
  return withToolClient(context, connection, async (client) => {
    const own = {
      compression: compression as CompressionType,
      lingerMs: tuning.integer('linger.ms'),
    }
    const sending = { ...tuning.producer(context, client), ...own, acks }
    const producer =
      transactionalId === undefined
        ? new Producer(sending)
        : await TransactionalProducer.open({ ...sending, transactionalId })
    try {
      await sendAll(context, client, producer, test)
    } finally {
      await producer.close()
    }
    return 0
  })
}

function testOf(context: CommandContext, options: ToolOptions): PerformanceTest {
  const count = options.number('num-records')!
  if (count < 1) throw new ToolFailure('--num-records should be greater than zero.')
  const warmup = options.number('warmup-records') ?? 0
  if (warmup >= count) throw new ToolFailure('--warmup-records should be less than --num-records.')
  const transactionMs = options.number('transaction-duration-ms') ?? 3000
  if (transactionMs < 1)
    throw new ToolFailure('--transaction-duration-ms should be greater than zero.')
  const topic = options.one('topic')!
  const rate = options.number('throughput')!
  const intervalMs = options.number('reporting-interval') ?? 5000
  return {
    topic,
    count,
    warmup,
    transactionMs,
    rate,
    intervalMs,
    payload: payloadOf(context, options),
  }
}

/**
 * Returns the producer properties on the command line. Several can follow one option, as in
 * `--command-property acks=1 compression.type=lz4`. Throws ToolFailure for a malformed property.
 */
export function loadProperties(options: ToolOptions): Map<string, string> {
  const words = [options.all('producer-props'), options.all('command-property')].flat()
  return new Map(
    [...words, ...options.typed.operands].map((text) => {
      const equals = text.indexOf('=')
      if (equals > 0) return [text.slice(0, equals), text.slice(equals + 1)]
      throw new ToolFailure(`Invalid property: ${text}`)
    }),
  )
}

const ACKS: Readonly<Record<string, -1 | 0 | 1>> = { all: -1, '-1': -1, '0': 0, '1': 1 }

type Payload = (index: number) => Buffer

function payloadOf(context: CommandContext, options: ToolOptions): Payload {
  const ways = ['record-size', 'payload-file', 'payload-monotonic']
  if (ways.filter((name) => options.has(name)).length !== 1) {
    throw new ToolFailure(
      `exactly one of ${ways.map((name) => `--${name}`).join(', ')} is required`,
    )
  }
  if (!options.has('payload-file')) options.ignore('payload-delimiter', 'without --payload-file')
  if (options.has('payload-monotonic')) return (index) => Buffer.from(`${index}`)
  const file = options.one('payload-file')
  if (file !== undefined) {
    const split = splitter((options.last('payload-delimiter') ?? '\n').replace(/^\\n$/, '\n'))
    const lines = split(readText(context, file)).filter((line) => line !== '')
    if (lines.length === 0) throw new ToolError(`Payload file ${file} is empty.`)
    const values = lines.map((line) => Buffer.from(line))
    return (index) => values[index % values.length]!
  }
  const size = options.number('record-size')!
  if (size < 1) throw new ToolFailure('--record-size should be greater than zero.')
  const count = Math.min(options.number('num-records')!, Math.ceil(RANDOM_BYTES / size))
  const letters = context.random.bytes(count * size).map((byte) => 65 + (byte % 26))
  return (index) => Buffer.from(letters.buffer, letters.byteOffset + (index % count) * size, size)
}

interface PerformanceTest {
  readonly topic: string
  readonly count: number
  readonly payload: Payload
  readonly warmup: number
  readonly transactionMs: number
  readonly intervalMs: number
  /** The target rate in records per second. A value below 1 means no limit. */
  readonly rate: number
}

/** The records that have been sent but not yet acknowledged. */
interface InFlightRecords {
  waiting: number
  bytes: number
  failure: Error | undefined
}

async function sendAll(
  context: CommandContext,
  client: Client,
  producer: Producer | TransactionalProducer,
  { topic, count, payload, rate, warmup, transactionMs, intervalMs }: PerformanceTest,
): Promise<void> {
  const latencies = new Latencies(context, client, intervalMs)
  let steady: Latencies | undefined
  const { clock } = client
  const start = clock.monotonic()
  const state: InFlightRecords = { waiting: 0, bytes: 0, failure: undefined }
  let sent = 0
  let commitAt = start + transactionMs
  while ((sent < count || state.waiting > 0) && state.failure === undefined) {
    const due = rate < 1 ? count : Math.ceil(((clock.monotonic() - start) * rate) / 1000) + 1
    const last = Math.min(count, due, sent + MAX_IN_FLIGHT_RECORDS - state.waiting)
    while (sent < last && state.bytes < MAX_IN_FLIGHT_BYTES) {
      if (warmup > 0 && sent === warmup) steady = new Latencies(context, client, Infinity)
      const afterWarmup = steady
      const value = payload(sent++)
      const at = clock.monotonic()
      state.waiting++
      state.bytes += value.length
      producer.send(topic, { timestamp: clock.now(), key: null, value }, (error) => {
        state.waiting--
        state.bytes -= value.length
        state.failure ??= error ?? undefined
        latencies.add(clock.monotonic() - at, value.length)
        afterWarmup?.add(clock.monotonic() - at, value.length)
      })
    }
    if ('commit' in producer && (sent === count || clock.monotonic() >= commitAt)) {
      await producer.commit()
      commitAt = clock.monotonic() + transactionMs
    } else if ('sendNow' in producer && sent === count) producer.sendNow()
    latencies.report()
    await client.sleep(PAUSE_MS)
  }
  if (state.failure !== undefined) throw state.failure
  context.out(latencies.total() + (steady?.total().replace(' ', ' steady state ') ?? ''))
}

/** Latencies above this limit are counted as the limit in the percentiles. */
const MAX_LATENCY_MS = 600_000

class Latencies {
  readonly #context: CommandContext
  readonly #client: Client
  readonly #intervalMs: number
  /** A histogram that maps each latency in milliseconds to its number of records. */
  readonly #histogram = new Map<number, number>()
  readonly #totalSpan: Span
  #span: Span

  constructor(context: CommandContext, client: Client, intervalMs: number) {
    this.#context = context
    this.#client = client
    this.#intervalMs = intervalMs
    this.#totalSpan = spanFrom(client.clock.monotonic())
    this.#span = spanFrom(this.#totalSpan.start)
  }

  add(ms: number, bytes: number): void {
    const roundedMs = Math.min(Math.floor(ms), MAX_LATENCY_MS)
    this.#histogram.set(roundedMs, (this.#histogram.get(roundedMs) ?? 0) + 1)
    for (const span of [this.#totalSpan, this.#span]) {
      span.count++
      span.bytes += bytes
      span.sum += ms
      span.max = Math.max(span.max, ms)
    }
  }

  /** Prints a progress line if the reporting interval has passed. */
  report(): void {
    const now = this.#client.clock.monotonic()
    if (now - this.#span.start < this.#intervalMs) return
    const { count, sum, max } = this.#span
    const average = count === 0 ? 0 : sum / count
    this.#context.out(
      `${ratesOf(this.#span, now, 1)}, ${average.toFixed(1)} ms avg latency, ` +
        `${max.toFixed(1)} ms max latency.\n`,
    )
    this.#span = spanFrom(now)
  }

  total(): string {
    const { count, sum, max } = this.#totalSpan
    const times = [...this.#histogram].sort(([one], [other]) => one - other)
    const percentiles = [50, 95, 99, 99.9].map((percent) => {
      let left = (count * percent) / 100
      const found = times.find(([, records]) => (left -= records) <= 0)
      return `${found?.[0] ?? 0} ms ${percent}th`
    })
    return (
      `${ratesOf(this.#totalSpan, this.#client.clock.monotonic(), 6)}, ${(sum / count).toFixed(2)} ms avg ` +
      `latency, ${max.toFixed(2)} ms max latency, ${percentiles.join(', ')}.\n`
    )
  }
}

interface Span {
  readonly start: number
  count: number
  bytes: number
  sum: number
  max: number
}

function spanFrom(start: number): Span {
  return { start, count: 0, bytes: 0, sum: 0, max: 0 }
}

function ratesOf({ start, count, bytes }: Span, now: number, digits: number): string {
  const seconds = Math.max(now - start, 1) / 1000
  const megabytes = bytes / seconds / 1024 / 1024
  return `${count} records sent, ${(count / seconds).toFixed(digits)} records/sec (${megabytes.toFixed(2)} MB/sec)`
}
