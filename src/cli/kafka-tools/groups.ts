// Implements kafka-groups, which lists groups of all types. Its options and output match Apache
// Kafka's tool.
import { maxOf } from '../../../base/arrays.ts'
import type { CommandContext } from '../shared/context.ts'
import type { ListedGroup } from '../../client/admin/groups.ts'
import { listedGroups, typeOf } from './list-groups.ts'
import { type ToolDeclaration, ToolFailure, type ToolOptions } from './options.ts'
import { onlyAction, rejectCombination, serversOf, withToolClient } from './tool-client.ts'

export const groupsTool = {
  name: 'kafka-groups',
  summary: 'List groups of all types',
  options: {
    list: ['flag', 'List the groups with their type and protocol'],
    'bootstrap-server': ['value', 'Connect to the broker at HOST:PORT (required)'],
    'group-type': ['value', 'List only groups of this type: classic, consumer, share or streams'],
    protocol: ['value', 'List only groups with this protocol type, such as consumer or connect'],
    consumer: ['flag', 'List only consumer groups, including those that use the classic protocol'],
    share: ['flag', 'List only share groups'],
    streams: ['flag', 'List only streams groups'],
  },
} as const satisfies ToolDeclaration

const TYPES = ['Classic', 'Consumer', 'Share', 'Streams']
const FILTERS = ['consumer', 'share', 'streams', 'group-type', 'protocol'] as const

export async function groups(context: CommandContext, options: ToolOptions): Promise<number> {
  const servers = serversOf(options, 'Missing required option(s) [bootstrap-server]')
  onlyAction(options, ['list'], 'Command must include exactly one action: --list.')
  for (const name of FILTERS.slice(0, 3)) {
    rejectCombination(
      options,
      name,
      FILTERS.filter((other) => other !== name),
    )
  }
  const type = options.one('group-type')
  const isKnown = TYPES.some((name) => name.toLowerCase() === type?.toLowerCase())
  if (type !== undefined && !isKnown) {
    throw new ToolFailure('--group-type must be a valid group type.')
  }
  return withToolClient(context, servers, async (client) => {
    const groupListings = await listedGroups(client, TYPES, 'all')
    const rows = groupListings
      .filter((group) => matchesFilters(options, group))
      .map(({ groupId, groupType, protocolType }) => [groupId, typeOf(groupType), protocolType])
    const width = maxOf(
      rows.flat().map(({ length }) => length),
      20,
    )
    const head = ['GROUP', 'TYPE', 'PROTOCOL'].map((name) => name.padEnd(width)).join(' ')
    const lines = rows.map((row) => row.map((cell) => `${cell.padEnd(width)} `).join(''))
    context.out([head, ...lines].map((line) => `${line}\n`).join(''))
    return 0
  })
}

function matchesFilters(options: ToolOptions, { groupType, protocolType }: ListedGroup): boolean {
  const type = typeOf(groupType).toLowerCase()
  const protocol = options.one('protocol')
  const wantedType = options.one('group-type')?.toLowerCase()
  if (wantedType !== undefined && wantedType !== type) return false
  if (protocol !== undefined && protocol !== protocolType) return false
  if (options.has('consumer')) {
    return type === 'consumer' || protocolType === 'consumer' || protocolType === ''
  }
  return (
    (!options.has('share') || type === 'share') && (!options.has('streams') || type === 'streams')
  )
}
