// Implements kafka-console-consumer, which prints records as lines. Like Apache Kafka's tool, it
// joins a consumer group, and generates a group id if none is given. With --partition it reads
// without a group.
//
// Unlike Apache Kafka's, it keeps the deprecation warnings for --consumer.config and
// --consumer-property out of the record output, and prints a null key or value as null.literal with
// every deserializer.
import type { ConsumedRecord } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { printUntrusted } from '../shared/untrusted-output.ts'
import { stopSignalWithHint } from '../shared/signal-exit.ts'
import { CONSUMER_TUNING, Tuning } from './client-tuning.ts'
import { formatterOf } from './formatters.ts'
import {
  CONSUMER_PROPERTIES,
  type ConsumerSettings,
  consumerSettings,
  readInGroup,
  readPartition,
} from './group-reading.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions, ToolError } from './options.ts'
import type { RecordPrinter } from './record-text.ts'
import { clientProperties, propertiesIn, serversOf, withToolClient } from './tool-client.ts'
import { includeList } from './topics.ts'

export const consoleConsumerTool = {
  name: 'kafka-console-consumer',
  summary: 'Print the records of a topic, one per line, until stopped',
  options: {
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    topic: ['value', 'Read this topic'],
    include: ['value', 'Read all topics that match this regular expression'],
    'from-beginning': ['flag', 'Start at the earliest offset if the group has no committed offset'],
    group: ['value', 'Join this consumer group (default: a new group with a generated id)'],
    partition: ['value', 'Read only this partition, without joining a group'],
    offset: [
      'value',
      'With --partition, start at this offset: earliest, latest or a number (default: latest)',
    ],
    'max-messages': ['value', 'Exit after this many records (default: no limit)'],
    'timeout-ms': [
      'value',
      'Exit if no record arrives for this many milliseconds (default: no limit)',
    ],
    'formatter-property': [
      'value',
      'Set a formatter property as NAME=VALUE. print.timestamp, print.partition, ' +
        'print.offset, print.headers, print.key and print.value take true or false. ' +
        'key.separator, line.separator and null.literal take text. key.deserializer and ' +
        'value.deserializer take a class name',
    ],
    property: ['value', 'Deprecated name for --formatter-property'],
    'formatter-config': ['value', 'Read formatter properties from this file'],
    formatter: [
      'value',
      'Format records with this Kafka formatter class, such as OffsetsMessageFormatter for ' +
        '__consumer_offsets or TransactionLogMessageFormatter for __transaction_state',
    ],
    'skip-message-on-error': ['flag', 'Skip records that cannot be printed, instead of exiting'],
    'key-deserializer': [
      'value',
      'Decode keys with this Kafka deserializer class, such as LongDeserializer',
    ],
    'value-deserializer': [
      'value',
      'Decode values with this Kafka deserializer class, such as LongDeserializer',
    ],
    'command-property': [
      'value',
      'Set a consumer property as NAME=VALUE, such as group.id, group.protocol, ' +
        'auto.offset.reset or enable.auto.commit',
    ],
    'consumer-property': ['value', 'Deprecated name for --command-property'],
    'command-config': [
      'value',
      'Read client properties, including security settings, from this file',
    ],
    'isolation-level': [
      'value',
      'Set to read_committed to hide records of open and aborted transactions (default: ' +
        'read_uncommitted)',
    ],
  },
  aliases: { 'consumer.config': 'command-config' },
  properties: [
    ...CONSUMER_PROPERTIES,
    ...CONSUMER_TUNING,
    'auto.offset.reset',
    'exclude.internal.topics',
    'group.id',
  ],
  withoutEffect: { 'enable-systest-events': 'flag' },
} as const satisfies ToolDeclaration

