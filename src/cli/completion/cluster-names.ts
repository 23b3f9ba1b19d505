// Fetches topic, group and subject names for completion. The user is waiting at a prompt, so a
// failure or a timeout results in an empty list instead of an error.
import type { Client } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { defaultCluster } from '../shared/default-cluster.ts'
import { defaultRegistryUrl } from '../shared/default-registry.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { withClient } from '../shared/connection.ts'
import { listGroups } from '../../client/admin/groups.ts'

export const NAMES_TIMEOUT_MS = 1000

/**
 * Matches the names that are not offered. A control or formatting character could split a line of
 * the response, control the terminal or disguise the name. A name that starts with a dash would be
 * parsed as an option.
 */
const UNSAFE_NAME = /^$|^-|[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u

/**
 * Returns the sorted names in the cluster or registry that `options` selects, without names that
 * match UNSAFE_NAME. Returns an empty list on an error or timeout.
 */
export async function clusterNames(
  context: CommandContext,
  kind: 'topics' | 'groups' | 'subjects',
  options: ReadonlyMap<string, string>,
): Promise<string[]> {
  const fetching = (
    kind === 'subjects' ? subjectNames(context, options) : fetchNames(context, kind, options)
  ).catch(() => undefined)
  const names = await Promise.race([fetching, context.pause(NAMES_TIMEOUT_MS)])
  return (names ?? []).filter((name) => !UNSAFE_NAME.test(name)).toSorted()
}

async function fetchNames(
  context: CommandContext,
  kind: 'topics' | 'groups',
  options: ReadonlyMap<string, string>,
): Promise<string[]> {
  const { HOME } = context.environment
  const servers = options.get('bootstrap-server')
  // The shell passes the words unexpanded, so the address may be a variable or a substitution.
  if (/[$`(]/.test(servers ?? '')) return []
  const typedConfig = options.get('command-config')?.replace(/^~(?=\/)/, () => HOME ?? '~')
  const list = kind === 'topics' ? topicNames : groupNames
  const given = { 'bootstrap-server': servers, 'command-config': typedConfig }
  const chosen = await defaultCluster({ ...context, error: () => undefined }, given)
  const secured = withCommandConfig(chosen.context, chosen.options['command-config'])
  return withClient(secured, chosen.options['bootstrap-server'], list, { checksCluster: false })
}

async function subjectNames(context: CommandContext, options: ReadonlyMap<string, string>) {
  const url = options.get('schema-registry') ?? (await defaultRegistryUrl(context))
  if (/[$`(]/.test(url)) return []
  const { RegistryClient } = await import('../../addons/registry/bundled-formats.ts')
  return new RegistryClient({
    url,
    network: await context.network(),
    clock: context.clock,
  }).subjects()
}

async function topicNames(client: Client): Promise<string[]> {
  const { topics } = await client.metadata(null)
  return topics.filter(({ isInternal }) => !isInternal).map(({ name }) => name ?? '')
}

async function groupNames(client: Client): Promise<string[]> {
  return (await listGroups(client, 'partial')).map(({ groupId }) => groupId)
}
