// `samsa produce TOPIC` sends each line of standard input as a record. Each chunk of input is sent
// immediately, so typed lines arrive at once. The next chunk is read only after the brokers have
// acknowledged it, so a large file needs little memory.
import { hasOnlyValues, type RecordForm } from '../../addons/record-files/form.ts'
import { PARTITIONERS } from '../../client/partitioner.ts'
import { printedCommand } from '../../client/printed-command.ts'
import { echoInto } from '../../platform/shell.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { Codecs, COMPRESSION_TYPES, type CompressionType } from '../../../protocol/records/index.ts'
import type { Client, ProducerRecord } from '../../client/index.ts'
import { EXIT_FAILURE, usageFailure } from '../../../base/start-failure.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { bootstrapOf, CONNECTION_OPTIONS, withClient } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import { ownRegistryUrl } from '../shared/default-cluster.ts'
import { shellWord } from '../shared/hints.ts'
import { choiceOption, pairOption } from '../shared/option-values.ts'
import { hasSchemaFile, isForRegistry, WRITING_OPTIONS } from '../shared/record-schemas.ts'
import { sendInput } from '../shared/send-input.ts'
import { exitForSignal } from '../shared/signal-exit.ts'
import { PRODUCE_ALIASES } from './aliases.ts'
import { DeferredStop } from './deferred-stop.ts'
import { openEncoders } from './encoders.ts'
import type { ReadOutcome } from './file-input.ts'
import { FORMAT_OPTIONS, formOf } from './form-options.ts'
import { GENERATE_OPTIONS, generationOf } from './generate-options.ts'
import { checkKey, withFixedKey } from './fixed-key.ts'
import { generatedRecords, readKeys } from './generated-input.ts'
import { checkedRecords, streamedRecords } from './input.ts'
import { type Batches, generatedPreview, withTimestampCheck } from './old-timestamps.ts'
import { Sender } from './sender.ts'
import { Spool } from './spool.ts'
import { topicLimitsOf } from './topic-limits.ts'

export const produceDeclaration = {
  name: 'produce',
  summary: 'Send each line of standard input to a topic as a record',
  operands: ['TOPIC'],
  options: {
    key: { type: 'string', value: 'TEXT', doc: 'Give every record this key' },
    'key-separator': {
      type: 'string',
      short: 'k',
      value: 'TEXT',
      brief: 'Split each line into key and value at TEXT',
      doc:
        'Split each line into key and value at the first occurrence of TEXT. A line without ' +
        'TEXT has no key. Write a tab as tab. The short form does not take a word',
    },
    header: {
      type: 'string',
      short: 'H',
      multiple: true,
      value: 'NAME=VALUE',
      doc: 'Add this header to every record (repeatable)',
    },
    json: {
      type: 'boolean',
      brief: `Read records as 'samsa consume --json' prints them. A "value" of null is a tombstone`,
      doc:
        "Read each line as a JSON record, as 'samsa consume --json' prints it, and keep its key, " +
        'value, headers, timestamp, schemas and, if the topic fits its source, its partition',
    },
    partition: {
      type: 'string',
      value: 'N',
      brief: 'Send all records to partition N, or auto',
      doc:
        'Send all records to partition N. Pass auto to let the producer choose, even if ' +
        '--json input has a "partition" field',
    },
    partitioner: {
      type: 'string',
      value: 'HASH',
      brief: 'Hash keys with murmur2, crc32 or fnv1a (default: murmur2, or the hash of a dump)',
      doc:
        'Map keys to partitions with murmur2 (Java, KafkaJS), crc32 (librdkafka, kcat) or fnv1a ' +
        "(Sarama) (default: the hash that a dump's keys prove, or murmur2)",
    },
    compression: {
      type: 'string',
      value: 'CODEC',
      brief: 'Use none (default), gzip, snappy, lz4 or zstd',
      doc: 'Compress with none, gzip, snappy, lz4 or zstd (default: none)',
    },
    acks: {
      type: 'string',
      value: 'N',
      brief: 'Require all (default), 1 or 0 acknowledgments',
      doc: 'Set the required acknowledgments: all, 1 or 0 (default: all)',
    },
    ...CONNECTION_OPTIONS,
    ...FORMAT_OPTIONS,
    ...WRITING_OPTIONS,
    raw: {
      type: 'boolean',
      brief: "Keep a dump's schema IDs, and add none for a schema file",
      doc:
        "Keep the schema IDs in a dump's keys and values, even if it is from another registry. " +
        "With a schema file, do not use the project's registry, and write no schema ID",
    },
    ...GENERATE_OPTIONS,
  },
  examples: [
    'echo hello | samsa produce greetings',
    'samsa produce orders -k : < orders.txt',
    'samsa produce customers --format table --key-field id < customers.csv',
    'samsa produce orders --schema-registry localhost:8081 --generate 100',
  ],
  aliases: PRODUCE_ALIASES,
} as const satisfies CommandDeclaration

