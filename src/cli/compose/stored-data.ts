// Reads what the previous override has decided about the brokers' stored data, and warns if the new
// override cannot keep it.
import { listOf, type Mount, type Project, settingOf } from './project.ts'
import type { Replacement } from './replacement.ts'

/** The listener of the quorums that `samsa compose` forms. */
export const CONTROLLER_LISTENER = 'SAMSA_CONTROLLER'
/** The ID of a single broker that has none configured. */
export const DEFAULT_ID = '1'
const EXPORT_ADVICE = "To keep the records, run 'samsa export' while the old containers still run."

export interface StoredNode {
  /** Undefined if the override did not set the node's ID. */
  readonly id: string | undefined
  /** The generated controller.quorum.voters, or undefined if the override formed no cluster. */
  readonly voters: string | undefined
  readonly dataVolume: string | undefined
  /** All named volumes, because the service's own command can keep data in any of them. */
  readonly volumes: readonly string[]
}

/** The nodes of the previous override, by service name. */
export type StoredNodes = ReadonlyMap<string, StoredNode>

interface OverriddenService {
  readonly environment?: Record<string, string>
  readonly volumes?: readonly Mount[]
}

/** `text` is an override that Samsa wrote and nobody has edited, or ''. */
export async function readStoredNodes(text: string): Promise<StoredNodes> {
  const nodes = new Map<string, StoredNode>()
  if (text === '') return nodes
  const { parseDocument } = await import('../../addons/seed/bundled-yaml.ts')
  const override = parseDocument(text).toJS() as {
    services: Record<string, OverriddenService>
    volumes: Record<string, object>
  }
  for (const [name, service] of Object.entries(override.services)) {
    const { environment = {}, volumes: mounts = [] } = service
    const get = (key: string) => settingOf({ name, environment }, key)
    // Registries and proxies store nothing.
    if (get('log.dirs') === undefined) continue
    const own = mounts.filter(({ source = '' }) => Object.hasOwn(override.volumes, source))
    const isFormed = get('controller.listener.names') === CONTROLLER_LISTENER
    nodes.set(name, {
      id: get('broker.id') ?? get('node.id'),
      voters: isFormed ? get('controller.quorum.voters') : undefined,
      dataVolume: own.find(({ target }) => target === get('log.dirs'))?.source,
      volumes: own.map(({ source }) => source!),
    })
  }
  return nodes
}

export function voterIdsOf(voters: string | undefined): string[] {
  return listOf(voters).map((voter) => voter.split('@')[0]!)
}

export function idOf(node: Replacement): string | undefined {
  const { NODE_ID, BROKER_ID } = node.service.environment ?? {}
  return node.get('broker.id') ?? node.get('node.id') ?? NODE_ID ?? BROKER_ID
}

/** Call this when the clusters are formed. */
export function storedDataWarnings(
  project: Project,
  nodes: readonly Replacement[],
  stored: StoredNodes,
): string[] {
  const survivors = nodes.filter(({ name }) => stored.has(name))
  return [
    ...unusedVolumeWarnings(project, nodes, stored),
    ...conflictWarnings(project, survivors, stored),
  ]
}

function unusedVolumeWarnings(
  project: Project,
  nodes: readonly Replacement[],
  stored: StoredNodes,
): string[] {
  const isAllNew = nodes.length > 0 && !nodes.some(({ name }) => stored.has(name))
  return [...stored].flatMap(([name, { dataVolume }]) => {
    if (dataVolume === undefined) return []
    const node = nodes.find((one) => one.name === name)
    // A broker that was only removed needs no warning, but one that was renamed starts empty.
    if (node === undefined ? !isAllNew : node.dataVolume === dataVolume) return []
    return (
      `${conditionOf(project)}, the data of ${name} is in the volume ` +
      `${project.name}_${dataVolume}, which no broker uses any more. ${EXPORT_ADVICE}`
    )
  })
}

