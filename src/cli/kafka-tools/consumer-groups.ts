// Implements kafka-consumer-groups, which lists, describes, resets and deletes consumer groups. Its
// options and output match Apache Kafka's tool.
import { createRequire } from 'node:module'
import type { Client } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { type GroupView, describeGroupsText } from './describe-consumer-groups.ts'
import { deleteGroups, deleteOffsets } from './delete-consumer-groups.ts'
import { failureOf } from './group-failure.ts'
import { CONSUMER_TYPES, groupNames, groupListText, filterValuesOf } from './list-groups.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions } from './options.ts'
import { RESET_OPTIONS, resetOffsets } from './reset-offsets.ts'
import {
  checkGroupChange,
  groupToolTimeoutMs,
  onlyAction,
  rejectCombination,
  serversOf,
  withToolClient,
} from './tool-client.ts'

export const consumerGroupsTool = {
  name: 'kafka-consumer-groups',
  summary: 'List, describe and delete consumer groups, and reset their offsets',
  actions: {
    list: 'state type',
    describe: 'group all-groups offsets members state verbose',
    delete: 'group all-groups',
    'reset-offsets': `group all-groups topic all-topics ${Object.keys(RESET_OPTIONS).join(' ')}`,
    'delete-offsets': 'group topic',
    'validate-regex': '',
  },
  options: {
    list: ['flag', 'List the consumer groups'],
    describe: ['flag', 'Show offsets and lag, or the view selected by --members or --state'],
    delete: ['flag', 'Delete groups that have no active members'],
    'reset-offsets': ['flag', 'Reset the offsets of a group that has no active members'],
    'delete-offsets': ['flag', "Delete a group's offsets for topics that it is not subscribed to"],
    'validate-regex': [
      'value',
      'Check whether this regular expression is valid for a topic subscription',
    ],
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    group: ['value', 'Select this group (repeatable)'],
    'all-groups': ['flag', 'Select all consumer groups'],
    offsets: ['flag', 'With --describe, show offsets and lag (the default view)'],
    members: ['flag', "With --describe, show the group's members"],
    state: [
      'optional',
      "With --describe, show the group's state. With --list, show each group's state, or " +
        'list only groups in the given states, as in --state Stable,Empty',
    ],
    verbose: [
      'flag',
      "With --describe, also show epochs and each member's current and target assignment",
    ],
    type: [
      'optional',
      "With --list, show each group's type, or list only groups of the given types (classic, " +
        'consumer)',
    ],
    topic: [
      'value',
      'With --reset-offsets or --delete-offsets, select a topic, or some of its partitions ' +
        'as in orders:0,1',
    ],
    'all-topics': [
      'flag',
      'With --reset-offsets, select all topics for which the group has offsets',
    ],
    ...RESET_OPTIONS,
    timeout: ['value', 'Wait up to this many milliseconds to connect to a broker (default: 30000)'],
  },
  properties: ['client.id'],
} as const satisfies ToolDeclaration

const ACTIONS = [
  'list',
  'describe',
  'delete',
  'reset-offsets',
  'delete-offsets',
  'validate-regex',
] as const