/** kcat takes files after the topic. Parsing them allows a better error message. */
const WITH_FILES = { ...produceDeclaration, operands: ['TOPIC', '[FILE...]'] } as const

/**
 * With acks=0, a batch above max.message.bytes is lost without an error. This is the default of
 * Kafka's batch.size, so it fits every topic that other producers can use.
 */
const UNACKNOWLEDGED_BATCH_BYTES = 16 * 1024

type Options = Arguments<typeof produceDeclaration>['options']

export async function produce(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options: given, operands } = parseArguments(WITH_FILES, words)
  const { options, impliedRegistry } = await withOwnRegistry(context, given)
  const topic = operands[0]!
  if (operands[1] !== undefined) throw unexpectedArgument(options, topic, operands[1])
  checkKeyOptions(options)
  const generation = generationOf(context, options)
  const form = generation ? undefined : formOf(options)
  const readsLines = (generation ?? form) === undefined
  const file = !generation && (form || options.json) ? context.inputFile() : undefined
  const mayBeDump = options.json || form?.format === 'records'
  const hasTimes = options.json || hasOwnTimestamps(form) || generation?.startMs !== undefined
  const generatesKeys = generation?.keyField !== undefined
  const fitsLines = form ? hasOnlyValues(form) : readsLines && !options.json
  const placeRecord = recordOptions(options)
  const sending = senderOptions(context, options, generation ? 'record' : 'line')
  const stop = new DeferredStop(context)
  const use = async (client: Client): Promise<number> => {
    const schemas = { topic, options, impliedRegistry, mayBeDump, isChecked: file !== undefined }
    const encoders = await openEncoders(context, { ...schemas, generatesKeys, fitsLines })
    const applyOptions = await withFixedKey(placeRecord, options.key, encoders)
    const outcome: ReadOutcome = {}
    const send = async (input: Batches, preview?: Batches, apply = applyOptions) => {
      const partitioning = { partitioner: sending.partitioner, roundRobin: sending.roundRobinStart }
      const destination = { client, topic, partitioning, applyOptions: apply }
      const batches = hasTimes ? await withTimestampCheck(destination, input, preview) : input
      const { checkTopic } = encoders
      const sender = new Sender(context, client, topic, { ...sending, checkTopic })
      try {
        for await (const batch of batches) {
          await sender.send(batch, apply)
          // The broker would reject the remaining generated records for the same reason.
          if (generation && sender.rejected > 0) break
          if (!readsLines) sender.showProgress()
        }
      } finally {
        sender.finish(outcome)
      }
      return sender.rejected === 0 ? 0 : EXIT_FAILURE
    }
    if (generation) {
      const keys = await readKeys(context, client, generation, options['schema-registry'])
      const records = generatedRecords(context, generation, encoders.writers, keys)
      return send(records, generatedPreview(generation))
    }
    const isDeclared = (options.partitioner ?? options.partition) !== undefined
    const partitioner = isDeclared ? sending.partitioner : undefined
    const lookUpLimits = () => topicLimitsOf(client, topic, sending.compression)
    const target = { client, topic, partitioner, lookUpLimits }
    const input = { ...target, form, options, encoders, applyOptions, outcome }
    if (file !== undefined) {
      using spool = new Spool(context)
      const records = await checkedRecords(context, input, file, spool)
      return await send(records(), records(), (record) => record)
    }
    if (form || !context.isInteractive) return send(streamedRecords(context, input, stop))
    context.error(`Each line that you type is sent to ${topic}. Press Ctrl-D to finish.\n`)
    return sendInput(context, (typed) =>
      send(streamedRecords({ ...context, input: () => typed }, input, stop)),
    )
  }
  const connected = withCommandConfig(context, options['command-config'])
  const exitCode = await withClient(connected, options['bootstrap-server'], use)
  return stop.signal === undefined ? exitCode : exitForSignal(context, stop.signal)
}