function conflictWarnings(
  project: Project,
  survivors: readonly Replacement[],
  stored: StoredNodes,
): string[] {
  const keepers = survivors.filter((node) => node.dataVolume === stored.get(node.name)!.dataVolume)
  const conflicts = new Map<string, string>()
  for (const node of keepers) {
    const conflict = changeOf(node, stored.get(node.name)!)
    if (conflict !== undefined) conflicts.set(node.name, conflict)
  }
  // A cluster can continue only one earlier cluster, because each has its own cluster ID.
  const fitting = keepers.filter(({ name }) => !conflicts.has(name))
  const originOf = ({ name }: Replacement) => stored.get(name)!.voters ?? name
  for (const node of fitting.filter(formedVotersOf)) {
    const first = fitting.find((other) => formedVotersOf(other) === formedVotersOf(node))!
    if (originOf(first) !== originOf(node))
      conflicts.set(node.name, `${node.name} joins the cluster of ${first.name}`)
  }
  if (conflicts.size === 0) return []
  const names = [...conflicts.keys()]
  const volumes = [...names, ...formerPartners(names, survivors, stored)]
    .flatMap((name) => stored.get(name)!.volumes)
    .map((volume) => `${project.name}_${volume}`)
  return [
    `${conditionOf(project)}, ${names.join(', ')} cannot start on the stored data, because ` +
      `${[...new Set(conflicts.values())].join(', and ')}. ${EXPORT_ADVICE} Then remove the ` +
      "containers with 'down --remove-orphans', and delete the data with " +
      `'docker volume rm ${volumes.join(' ')}'.`,
  ]
}

/** An override does not name its project, so the previous one may have served another (`-p`). */
function conditionOf(project: Project): string {
  return `If the project ${project.name} has run with the previous override`
}

/** Returns the change that the broker would reject, as a clause. */
function changeOf(node: Replacement, earlier: StoredNode): string | undefined {
  // Without a configured ID, a node uses the one in its data directory.
  const id = idOf(node) ?? earlier.id ?? DEFAULT_ID
  const earlierId = earlier.id ?? (hasGeneratedId(node) ? DEFAULT_ID : id)
  if (earlierId !== id) return `the ID of ${node.name} changes from ${earlierId} to ${id}`
  // The user has configured both quorums, and the broker explains a mismatch.
  if (earlier.voters === undefined && formedVotersOf(node) === undefined) return undefined
  const before = earlier.voters === undefined ? [id] : voterIdsOf(earlier.voters)
  const voters = node.get('controller.quorum.voters')
  const after = voters === undefined ? [id] : voterIdsOf(voters)
  const wasSoleVoter = before.length === 1 && before[0] === id
  const keepsAll = before.every((one) => after.includes(one))
  if (keepsAll && (wasSoleVoter || before.length === after.length)) return undefined
  return `the voters of the quorum change from ${before.join(', ')} to ${after.join(', ')}`
}

function hasGeneratedId(node: Replacement): boolean {
  const { NODE_ID, BROKER_ID } = node.service.environment ?? {}
  const own = node.getOld('broker.id') ?? node.getOld('node.id') ?? NODE_ID ?? BROKER_ID
  return own !== idOf(node)
}

function formedVotersOf(node: Replacement): string | undefined {
  const isFormed = node.get('controller.listener.names') === CONTROLLER_LISTENER
  return isFormed ? node.get('controller.quorum.voters') : undefined
}

/** Returns the removed services of a cluster that ends. Their data would fail if they return. */
function formerPartners(
  conflicting: readonly string[],
  survivors: readonly Replacement[],
  stored: StoredNodes,
): string[] {
  return [...stored].flatMap(([name, { voters }]) => {
    if (voters === undefined || survivors.some((node) => node.name === name)) return []
    const partners = survivors.filter((node) => stored.get(node.name)!.voters === voters)
    const hasEnded = partners.length > 0 && partners.every((one) => conflicting.includes(one.name))
    return hasEnded ? name : []
  })
}
