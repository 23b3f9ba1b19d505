// `samsa dead-letters` lists the dead letters of a topic, and sends them back to their sources.
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { SendBackError } from '../../addons/dead-letters/errors.ts'
import { groupDeadLetters } from '../../addons/dead-letters/groups.ts'
import type { LetterQuery, Select } from '../../addons/dead-letters/letters.ts'
import { RESEND_CHOICES } from '../../addons/dead-letters/results.ts'
import { schemaKeyOf } from '../../addons/registry/serde/wire.ts'
import { type Client, PARTITIONERS } from '../../client/index.ts'
import { checkActionOptions } from '../shared/action-options.ts'
import { type Arguments, type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { CONNECTION_OPTIONS, unknownTopic, withClient } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import { noteOpenTransactions } from '../shared/open-transactions.ts'
import { choiceOption } from '../shared/option-values.ts'
import { FILTER_OPTIONS, parseFilter } from '../shared/record-filter.ts'
import { readerOptions, recordReader } from '../shared/record-reader.ts'
import { READING_OPTIONS } from '../shared/record-schemas.ts'
import { formatGroups } from './format.ts'
import { Progress } from './progress.ts'
import { remedyOf, runSendBack } from './send-back.ts'

export const deadLettersDeclaration = {
  name: 'dead-letters',
  summary:
    'List the dead letters of a topic, or send them back. It knows the headers of Spring, ' +
    'Kafka Connect, Kafka Streams, samsa/streams and share groups',
  operands: ['ACTION', '[TOPIC]'],
  actions: {
    'list TOPIC': 'Count the dead letters by source and error, and those that were sent back',
    'send-back TOPIC':
      "Copy each dead letter to its source's partition, once, and without the failure headers",
  },
  options: {
    filter: {
      ...FILTER_OPTIONS.filter,
      brief: 'Use only records that match a text or an expression',
      doc:
        'Use only records that contain this text, or that match this expression, such as ' +
        '"value.amount > 100"',
    },
    'filter-as': FILTER_OPTIONS['filter-as'],
    to: {
      type: 'string',
      value: 'TOPIC',
      doc: 'Use TOPIC as the source of all dead letters (default: the one that their headers name)',
    },
    partitioner: {
      type: 'string',
      value: 'HASH',
      brief: "Hash keys with murmur2, crc32 or fnv1a (default: as the source's keys)",
      doc:
        'Place keys whose partition is not known with murmur2, crc32 or fnv1a (default: the ' +
        "hash that the source's keys prove, or murmur2)",
    },
    json: { type: 'boolean', doc: 'Print one JSON object per line' },
    ...CONNECTION_OPTIONS,
    'dry-run': {
      type: 'boolean',
      actions: ['send-back'],
      heading: 'Options of send-back',
      doc: 'Show what would be sent, and change nothing',
    },
    'drop-header': {
      type: 'string',
      multiple: true,
      value: 'NAME',
      actions: ['send-back'],
      doc: 'Also remove this header. A final * stands for any text. Can be repeated',
    },
    resend: {
      type: 'string',
      value: 'WHICH',
      actions: ['send-back'],
      doc:
        'Also send the dead letters that may have been sent back before (unknown), even those ' +
        'that have been (all), or neither (none) (default: fail if any is unknown)',
    },
    'schema-registry': {
      ...READING_OPTIONS['schema-registry'],
      brief: 'Decode records for --filter with this registry',
      doc: 'Decode records for --filter with this registry. Records are always sent as stored',
    },
  },
  examples: [
    'samsa dead-letters list orders-dlt',
    'samsa dead-letters send-back orders-dlt --dry-run',
    'samsa dead-letters send-back orders-dlt --filter "bank is down"',
    'samsa dead-letters send-back failed --to orders --drop-header "x-error-*"',
  ],
} as const satisfies CommandDeclaration

type Options = Arguments<typeof deadLettersDeclaration>['options']

export async function deadLetters(
  context: CommandContext,
  words: readonly string[],
): Promise<number> {
  const { options, operands } = parseArguments(deadLettersDeclaration, words)
  const [action, topic] = operands
  if (action !== 'list' && action !== 'send-back') {
    throw usageFailure(
      `Unknown action '${action}' for samsa dead-letters. Expected list or send-back.`,
    )
  }
  if (topic === undefined) throw usageFailure(`The ${action} action requires a topic.`)
  checkActionOptions(deadLettersDeclaration, action, options)
  const { to, json } = options
  if (to === '' || to === topic) throw usageFailure('The value of --to must be another topic.')
  const partitioner = choiceOption('--partitioner', options.partitioner, PARTITIONERS)
  const resend = choiceOption('--resend', options.resend, RESEND_CHOICES)
  const selection = await selectionOf(context, topic, options)
  const connected = withCommandConfig(context, options['command-config'])
  return withClient(connected, options['bootstrap-server'], async (client) => {
    const { partitions } = await requireTopic(client, topic)
    if (to !== undefined) await requireTopic(client, to)
    const selected = [{ topic, partitions: partitions.map((one) => one.partitionIndex) }]
    await noteOpenTransactions({ context, client }, selected, 'They are left for a later run.')
    const progress = new Progress(context)
    const query: LetterQuery = {
      topic,
      to,
      partitioner,
      codecs: new Codecs(),
      select: selection?.select,
      onRead: (name, count) => progress.read(name, count),
    }
    if (action === 'send-back') {
      const { 'dry-run': isDryRun, 'drop-header': dropped } = options
      const run = { query, resend, isDryRun, dropped, json, progress, selection }
      return runSendBack(context, client, run)
    }
    const groups = await groupDeadLetters(client, query).catch((error: unknown) => {
      throw error instanceof SendBackError
        ? new StartFailure(`${error.message} ${remedyOf(error)}`)
        : error
    })
    selection?.finish(false)
    context.out(formatGroups(groups, { topic, json, isFiltered: selection !== undefined }))
    return 0
  })
}

async function requireTopic(client: Client, topic: string) {
  try {
    return await client.topic(topic)
  } catch (error) {
    throw unknownTopic(client, error, topic)
  }
}

async function selectionOf(context: CommandContext, topic: string, options: Options) {
  const filter = await parseFilter(context, options, false)
  if (filter === undefined) return undefined
  const decoding = await readerOptions(context, { ...options, raw: true })
  const reader = await recordReader(context, decoding, false, filter)
  let hasSchemaIds = false
  const select: Select = async (records) => {
    const selected = await reader.read(topic, records, Infinity)
    hasSchemaIds ||= selected.some(
      ({ value }) => value !== null && schemaKeyOf(value) !== undefined,
    )
    return selected
  }
  return {
    mayBacktrack: filter.mayBacktrack,
    select,
    finish(isSending: boolean): void {
      filter.finish()
      // Dead letters often cannot be decoded, so that is reported and is no failure.
      reader.finish()
      // A condition such as `value.amount != 5` holds for every value that was not decoded.
      const field = filter.unknownFields().find((name) => name.startsWith('value'))
      if (!isSending || !hasSchemaIds || field === undefined) return
      throw new StartFailure(
        `The filter selects values with a schema although none has ${field}. Check the name, ` +
          'and that --schema-registry names their registry.',
      )
    },
  }
}