function checkKeyOptions(options: Options): void {
  if (options.json && options['key-separator'] !== undefined) {
    throw usageFailure('Cannot use --key-separator with --json. Put the key in the "key" field.')
  }
  checkKey(options)
}

function hasOwnTimestamps(form: RecordForm | undefined): boolean {
  if (form === undefined) return false
  const { format = 'records', timestampField } = form
  return timestampField !== undefined || !['table', 'values', 'lines', 'avro'].includes(format)
}

function senderOptions({ random }: CommandContext, options: Options, unit: 'line' | 'record') {
  const acks = acksOf(options.acks)
  return {
    acks,
    batchBytes: acks === 0 ? UNACKNOWLEDGED_BATCH_BYTES : undefined,
    compression: compressionOf(options.compression),
    partitioner: choiceOption('--partitioner', options.partitioner, PARTITIONERS) ?? 'murmur2',
    codecs: new Codecs(),
    hasOwnPartitions: options.partition === undefined,
    roundRobinStart:
      options['random-seed'] === undefined ? Math.floor(random.float() * 2 ** 20) : 0,
    unit,
  }
}

/**
 * The broker's own registry stands in for --schema-registry if an option needs one. Without such
 * an option, it is only implied, and values need no schema.
 */
async function withOwnRegistry(context: CommandContext, options: Options) {
  const isBare = (schema: string | undefined) =>
    schema !== undefined && (options.raw || !isForRegistry(schema))
  const hasBareSchema = isBare(options['value-schema']) || isBare(options['key-schema'])
  if (options['schema-registry'] !== undefined || hasBareSchema) return { options }
  const url = await ownRegistryUrl(context, options)
  const needing = [
    'generate',
    'value-schema',
    'value-subject',
    'key-subject',
    'value-message',
  ] as const
  if (needing.some((name) => options[name] !== undefined))
    return { options: { ...options, 'schema-registry': url } }
  const isPlain = options.format === 'lines' && !hasSchemaFile(options)
  return { options, impliedRegistry: isPlain ? undefined : url }
}

/** Returns a function that applies --partition and --header to a record. */
function recordOptions(options: Options): (record: ProducerRecord) => ProducerRecord {
  const place = options.partition === undefined ? {} : { partition: partitionOf(options.partition) }
  const added = options.header.map((text) => {
    const { name, value } = pairOption('--header', text, 'NAME=VALUE')
    return { key: name, value: Buffer.from(value) }
  })
  if (options.partition === undefined && added.length === 0) return (record) => record
  return (record) => ({ ...record, ...place, headers: [...(record.headers ?? []), ...added] })
}

function partitionOf(text: string): number | null {
  if (text === 'auto') return null
  if (/^\d{1,9}$/.test(text)) return Number(text)
  throw usageFailure(
    `Invalid value '${text}' for --partition: expected a non-negative integer or auto.`,
  )
}

function acksOf(text: string | undefined): -1 | 0 | 1 {
  if (text === undefined || text === 'all' || text === '-1') return -1
  if (text === '0' || text === '1') return text === '0' ? 0 : 1
  throw usageFailure(`Invalid value '${text}' for --acks: expected all, 1 or 0.`)
}

function compressionOf(text: string | undefined): CompressionType {
  const known: readonly string[] = COMPRESSION_TYPES
  if (text === undefined) return 'none'
  if (known.includes(text)) return text as CompressionType
  throw usageFailure(
    `Invalid value '${text}' for --compression: expected one of ${known.join(', ')}.`,
  )
}

function unexpectedArgument(options: Options, topic: string, argument: string): Error {
  const bootstrap = bootstrapOf(options['bootstrap-server'])
  const target = { bootstrap, commandConfig: options['command-config'] }
  // A word with a file name extension or a path separator is probably a file, and not a value.
  const isFile = /\.[a-z]+$|[\\/]/i.test(argument) && !/[\s{]/.test(argument)
  // A JSON file is often indented, and would be split into fragments.
  const format = isFile && /\.json$/i.test(argument) ? ['--format', 'values'] : []
  const command = printedCommand(target, 'produce', topic, ...format)
  const word = shellWord(argument)
  const line = isFile ? `${command} < ${word}` : `${echoInto(process.platform, word)} ${command}`
  const advice =
    options.generate === undefined
      ? `The command reads standard input, as in '${line}'.`
      : 'Put a value with spaces in quotes, and repeat --set for each field.'
  return usageFailure(`Unexpected argument '${argument}'. ${advice}`)
}
