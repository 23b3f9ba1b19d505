// Implements kafka-share-groups, which lists, describes, resets and deletes share groups. Its
// options and output match Apache Kafka's tool.
import type { CommandContext } from '../shared/context.ts'
import type { ListedGroup } from '../../client/admin/groups.ts'
import { deleteShareGroups, deleteShareOffsets, resetShareOffsets } from './change-share-groups.ts'
import { column, autoWidthColumn, tableText } from './columns.ts'
import { describeShareGroupsText } from './describe-share-groups.ts'
import { failureOf } from './group-failure.ts'
import { listedGroups, filterValuesOf } from './list-groups.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions } from './options.ts'
import { checkSingleTarget } from './reset-targets.ts'
import {
  checkGroupChange,
  groupToolTimeoutMs,
  onlyAction,
  rejectCombination,
  serversOf,
  withToolClient,
} from './tool-client.ts'

export const shareGroupsTool = {
  name: 'kafka-share-groups',
  summary: 'List, describe and delete share groups, and reset their offsets',
  actions: {
    list: 'state',
    describe: 'group all-groups offsets members state verbose',
    delete: 'group all-groups',
    'reset-offsets': 'group topic all-topics to-earliest to-latest to-datetime dry-run execute',
    'delete-offsets': 'group topic',
  },
  options: {
    list: ['flag', 'List the share groups'],
    describe: [
      'flag',
      "Show a group's offsets and lag. Add --members or --state to show its members or state " +
        'instead',
    ],
    delete: ['flag', 'Delete groups that have no active members'],
    'reset-offsets': ['flag', 'Reset the start offsets of a group that has no active members'],
    'delete-offsets': [
      'flag',
      'Delete the offsets for the given topics from a group that has no active members',
    ],
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    group: ['value', 'Select this group (repeatable)'],
    'all-groups': ['flag', 'Select all share groups'],
    offsets: ['flag', 'With --describe, show offsets and lag (the default view)'],
    members: ['flag', "With --describe, show the group's members"],
    state: [
      'optional',
      "With --describe, show the group state. With --list, show each group's state, or list " +
        'only groups in the given comma-separated states',
    ],
    verbose: ['flag', 'With --describe, also show epochs'],
    topic: [
      'value',
      'Select a topic. With --reset-offsets, you can select some of its partitions, as in ' +
        'orders:0,1',
    ],
    'all-topics': [
      'flag',
      'With --reset-offsets, select all topics for which the group has offsets',
    ],
    'to-earliest': ['flag', 'Reset to the earliest offset'],
    'to-latest': ['flag', 'Reset to the latest offset (the end of the partition)'],
    'to-datetime': [
      'value',
      'Reset to the first record at or after this time, such as 2026-12-24T18:00:00.000 ' +
        '(default time zone: UTC)',
    ],
    'dry-run': ['flag', 'With --reset-offsets, show the new offsets without applying them'],
    execute: ['flag', 'With --reset-offsets, apply the new offsets'],
    timeout: ['value', 'Wait up to this many milliseconds to connect to a broker (default: 30000)'],
  },
  properties: ['client.id'],
} as const satisfies ToolDeclaration

const ACTIONS = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'] as const
type Action = (typeof ACTIONS)[number]

const SHARE = ['Share']

export async function shareGroups(context: CommandContext, options: ToolOptions): Promise<number> {
  const servers = serversOf(options, 'Missing required argument "[bootstrap-server]"')
  for (const name of ACTIONS) if (options.has(name)) checkOptions(name, options)
  const message =
    'Command must include exactly one action: --list, --describe, --delete, --reset-offsets, ' +
    '--delete-offsets.'
  const action = onlyAction(options, ACTIONS, message)
  checkGroupChange(options)
  if (action === 'delete-offsets' || (action === 'reset-offsets' && options.has('execute'))) {
    rejectCombination(options, 'group', ['all-groups'])
  }
  if (action === 'describe' && options.has('all-groups'))
    options.ignore('group', 'with --all-groups')
  const states = filterValuesOf(options, 'state', ['Dead', 'Empty', 'Stable'])
  const timeoutMs = groupToolTimeoutMs(options)
  return withToolClient(context, { servers, timeoutMs }, async (client) => {
    try {
      const groupListings = await listedGroups(client, SHARE)
      if (action === 'list') {
        context.out(listText(groupListings, options.has('state'), states))
        return 0
      }
      const ids = options.has('all-groups')
        ? groupListings.map(({ groupId }) => groupId)
        : options.all('group')
      if (action === 'describe') await describeShareGroupsText(context, client, options, ids)
      else if (action === 'delete')
        await deleteShareGroups(client, { listed: groupListings, ids }, context.out)
      else if (action === 'reset-offsets') await resetShareOffsets(context, client, options)
      else await deleteShareOffsets(client, options, context.out)
    } catch (error) {
      const why = failureOf(error)
      if (why === undefined) throw error
      context.out(`\nError: Executing share group command failed due to ${why}\n`)
    }
    return 0
  })
}

const TARGETS = ['to-datetime', 'to-earliest', 'to-latest']

/** Throws ToolFailure, with Apache Kafka's message, if the options are invalid for the action. */
function checkOptions(action: Action, options: ToolOptions): void {
  const hasOption = (name: string): boolean => options.has(name)
  const fail = (rest: string): never => {
    throw new ToolFailure(`Option [${action}] ${rest}`)
  }
  const scopes = '[all-groups], [group]'
  if (action === 'describe') {
    if (!hasOption('group') && !hasOption('all-groups'))
      fail(`takes one of these options: ${scopes}`)
    const views = ['members', 'offsets', 'state']
    if (views.filter(hasOption).length > 1) {
      fail(`takes at most one of these options: ${views.map((name) => `[${name}]`).join(', ')}`)
    }
    if (options.one('state') !== undefined) fail('does not take a value for [state]')
  } else if (action === 'delete') {
    if (!hasOption('group') && !hasOption('all-groups'))
      fail('takes the options [group] or [all-groups]')
    if (hasOption('group') && hasOption('all-groups'))
      fail('takes either [group] or [all-groups], not both.')
    if (hasOption('topic')) fail('does not take the option: [topic]')
  } else if (action === 'delete-offsets') {
    if (!hasOption('group') || !hasOption('topic'))
      fail('takes the following options: [group], [topic]')
  } else if (action === 'reset-offsets') {
    if (hasOption('dry-run') && hasOption('execute'))
      fail('only accepts one of [execute] and [dry-run]')
    if (!hasOption('dry-run') && !hasOption('execute'))
      fail('takes the option: [execute] or [dry-run]')
    if (!hasOption('group')) fail('takes the option: [group]')
    if (!hasOption('topic') && !hasOption('all-topics')) {
      fail('takes one of these options: [all-topics], [topic]')
    }
    if (!TARGETS.some(hasOption)) {
      fail(`takes one of these options: ${TARGETS.map((name) => `[${name}]`).join(', ')}`)
    }
    checkSingleTarget(options)
  }
}

function listText(
  groups: readonly ListedGroup[],
  withState: boolean,
  states: readonly string[] | undefined,
): string {
  if (!withState) return groups.map(({ groupId }) => `${groupId}\n`).join('')
  const shown = groups.filter(({ groupState }) => states?.includes(groupState) ?? true)
  const rows = shown.map(({ groupId, groupState }) => [groupId, groupState])
  return tableText([autoWidthColumn('GROUP'), column('STATE')], rows)
}
