// Implements kafka-console-producer, which sends each line of standard input as a record. Its
// options match Apache Kafka's tool.
//
// After SIGTERM, the producer waits at most two seconds for acknowledgements. A second signal ends
// it at once. Unlike Apache Kafka's, it sends bytes that are not valid UTF-8 unchanged.
import { COMPRESSION_TYPES, type CompressionType } from '../../../protocol/records/index.ts'
import { Producer, type ProducerRecord } from '../../client/index.ts'
import { deliver, type ProduceResult } from '../../client/producer/produce.ts'
import type { CommandContext } from '../shared/context.ts'
import { Lines } from '../shared/lines.ts'
import { sendInput } from '../shared/send-input.ts'
import { PRODUCER_PROPERTIES, Tuning } from './client-tuning.ts'
import { type LineReader, lineReader, splitAtReturns, READER_PROPERTIES } from './line-reader.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions } from './options.ts'
import { ProducerNotes } from './producer-notes.ts'
import {
  clientProperties,
  maxBlockMs,
  propertiesIn,
  serversOf,
  withToolClient,
} from './tool-client.ts'

export const consoleProducerTool = {
  name: 'kafka-console-producer',
  summary: 'Send each line of standard input as a record',
  options: {
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    'broker-list': ['value', 'Deprecated name for --bootstrap-server'],
    topic: ['value', 'Send the records to this topic (required)'],
    'reader-property': [
      'value',
      'Set how input lines are parsed, as NAME=VALUE, such as parse.key=true. Boolean ' +
        'properties: parse.key, parse.headers, ignore.error. Text properties: key.separator, ' +
        'headers.delimiter, headers.separator, headers.key.separator, null.marker',
    ],
    property: ['value', 'Deprecated name for --reader-property'],
    'reader-config': ['value', 'Read --reader-property settings from this properties file'],
    'line-reader': [
      'value',
      'Parse lines with this reader class. Only LineMessageReader is supported',
    ],
    'compression-codec': [
      'optional',
      'Compress with none, gzip, snappy, lz4 or zstd. The option without a value selects gzip ' +
        '(default: none)',
    ],
    'request-required-acks': ['value', "Set the producer's acks: all, -1, 1 or 0 (default: all)"],
    'max-block-ms': ['value', 'Wait at most this many milliseconds for a broker (default: 60000)'],
    sync: ['flag', 'Wait for the acknowledgment of each record before sending the next'],
    'batch-size': ['value', 'Set the property batch.size (default: 524288)'],
    'message-send-max-retries': ['value', 'Set the property retries (default: no limit)'],
    'metadata-expiry-ms': ['value', 'Set the property metadata.max.age.ms (default: 60000)'],
    'request-timeout-ms': ['value', 'Set the property request.timeout.ms (default: 30000)'],
    'command-property': [
      'value',
      'Set a producer property as NAME=VALUE, such as acks or compression.type',
    ],
    'producer-property': ['value', 'Deprecated name for --command-property'],
    'command-config': [
      'value',
      'Read client properties, including security settings, from this file',
    ],
  },
  aliases: {
    'max-partition-memory-bytes': 'batch-size',
    'broker-list': 'bootstrap-server',
    'producer.config': 'command-config',
  },
  properties: PRODUCER_PROPERTIES,
  withoutEffect: {
    'max-memory-bytes': 'value',
    'retry-backoff-ms': 'value',
    'socket-buffer-size': 'value',
    timeout: 'value',
  },
} as const satisfies ToolDeclaration

const PROPERTY_OF_OPTION = {
  'batch-size': 'batch.size',
  'message-send-max-retries': 'retries',
  'metadata-expiry-ms': 'metadata.max.age.ms',
  'request-timeout-ms': 'request.timeout.ms',
}

/** Maps each deprecated option to its replacement. */
const DEPRECATED = {
  'producer-property': 'command-property',
  'producer.config': 'command-config',
  property: 'reader-property',
} as const

