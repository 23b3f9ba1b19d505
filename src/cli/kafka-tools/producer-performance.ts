// Implements kafka-producer-perf-test, which sends records at a given rate and reports throughput
// and latency. It is meant for putting a cluster under load. Use bench/ to compare brokers.
import { ownValue } from '../../../base/own-value.ts'
import { Codecs, COMPRESSION_TYPES, type CompressionType } from '../../../protocol/records/index.ts'
import { type Client, Producer } from '../../client/index.ts'
import { type CommandContext, readText } from '../shared/context.ts'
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
    'reporting-interval': [
      'value',
      'Print progress at this interval in milliseconds (default: 5000)',
    ],
  },
  aliases: { 'producer.config': 'command-config' },
  properties: ['acks', 'bootstrap.servers', 'client.id', 'compression.type', 'max.block.ms'],
  withoutEffect: {
    'payload-delimiter': 'value',
    'print-metrics': 'flag',
  },
} as const satisfies ToolDeclaration

/** The maximum number of unacknowledged bytes, equal to the Java client's default buffer.memory. */
const MAX_IN_FLIGHT_BYTES = 32 * 1024 * 1024
const MAX_IN_FLIGHT_RECORDS = 20_000
const PAUSE_MS = 1

export async function producerPerformance(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const missing = ['topic', 'num-records', 'throughput'].filter((name) => !options.has(name))
  if (missing.length > 0) {
    throw new ToolFailure(`argument --${missing[0]} is required`)
  }
  const count = options.number('num-records')!
  if (count < 1) throw new ToolFailure('--num-records should be greater than zero.')
  const payload = payloadOf(context, options)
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
  return withToolClient(context, { servers, clientId, timeoutMs }, async (client) => {
    const sending = { compression: compression as CompressionType, codecs: new Codecs(), acks }
    let reported: string | undefined
    const onRetriableError = (error: Error | null): void => {
      if (error !== null && reported === undefined)
        context.error(`WARN ${error.message}. Trying again.\n`)
      reported = error?.message
    }
    const producer = new Producer({ client, ...sending, onRetriableError })
    const interval = options.number('reporting-interval') ?? 5000
    const latencies = new Latencies(context, client, interval)
    const test = {
      topic: options.one('topic')!,
      count,
      payload,
      rate: options.number('throughput')!,
    }
    try {
      await sendAll(client, producer, test, latencies)
    } finally {
      producer.close()
    }
    context.out(latencies.total())
    return 0
  })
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
  if (options.has('payload-monotonic')) return (index) => Buffer.from(`${index}`)
  const file = options.one('payload-file')
  if (file !== undefined) {
    const lines = readText(context, file)
      .split('\n')
      .filter((line) => line !== '')
    if (lines.length === 0) throw new ToolError(`Payload file ${file} is empty.`)
    const values = lines.map((line) => Buffer.from(line))
    return (index) => values[index % values.length]!
  }
  const size = options.number('record-size')!
  if (size < 1) throw new ToolFailure('--record-size should be greater than zero.')
  const letters = Buffer.from(context.random.bytes(size)).map((byte) => 65 + (byte % 26))
  return () => Buffer.from(letters.buffer, letters.byteOffset, size)
}

interface PerformanceTest {
  readonly topic: string
  readonly count: number
  readonly payload: Payload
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
  client: Client,
  producer: Producer,
  { topic, count, payload, rate }: PerformanceTest,
  latencies: Latencies,
): Promise<void> {
  const { clock } = client
  const start = clock.monotonic()
  const state: InFlightRecords = { waiting: 0, bytes: 0, failure: undefined }
  let sent = 0
  while ((sent < count || state.waiting > 0) && state.failure === undefined) {
    const due = rate < 1 ? count : Math.ceil(((clock.monotonic() - start) * rate) / 1000) + 1
    const last = Math.min(count, due, sent + MAX_IN_FLIGHT_RECORDS - state.waiting)
    while (sent < last && state.bytes < MAX_IN_FLIGHT_BYTES) {
      const value = payload(sent++)
      const at = clock.monotonic()
      state.waiting++
      state.bytes += value.length
      producer.send(topic, { timestamp: clock.now(), key: null, value }, (error) => {
        state.waiting--
        state.bytes -= value.length
        if (error === null) latencies.add(clock.monotonic() - at, value.length)
        else state.failure ??= error
      })
    }
    latencies.report()
    await client.sleep(PAUSE_MS)
  }
  if (state.failure !== undefined) throw state.failure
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