export async function consoleConsumer(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  checkTopicOptions(options)
  const servers = serversOf(options, 'Missing required argument "[bootstrap-server]"')
  const properties = clientProperties(context, options, 'consumer')
  const named = namedGroup(context, options)
  const settings = settingsOf(context, options, { properties, isNamed: named !== undefined })
  const from = options.has('partition') ? offsetOf(options) : undefined
  const printing = new RecordOutput(context, options, printerOf(context, options))
  const clientId = properties.get('client.id') ?? 'console-consumer'
  // There is no connection timeout. --timeout-ms and Ctrl-C end the wait by aborting `signal`.
  const connection = { servers, clientId, timeoutMs: Infinity, signal: printing.signal }
  return withToolClient(context, connection, async (client) => {
    const reading = { signal: printing.signal, take: printing.take.bind(printing) }
    try {
      if (from !== undefined) {
        const place = { topic: options.one('topic')!, partition: options.number('partition')! }
        await readPartition(context, client, settings, { ...reading, ...place, from })
      } else {
        await readInGroup(context, client, settings, {
          groupId: named ?? `console-consumer-${Math.floor(context.random.float() * 100_000)}`,
          topics: options.one('topic') ?? topicTest(options.one('include')!, properties),
          ...reading,
        })
      }
    } finally {
      await printing.finish()
    }
    return 0
  })
}

function checkTopicOptions(options: ToolOptions): void {
  const hasOption = (name: string): boolean => options.has(name)
  if (hasOption('topic') === hasOption('include')) {
    throw new ToolFailure('Exactly one of the following arguments is required: [topic], [include]')
  }
  if (hasOption('partition') && !hasOption('topic')) {
    throw new ToolFailure('The topic is required when partition is specified.')
  }
  if (hasOption('offset') && !hasOption('partition')) {
    throw new ToolFailure('The partition is required when offset is specified.')
  }
  if (hasOption('offset') && hasOption('from-beginning')) {
    throw new ToolFailure('Options from-beginning and offset cannot be specified together.')
  }
}

function namedGroup(context: CommandContext, options: ToolOptions): string | undefined {
  const given = [
    options.one('group'),
    clientProperties(context, options, 'consumer').get('group.id'),
  ]
  const [id, other] = new Set(given.filter((each) => each !== undefined))
  if (other !== undefined)
    throw new ToolFailure(`The group ids of --group and group.id do not match: '${id}', '${other}'`)
  if (id === undefined || !options.has('partition')) return id
  throw new ToolFailure('Options group and partition cannot be specified together.')
}

function settingsOf(
  context: CommandContext,
  options: ToolOptions,
  { properties, isNamed }: { properties: ReadonlyMap<string, string>; isNamed: boolean },
): ConsumerSettings {
  // Auto-commit is off by default for a generated group id, because no consumer will resume from
  // its offsets.
  const all = new Map([['enable.auto.commit', String(isNamed)], ...properties])
  if (options.has('from-beginning')) {
    const reset = properties.get('auto.offset.reset') ?? 'earliest'
    if (reset !== 'earliest')
      throw new ToolFailure(
        `Can't simultaneously specify --from-beginning and 'auto.offset.reset=${reset}', please remove one option`,
      )
    all.set('auto.offset.reset', 'earliest')
  }
  const level = options.one('isolation-level')
  if (level !== undefined) all.set('isolation.level', level)
  const settings = consumerSettings(context, all)
  const tuning = new Tuning(all, options)
  return { ...settings, consumer: tuning.consumer(), member: tuning.member(settings.protocol) }
}

function offsetOf(options: ToolOptions): 'earliest' | 'latest' | number {
  const text = options.one('offset') ?? (options.has('from-beginning') ? 'earliest' : 'latest')
  const word = text.toLowerCase()
  if (word === 'earliest' || word === 'latest') return word
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw new ToolFailure(
    `The provided offset value '${text}' is incorrect. Valid values are 'earliest', 'latest', or ` +
      'a non-negative long.',
  )
}

const FORMATTER_PROPERTIES = new RegExp(
  '^(print.(timestamp|partition|offset|delivery|epoch|headers|key|value)|null.literal|' +
    '(key|line|headers).separator|(key|value|headers).deserializer)$',
)

