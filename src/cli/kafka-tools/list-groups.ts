// Lists groups in the same order as Apache Kafka's tools, optionally filtered by type and state.
import { inHashMapOrder, stringHash } from '../../../base/java-map.ts'
import { type ListedGroup, listGroups } from '../../client/admin/groups.ts'
import type { Client } from '../../client/index.ts'
import { column, tableText, maxTextWidth } from './columns.ts'
import { ToolFailure, type ToolOptions } from './options.ts'

/**
 * The group types that a consumer can belong to. Classic groups are also used by other protocols,
 * such as that of Kafka Connect workers.
 */
export const CONSUMER_TYPES: readonly string[] = ['Classic', 'Consumer']
const CONSUMERS = new Set(['', 'consumer'])

/**
 * Lists the groups of the given types. Classic groups of non-consumer protocols are included only
 * if `protocols` is 'all'.
 */
export async function listedGroups(
  client: Client,
  types: readonly string[],
  protocols: 'of consumers' | 'all' = 'of consumers',
): Promise<ListedGroup[]> {
  const found = (await listGroups(client)).filter(({ groupType, protocolType }) => {
    const type = typeOf(groupType)
    const isShown = protocols === 'all' || type !== 'Classic' || CONSUMERS.has(protocolType)
    return types.includes(type) && isShown
  })
  return inHashMapOrder(found, ({ groupId }) => stringHash(groupId))
}

/**
 * Returns the group type capitalized as in Java. An empty type means Classic, because brokers that
 * are too old to report types have only classic groups.
 */
export function typeOf(groupType: string): string {
  const word = groupType || 'classic'
  return `${word.slice(0, 1).toUpperCase()}${word.slice(1)}`
}

export async function groupNames(client: Client, types: readonly string[]): Promise<string[]> {
  return (await listedGroups(client, types)).map(({ groupId }) => groupId)
}

/**
 * Returns the values of an option such as `--state stable,empty` in Kafka's spelling, or undefined
 * if it has no value. Throws ToolFailure for an unknown value.
 */
export function filterValuesOf(
  options: ToolOptions,
  name: 'state' | 'type',
  known: readonly string[],
): readonly string[] | undefined {
  const text = options.one(name)
  if (text === undefined || text === '') return undefined
  return text.split(',').map((word) => {
    const found = known.find((each) => each.toLowerCase() === word.trim().toLowerCase())
    if (found !== undefined) return found
    const list = name === 'state' ? 'state list' : 'types list'
    throw new ToolFailure(`Invalid ${list} '${text}'. Valid ${name}s are: ${known.join(', ')}`)
  })
}

interface GroupFilter {
  readonly types: readonly string[]
  readonly states: readonly string[] | undefined
}

export async function groupListText(
  client: Client,
  { types, states }: GroupFilter,
  { withType, withState }: { readonly withType: boolean; readonly withState: boolean },
): Promise<string> {
  const groups = (await listedGroups(client, types)).filter(({ groupState }) => {
    return states === undefined || states.includes(groupState)
  })
  const columns = [
    column('GROUP', maxTextWidth(groups.map(({ groupId }) => groupId)) + 10),
    ...(withType ? [column('TYPE', 20)] : []),
    ...(withState ? [column('STATE', 20)] : []),
  ]
  const rows = groups.map(({ groupId, groupType, groupState }) => [
    groupId,
    ...(withType ? [typeOf(groupType)] : []),
    ...(withState ? [groupState || 'Unknown'] : []),
  ])
  return tableText(columns, rows)
}