export async function consumerGroups(
  context: CommandContext,
  options: ToolOptions,
): Promise<number> {
  const missing = 'Missing required argument "[bootstrap-server]"'
  const servers = options.has('validate-regex') ? '' : serversOf(options, missing)
  checkOptions(options)
  const names = ACTIONS.map((name) => `--${name}`).join(', ')
  const action = onlyAction(options, ACTIONS, `Command must include exactly one action: ${names}`)
  checkGroupChange(options)
  if (action === 'validate-regex') {
    for (const name of ['bootstrap-server', 'timeout']) options.ignore(name, `with --${action}`)
    context.out(regexText(options.one(action)!))
    return 0
  }
  const timeoutMs = groupToolTimeoutMs(options)
  return withToolClient(context, { servers, timeoutMs }, async (client) => {
    if (action === 'list') {
      await list(client, options, context.out)
      return 0
    }
    const ids = options.has('all-groups')
      ? await groupNames(client, CONSUMER_TYPES)
      : [...new Set(options.all('group'))]
    try {
      if (action === 'describe')
        await describeGroupsText(context, client, viewOptionsOf(options), ids)
      else if (action === 'delete') await deleteGroups(client, ids, context.out)
      else if (action === 'delete-offsets') {
        const words = options.all('topic')
        await deleteOffsets(client, options.one('group')!, words, context.out)
      } else await resetOffsets(context, client, options, ids)
    } catch (error) {
      const why = failureOf(error)
      if (why === undefined) throw error
      context.out(`\nError: Executing consumer group command failed due to ${why}\n`)
    }
    return 0
  })
}

function checkOptions(options: ToolOptions): void {
  const scope = (action: string): void => {
    if (!options.has(action) || options.has('group') || options.has('all-groups')) return
    throw new ToolFailure(`Option [${action}] takes one of these options: [all-groups], [group]`)
  }
  scope('describe')
  if (options.has('describe')) {
    const shown = ['members', 'offsets', 'state'].filter((name) => options.has(name))
    if (shown.length > 1) {
      const names = '[members], [offsets], [state]'
      throw new ToolFailure(`Option [describe] takes at most one of these options: ${names}`)
    }
    if (options.one('state') !== undefined) {
      throw new ToolFailure('Option [describe] does not take a value for [state]')
    }
  }
  scope('delete')
  if (options.has('delete') && options.has('topic')) {
    const what = 'topic-specific offset deletion from a consumer group'
    throw new ToolFailure(`The consumer does not support ${what}.`)
  }
  if (options.has('delete-offsets') && !(options.has('group') && options.has('topic'))) {
    throw new ToolFailure('Option [delete-offsets] takes the following options: [group], [topic]')
  }
  if (options.has('reset-offsets') && options.has('dry-run') && options.has('execute')) {
    throw new ToolFailure('Option [reset-offsets] only accepts one of [execute] and [dry-run]')
  }
  scope('reset-offsets')
  rejectCombination(options, 'group', ['all-groups', 'list'])
  rejectCombination(options, 'topic', ['list', 'describe'])
}

function viewOptionsOf(options: ToolOptions): {
  readonly what: GroupView
  readonly isVerbose: boolean
} {
  const what = options.has('members') ? 'members' : options.has('state') ? 'state' : 'offsets'
  return { what, isVerbose: options.has('verbose') }
}

async function list(
  client: Client,
  options: ToolOptions,
  print: (text: string) => void,
): Promise<void> {
  if (!options.has('state') && !options.has('type')) {
    const names = await groupNames(client, CONSUMER_TYPES)
    print(names.map((name) => `${name}\n`).join(''))
    return
  }
  const types = filterValuesOf(options, 'type', ['Classic', 'Consumer'])
  const states = filterValuesOf(options, 'state', STATES)
  const columns = { withType: options.has('type'), withState: options.has('state') }
  print(await groupListText(client, { types: types ?? CONSUMER_TYPES, states }, columns))
}

const STATES = [
  'PreparingRebalance',
  'CompletingRebalance',
  'Stable',
  'Dead',
  'Empty',
  'Assigning',
  'Reconciling',
]

/** Validates a pattern with RE2 syntax, which the brokers use, and returns the line to print. */
function regexText(pattern: string): string {
  const library = createRequire(import.meta.url)('re2js') as typeof import('re2js')
  const { RE2JS, RE2JSSyntaxException } = library
  try {
    RE2JS.compile(pattern)
    return `The regular expression \`${pattern}\` is valid.\n`
  } catch (error) {
    if (!(error instanceof RE2JSSyntaxException)) throw error
    return `The regular expression \`${pattern}\` is invalid: ${error.getDescription()}.\n`
  }
}
