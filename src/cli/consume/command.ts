// `samsa consume TOPIC...` prints records as lines. With a starting point such as --from-beginning,
// it exits at the end of the topics. Otherwise, or with --follow, it runs until it is stopped. It
// joins a group and commits offsets only with --group.
import { Backoff } from '../../../base/retry.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { separatorIn } from '../../addons/record-files/form.ts'
import { consume as read } from '../../client/index.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { CONNECTION_OPTIONS, unknownTopic, withClient } from '../shared/connection.ts'
import { integerOption } from '../shared/option-values.ts'
import { readerOptions, recordReader } from '../shared/record-reader.ts'
import { READING_OPTIONS } from '../shared/record-schemas.ts'
import { stopSignalWithHint } from '../shared/signal-exit.ts'
import { CONSUME_ALIASES } from './aliases.ts'
import { FILTER_OPTIONS, parseFilter } from '../shared/record-filter.ts'
import { noteOpenTransactions } from '../shared/open-transactions.ts'
import { followTopics, readInGroup } from './poll.ts'
import { Printer } from './printer.ts'
import { type KnownRange, knownRanges } from './ranges.ts'
import {
  METADATA_MAX_AGE_MS,
  type ConsumeRun,
  type SelectedTopic,
  selectTopics,
  topicMatcher,
} from './selection.ts'
import { Sources } from './sources.ts'
import { findStartOffsets, isStartingPoint, parseStart } from './start.ts'
import { lineTemplate, parseTemplate, type Template } from './template.ts'

export const consumeDeclaration = {
  name: 'consume',
  summary:
    'Print the records of topics, one per line. By default, wait for new records until Ctrl-C. ' +
    'With --from-beginning, --offset, --last or --since, exit at the end unless --follow is given',
  operands: ['TOPIC', '[TOPIC...]'],
  options: {
    'from-beginning': {
      type: 'boolean',
      doc: 'Start at the oldest record',
    },
    offset: { type: 'string', value: 'N', doc: 'Start at offset N in each partition' },
    last: { type: 'string', value: 'N', doc: 'Start with the last N records of each partition' },
    since: {
      type: 'string',
      value: 'TIME',
      brief: 'Start at TIME, such as 10m or 2026-12-24T18:00 (UTC)',
      doc:
        'Start at the first record at or after TIME, such as 10m (ago) or 2026-12-24T18:00 ' +
        '(default time zone: UTC)',
    },
    follow: { type: 'boolean', short: 'f', doc: 'Keep waiting for new records until Ctrl-C' },
    max: {
      type: 'string',
      short: 'n',
      value: 'N',
      doc: 'Stop after N records (default: no limit)',
    },
    group: {
      type: 'string',
      short: 'g',
      value: 'GROUP',
      brief: 'Join this group, and commit the printed records',
      doc:
        'Join this consumer group, resume from its committed offsets, and commit the ' +
        'printed records. --from-beginning and --since apply only to partitions without a ' +
        'committed offset',
    },
    wait: { type: 'boolean', doc: 'Wait for the topic if it does not exist yet' },
    ...CONNECTION_OPTIONS,
    json: {
      type: 'boolean',
      brief: 'Print each record as JSON, with its metadata',
      heading: 'Output',
      doc: 'Print each record as JSON, with its topic, partition, offset, timestamp, key, headers and source',
    },
    format: {
      type: 'string',
      value: 'TEMPLATE',
      brief:
        'Print as kcat -f does: %s value, %k key, %t topic, %p partition, %o offset, %T timestamp, %h headers',
      doc:
        'Print each record as kcat -f does: %s value, %k key, %t topic, %p partition, %o offset, ' +
        '%T timestamp, %h headers, %S and %K lengths, \\n line break',
    },
    'key-separator': {
      type: 'string',
      short: 'k',
      value: 'TEXT',
      brief: 'Print the key and TEXT before each value',
      doc: 'Print the key, followed by TEXT, before each value. Write a tab as tab',
    },
    raw: {
      type: 'boolean',
      brief: 'Print the stored bytes of keys and values',
      doc: 'Print the stored bytes of keys and values. Schemas then apply only to --filter',
    },
    regex: {
      type: 'boolean',
      short: 'r',
      brief: 'Treat each TOPIC as a regular expression',
      heading: 'Select records',
      doc: 'Treat each TOPIC as a regular expression that must match the whole topic name',
    },
    partition: {
      type: 'string',
      value: 'N',
      doc: 'Read only partition N (default: all partitions)',
    },
    ...FILTER_OPTIONS,
    committed: {
      type: 'boolean',
      brief: 'Skip open and aborted transactions (the default)',
      doc: 'Skip records of open and aborted transactions (read_committed), which is the default',
    },
    'no-committed': {
      type: 'boolean',
      brief: 'Also print open and aborted transactions',
      doc: 'Also print the records of open and aborted transactions (read_uncommitted)',
    },
    ...READING_OPTIONS,
  },
  examples: [
    'samsa consume greetings --from-beginning',
    'samsa consume orders --follow --json',
    'samsa consume orders payments --since 10m',
    'samsa consume orders --from-beginning --filter "value.amount > 100"',
  ],
  aliases: CONSUME_ALIASES,
} as const satisfies CommandDeclaration