export async function consoleProducer(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const named = options.one('topic')
  if (named === undefined) throw new ToolFailure('Missing required argument "[topic]"')
  const servers = serversOf(options, 'Missing required argument "[bootstrap-server]"')
  warnOfDeprecated(context, options)
  const given = options.pairs('property', 'reader-property')
  options.warnOfUnknown(given, READER_PROPERTIES, 'line reader')
  const topic = given.get('topic') ?? named
  const read = readerOf(
    options,
    new Map([...propertiesIn(context, options, 'reader-config'), ...given]),
  )
  const settings = clientProperties(context, options, 'producer')
  for (const [option, key] of Object.entries(PROPERTY_OF_OPTION)) {
    const value = options.last(option)
    if (value !== undefined) settings.set(key, value)
  }
  const tuning = new Tuning(settings, options)
  const isSync = options.has('sync')
  const sending = {
    acks: acksOf(options.one('request-required-acks') ?? settings.get('acks')?.trim() ?? '-1'),
    compression: compressionOf(options, settings),
  }
  const clientId = settings.get('client.id') ?? 'console-producer'
  const timeoutMs = options.number('max-block-ms') ?? maxBlockMs(settings)
  const requestTimeoutMs = tuning.integer('request.timeout.ms')
  const connection = { servers, clientId, timeoutMs, requestTimeoutMs }
  return withToolClient(context, connection, async (client) => {
    const notes = new ProducerNotes(context, settings)
    const tuned = tuning.producer(context, client, (error) => notes.retrying(error))
    const producer = new Producer({ ...tuned, ...sending })
    let count = 0
    const send = async (texts: readonly Uint8Array[]): Promise<void> => {
      const records: ProducerRecord[] = []
      const timestamp = context.clock.now()
      // As in Apache Kafka's tool, the lines before an unparsable line are still sent.
      let failure: unknown
      for (const text of texts.flatMap(splitAtReturns)) {
        try {
          records.push({ timestamp, ...read(text, ++count) })
        } catch (error) {
          failure = error
          break
        }
      }
      const results: ProduceResult[] = []
      if (isSync) for (const record of records) await deliver(producer, topic, [record], results)
      else await deliver(producer, topic, records, results)
      if (failure !== undefined) throw failure
      if (records.every(({ key }) => key === null))
        await notes.sentWithoutKeys(client, topic, results)
      if (context.isInteractive && texts.length > 0) context.out('>')
    }
    if (context.isInteractive) context.out('>')
    return sendInput(context, async (chunks, isInterrupted) => {
      const lines = new Lines()
      for await (const chunk of chunks) await send(lines.take(chunk))
      if (!isInterrupted()) await send(lines.end())
      return 0
    })
  })
}

function warnOfDeprecated(context: CommandContext, options: ToolOptions): void {
  for (const [old, successor] of Object.entries(DEPRECATED)) {
    if (!options.has(old)) continue
    context.out(
      `Warning: --${old} is deprecated and will be removed in a future version. Use ` +
        `--${successor} instead.\n`,
    )
  }
}

function readerOf(options: ToolOptions, properties: ReadonlyMap<string, string>): LineReader {
  const name = options.one('line-reader')
  if (name === undefined || /(^|[.$])LineMessageReader$/.test(name)) return lineReader(properties)
  throw new ToolFailure(`Unsupported line reader ${name}: expected LineMessageReader`)
}

function acksOf(text: string): -1 | 0 | 1 {
  if (text === 'all' || text === '-1') return -1
  if (text === '0' || text === '1') return text === '0' ? 0 : 1
  throw new ToolFailure(`Invalid value ${text} for configuration acks`)
}

function compressionOf(
  options: ToolOptions,
  settings: ReadonlyMap<string, string>,
): CompressionType {
  const fallback = options.has('compression-codec') ? 'gzip' : 'none'
  const text =
    options.one('compression-codec') ?? settings.get('compression.type')?.trim() ?? fallback
  const known: readonly string[] = COMPRESSION_TYPES
  if (known.includes(text)) return text as CompressionType
  throw new ToolFailure(`Unknown compression name: ${text}`)
}