function printerOf(context: CommandContext, options: ToolOptions): RecordPrinter {
  if (options.has('property')) {
    context.out(
      'Option --property is deprecated and will be removed in a future version. Use ' +
        '--formatter-property instead.\n',
    )
  }
  const properties = propertiesIn(context, options, 'formatter-config')
  for (const side of ['key', 'value']) {
    const name = options.one(`${side}-deserializer`)
    if (name !== undefined) properties.set(`${side}.deserializer`, name)
  }
  const given = options.pairs('property', 'formatter-property')
  options.warnOfUnknown(given, FORMATTER_PROPERTIES, 'formatter')
  return formatterOf(options.one('formatter'), {
    properties: new Map([...properties, ...given]),
    isInteractive: context.isInteractive,
  })
}

function topicTest(
  pattern: string,
  properties: ReadonlyMap<string, string>,
): (name: string, isInternal: boolean) => boolean {
  const matches = includeList(pattern)
  const takesInternal = properties.get('exclude.internal.topics')?.trim().toLowerCase() === 'false'
  return (name, isInternal) => (takesInternal || !isInternal) && matches(name)
}

/** Prints records and decides when to stop. */
class RecordOutput {
  readonly #context: CommandContext
  readonly #print: RecordPrinter
  readonly #max: number
  readonly #timeoutMs: number
  readonly #skipsErrors: boolean
  readonly #end = new AbortController()
  #count = 0
  #isPipeBroken = false
  #lastAt: number
  /** The error for the record that could not be printed, if any. */
  #failure: ToolError | undefined

  constructor(context: CommandContext, options: ToolOptions, print: RecordPrinter) {
    this.#context = context
    this.#print = print
    const limit = (name: string): number => {
      const value = options.number(name) ?? -1
      return value < 0 ? Infinity : value
    }
    this.#max = limit('max-messages')
    this.#timeoutMs = limit('timeout-ms')
    this.#skipsErrors = options.has('skip-message-on-error')
    this.#lastAt = context.clock.monotonic()
    void stopSignalWithHint(context).then(() => this.#end.abort())
    context.onBrokenPipe(() => {
      this.#isPipeBroken = true
      this.#end.abort()
    })
    if (this.#max === 0) this.#end.abort()
    if (this.#timeoutMs < Infinity) this.#watch()
  }

  /**
   * Aborts when --max-messages or --timeout-ms is reached, when a record cannot be printed, or when
   * the process receives a stop signal.
   */
  get signal(): AbortSignal {
    return this.#end.signal
  }

  #watch(): void {
    const { clock, error } = this.#context
    if (this.signal.aborted) return
    const due = this.#lastAt + this.#timeoutMs
    if (clock.monotonic() < due) {
      clock.at(due, () => this.#watch())
      return
    }
    error('org.apache.kafka.common.errors.TimeoutException\n')
    this.#end.abort()
  }

  /** Prints records. Resolves with the number processed, once their output has been flushed. */
  async take(records: readonly ConsumedRecord[]): Promise<number> {
    const texts: Buffer[] = []
    for (const record of records) {
      if (this.signal.aborted) break
      texts.push(this.#textOf(record))
      if (++this.#count === this.#max) this.#end.abort()
    }
    this.#lastAt = this.#context.clock.monotonic()
    printUntrusted(this.#context, Buffer.concat(texts))
    await this.#context.flushed()
    return this.#isPipeBroken ? 0 : texts.length
  }

  /**
   * Formats a record. As in Apache Kafka's tool, a record that cannot be printed still counts as
   * processed.
   */
  #textOf(record: ConsumedRecord): Buffer {
    try {
      return this.#print(record)
    } catch (error) {
      if (!(error instanceof ToolError)) throw error
      const place = `partition ${record.partition}, offset ${record.offset}`
      if (this.#skipsErrors) {
        this.#context.error(`Skipping the record at ${place}: ${error.message}\n`)
      } else {
        const way = 'Use --skip-message-on-error to skip such records'
        this.#failure = new ToolError(
          `${error.message}\nCould not print the record at ${place}. ${way}.`,
        )
        this.#end.abort()
      }
      return Buffer.alloc(0)
    }
  }

  /** Prints the final count. Rejects if printing stopped because a record could not be printed. */
  async finish(): Promise<void> {
    this.#end.abort()
    await this.#context.flushed()
    this.#context.error(`Processed a total of ${this.#count} messages\n`)
    if (this.#failure !== undefined) throw this.#failure
  }
}