/** Decoded records are large, so fewer than usual are read at a time and survive a collection. */
const PRINTED_RECORDS = 1024

type Options = Arguments<typeof consumeDeclaration>['options']

export async function consume(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options, operands } = parseArguments(consumeDeclaration, words)
  checkGroupOptions(options)
  const start = parseStart(options, context.clock.now())
  const names = [...new Set(operands)]
  if (!options.regex) for (const name of names) checkTopicName(name)
  const selection = {
    names,
    matches: options.regex ? topicMatcher(names) : undefined,
    partition: integerOption('--partition', options.partition),
  }
  const max = integerOption('--max', options.max) ?? Infinity
  const { group, wait } = options
  const committed = !options['no-committed']
  if (options.committed && !committed)
    throw usageFailure('Cannot use --committed with --no-committed.')
  const format = formatOf(options)
  const follow = options.follow || start === 'latest'
  const filter = await parseFilter(context, options, follow)
  const decoding = await readerOptions(context, options)
  const reader = await recordReader(
    context,
    decoding,
    format === 'json' || format.showsKeys,
    filter,
  )
  const stopping = new AbortController()
  // A signal handler cannot run while a regular expression backtracks, so Ctrl-C would do nothing.
  if (filter?.mayBacktrack !== true) void stopSignalWithHint(context).then(() => stopping.abort())
  const { signal } = stopping
  if (follow) void context.outputClosed().then(() => stopping.abort())
  const connected = withCommandConfig(context, options['command-config'])
  return withClient(connected, options['bootstrap-server'], async (client) => {
    reader.watch(client)
    const sources = new Sources(context, client, decoding['schema-registry'])
    const printer = new Printer(context, { reader, filter, format, sources, max })
    const reading = { context, client, printer, selection, start, follow, wait, committed, signal }
    try {
      const topics = await selectTopics(reading)
      // The lookup runs beside the read, so that it does not delay the start at the end offsets.
      const noting =
        committed &&
        !signal.aborted &&
        noteOpenTransactions(reading, topics, 'To print them, pass --no-committed.')
      await readTopics(reading, topics, group)
      if (!follow && !signal.aborted) await noting
    } finally {
      printer.cancelExplanation()
      filter?.cancelExplanation()
    }
    filter?.finish()
    return reader.finish()
  })
}

function formatOf({ json, format, 'key-separator': separator }: Options): Template | 'json' {
  if (format === undefined) return json ? 'json' : lineTemplate(separator && separatorIn(separator))
  const template = parseTemplate(format)
  if (!json && separator === undefined) return template
  throw usageFailure(`Cannot use --format with --${json ? 'json' : 'key-separator'}.`)
}

/**
 * Throws StartFailure with a hint if the name looks like a pattern or a list, for which
 * the broker would only report an invalid name. The exit code is 1, as for any other topic name
 * that the broker rejects.
 */
function checkTopicName(name: string): void {
  if (/[*?+|^$()[\]{}\\]/.test(name)) {
    throw new StartFailure(
      `Invalid topic name '${name}'. To select topics by pattern, pass --regex with a regular ` +
        'expression, such as "orders.*".',
      1,
    )
  }
  if (name.includes(',')) {
    throw new StartFailure(
      `Invalid topic name '${name}'. To read several topics, pass them as separate arguments, ` +
        'without commas.',
      1,
    )
  }
}

