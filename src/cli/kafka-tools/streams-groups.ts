// Implements kafka-streams-groups, which lists, describes, resets and deletes streams groups. Its
// options and output match Apache Kafka's tool.
import type { Client } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { checkStreamsOptions, checkDependentOptions } from './check-streams-options.ts'
import { column, autoWidthColumn, tableText } from './columns.ts'
import { deleteOffsets } from './delete-consumer-groups.ts'
import { deleteStreamsGroups } from './delete-streams-groups.ts'
import { describeStreamsText } from './describe-streams-groups.ts'
import { failureOf } from './group-failure.ts'
import { groupNames, listedGroups, filterValuesOf } from './list-groups.ts'
import type { ToolDeclaration, ToolOptions } from './options.ts'
import { RESET_OPTIONS, warnOfUnusedScope } from './reset-offsets.ts'
import { inputOffsets, resetStreamsGroups } from './reset-streams-groups.ts'
import { groupToolTimeoutMs, onlyAction, serversOf, withToolClient } from './tool-client.ts'

export const streamsGroupsTool = {
  name: 'kafka-streams-groups',
  summary: 'List, describe and delete streams groups, and reset their offsets',
  actions: {
    list: 'state',
    describe: 'group all-groups offsets members state verbose',
    delete: 'group all-groups delete-all-internal-topics',
    'reset-offsets':
      'group all-groups input-topic all-input-topics delete-internal-topic ' +
      `delete-all-internal-topics ${Object.keys(RESET_OPTIONS).join(' ')}`,
    'delete-offsets': 'group input-topic all-input-topics',
  },
  options: {
    list: ['flag', 'List the streams groups'],
    describe: [
      'flag',
      "Show a group's lag. Add --members or --state to show its members or state instead",
    ],
    delete: ['flag', 'Delete groups that have no active members'],
    'reset-offsets': ['flag', 'Reset the offsets of a group that has no active members'],
    'delete-offsets': ['flag', "Delete a group's offsets for input topics"],
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    group: ['value', 'Select this group (repeatable)'],
    'all-groups': ['flag', 'Select all streams groups'],
    offsets: ['flag', 'With --describe, show the lag (the default view)'],
    members: ['flag', "With --describe, show the group's members and their tasks"],
    state: [
      'optional',
      "With --describe, show the group state. With --list, show each group's state, or list " +
        'only groups in the given comma-separated states',
    ],
    verbose: [
      'flag',
      "With --describe, also show offsets, epochs and each member's target assignment",
    ],
    'input-topic': ['value', 'Select an input topic, or some of its partitions as in orders:0,1'],
    'all-input-topics': ['flag', 'Select all input topics for which the group has offsets'],
    'delete-internal-topic': ['value', 'With --reset-offsets, also delete this internal topic'],
    'delete-all-internal-topics': [
      'flag',
      "With --delete or --reset-offsets, also delete all of the application's internal topics",
    ],
    ...RESET_OPTIONS,
    timeout: ['value', 'Wait up to this many milliseconds to connect to a broker (default: 30000)'],
  },
  properties: ['client.id'],
} as const satisfies ToolDeclaration

const ACTIONS = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'] as const
const TYPES = ['Streams']
const STATES = ['NotReady', 'Stable', 'Dead', 'Empty', 'Assigning', 'Reconciling']

export async function streamsGroups(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  checkDependentOptions(options)
  const servers = serversOf(options, 'Missing required argument "[bootstrap-server]"')
  checkStreamsOptions(options)
  const names = '--list, --describe, --delete, --reset-offsets, or --delete-offsets.'
  const action = onlyAction(options, ACTIONS, `Command must include exactly one action: ${names}`)
  warnOfUnusedScope(options, 'input-topic', 'all-input-topics')
  if (options.isGiven('delete-all-internal-topics')) {
    options.ignore('delete-internal-topic', 'with --delete-all-internal-topics')
  }
  const timeoutMs = groupToolTimeoutMs(options)
  return withToolClient(context, { servers, timeoutMs }, async (client) => {
    const ids = options.has('all-groups')
      ? await groupNames(client, TYPES)
      : [...new Set(options.all('group'))]
    try {
      if (action === 'list') context.out(await listText(client, options))
      else if (action === 'describe') await describe(context, client, options, ids)
      else if (action === 'delete') {
        const withTopics = options.has('delete-all-internal-topics')
        await deleteStreamsGroups(client, ids, withTopics, context.out)
      } else if (action === 'delete-offsets') {
        const words = await inputTopics(client, options, ids[0]!)
        await deleteOffsets(client, ids[0]!, words, context.out)
      } else await resetStreamsGroups(context, client, options, ids)
      return 0
    } catch (error) {
      const why = failureOf(error)
      if (why === undefined) throw error
      context.out(`\nError: Executing streams group command failed due to ${why}\n`)
      return 1
    }
  })
}

async function listText(client: Client, options: ToolOptions): Promise<string> {
  if (!options.has('state')) {
    return (await groupNames(client, TYPES)).map((name) => `${name}\n`).join('')
  }
  const states = filterValuesOf(options, 'state', STATES)
  const groups = (await listedGroups(client, TYPES))
    .filter(({ groupState }) => states?.includes(groupState) ?? true)
    .map(({ groupId, groupState }) => [groupId, groupState])
  return tableText([autoWidthColumn('GROUP'), column('STATE')], groups)
}

async function describe(
  context: CommandContext,
  client: Client,
  options: ToolOptions,
  ids: readonly string[],
): Promise<void> {
  const what = options.has('members') ? 'members' : options.has('state') ? 'state' : 'offsets'
  const shown = { what, isVerbose: options.has('verbose') } as const
  for (const id of ids) context.out(await describeStreamsText(client, id, shown))
}

/** Returns the selected input topics, each as `TOPIC` or `TOPIC:PARTITIONS`. */
async function inputTopics(
  client: Client,
  options: ToolOptions,
  groupId: string,
): Promise<readonly string[]> {
  if (!options.has('all-input-topics')) return options.all('input-topic')
  return Array.from(await inputOffsets(client, groupId), ([topic, partitions]) => {
    return `${topic}:${[...partitions.keys()].join(',')}`
  })
}