function checkGroupOptions(options: Options): void {
  if (options.group === undefined) return
  if (options.group === '') throw usageFailure('The value of --group must not be empty.')
  if (options.filter !== undefined) {
    throw usageFailure(
      'Cannot use --filter with --group, because the group would commit records that were not printed.',
    )
  }
  if (options.partition !== undefined) {
    throw usageFailure('Cannot use --partition with --group, because the group assigns partitions.')
  }
  if ((options.offset ?? options.last) === undefined) return
  throw usageFailure(
    `Cannot use --${options.last === undefined ? 'offset' : 'last'} with --group, because a ` +
      "group resumes from its committed offsets. Use 'samsa groups reset' to change them.",
  )
}

async function readTopics(
  reading: ConsumeRun,
  topics: readonly SelectedTopic[],
  group: string | undefined,
): Promise<void> {
  const { printer, selection, start, follow, signal } = reading
  if (signal.aborted) return
  if (group !== undefined) return readInGroup(reading, topics, group)
  if (topics.some((topic) => topic.start === 'latest')) {
    printer.explainSilence(
      `Waiting for new records in ${selection.names.join(', ')}. Use --from-beginning to read ` +
        'the existing ones.',
    )
  }
  const isSingle = topics.length === 1 && selection.matches === undefined
  if (follow && !(isSingle && isStartingPoint(start))) return followTopics(reading, topics)
  const ranges = await knownRanges(reading, topics)
  for (const topic of topics) {
    const range = ranges.get(topic.topic)
    if (printer.left > 0 && !signal.aborted) await readTopic(reading, topic, range)
  }
}

/**
 * Prints the records of one topic. With both --follow and --wait, it waits for a deleted topic to
 * be recreated and then reads it from the beginning.
 */
async function readTopic(
  reading: ConsumeRun,
  first: SelectedTopic,
  range?: KnownRange,
): Promise<void> {
  const { client, wait, follow, signal } = reading
  const backoff = new Backoff(client.clock, { maxMs: 200, signal })
  for (let selected: SelectedTopic | undefined = first; selected && !signal.aborted;) {
    try {
      return await printRecords(reading, selected, range)
    } catch (error) {
      const failure = unknownTopic(
        client,
        error,
        first.topic,
        wait ? '' : ', or use --wait to wait for it',
      )
      if (failure === error || !wait || !follow) throw failure
    }
    reading.printer.cancelExplanation()
    client.invalidateTopic(first.topic)
    await backoff.wait()
    selected = (await selectTopics({ ...reading, start: 'earliest' }))[0]
  }
}

async function printRecords(
  reading: ConsumeRun,
  selected: SelectedTopic,
  range?: KnownRange,
): Promise<void> {
  const { context, client, printer, selection, follow, committed, signal } = reading
  const { topic, partitions, start } = selected
  const from = isStartingPoint(start)
    ? start
    : await findStartOffsets(context, client, { ...selected, committed, signal })
  const isKnown = range !== undefined && range.topicId === (await client.topic(topic)).topicId
  const batches = read(client, topic, {
    codecs: new Codecs(),
    asViews: true,
    byTime: true,
    fetching: { stepRecords: PRINTED_RECORDS },
    from,
    ...(isKnown && range.options),
    follow,
    ...(follow && { onRetriableError: (error) => reportOutage(context, topic, error) }),
    signal,
    committed,
    metadataMaxAgeMs: METADATA_MAX_AGE_MS,
    ...(selection.partition !== undefined && { partitions }),
  })
  for await (const records of batches) {
    await printer.print(topic, records)
    if (printer.left === 0 || signal.aborted) break
    await context.flushed()
  }
}

/** Reports that reading has failed, or that it has resumed if `error` is null. */
function reportOutage(context: CommandContext, topic: string, error: Error | null): void {
  context.error(
    error === null
      ? `Resumed reading ${topic}.\n`
      : `Cannot read ${topic}: ${error.message}. Retrying until Ctrl-C.\n`,
  )
}
