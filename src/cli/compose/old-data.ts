// Finds the old broker's data, and warns if it can be lost or changed.
//
// The check does not follow volumes_from. If a command sets both log.dirs and metadata.log.dir,
// only the last is checked.
import path from 'node:path'
import {
  expandedCommandLineOf,
  hostsIn,
  listOf,
  type Mount,
  mountOf,
  type Project,
  serviceNameOf,
} from './project.ts'
import type { Replacement } from './replacement.ts'

export function oldDirectories(node: Replacement): string[] {
  const { service, family } = node
  // In a sed expression, the last value is the new one.
  const inCommand = expandedCommandLineOf(service)
    .match(/(?<=\blog\.dirs?=["']?)\/[^\s"';|#]+/g)
    ?.at(-1)
  const configured = node.getOld('process.roles') && family.configuredDataDirectory
  const own = inCommand ?? node.getOld('log.dirs') ?? node.getOld('log.dir')
  const logs = family.ignoresLogDirs ? undefined : own
  return [
    ...listOf(logs ?? configured ?? family.dataDirectory),
    ...listOf(node.getOld('metadata.log.dir')),
  ]
}

export function warnOfLostData(
  { service, family, warnings }: Replacement,
  directories: string[],
): void {
  // The anonymous volume that an image declares covers part of a mount further up.
  const declared = (family.declaredVolumes ?? []).map((target) => ({ type: 'volume', target }))
  const mounts = [...(service.volumes ?? []), ...declared]
  const lost = directories.filter((one) => !mountOf(mounts, one)?.source)
  if (lost.length === 0) return
  warnings.push(
    `The old broker's data is in no named volume or bind mount (${lost.join(', ')}). It is lost ` +
      "when Compose recreates the container. To keep the records, run 'samsa export' first.",
  )
}

/** Call this after `separateData` has run for all nodes, which may share a volume. */
export function warnOfMountedData({ services }: Project, nodes: readonly Replacement[]): void {
  for (const node of nodes) {
    const mounts = oldDirectories(node).flatMap((one) => mountOf(node.service.volumes, one) ?? [])
    for (const { type, source } of new Set(mounts)) {
      const users = services.filter((service) => {
        const kept = nodes.find((one) => one.service === service)?.keptMounts ?? service.volumes
        return source && kept?.some((mount) => mountExposes(mount, source))
      })
      if (users.length === 0) continue
      node.warnings.push(
        `The old broker's data (${source}) stays mounted in ${users.map(({ name }) => name).join(', ')}. ` +
          `Scripts there can change it${type === 'volume' ? ", and 'down --volumes' can delete it" : ''}.`,
      )
    }
  }
}

/**
 * The override protects the volumes that it displaces only in commands that read it. `namesFiles`
 * says whether the printed commands have -f options.
 */
export function warnOfDown(
  project: Project,
  nodes: readonly Replacement[],
  namesFiles: boolean,
): void {
  const condition = namesFiles
    ? 'Pass the -f options of the start command to every Compose command. Without them'
    : 'Compose does not read the override if you pass only -p or your own -f. In such a command'
  for (const node of nodes) {
    const displaced = (node.service.volumes ?? []).filter((one) => !node.keptMounts.includes(one))
    const names = volumeNames(displaced)
    if (names !== '') {
      node.warnings.push(`${condition}, 'down --volumes' deletes the old broker's data (${names}).`)
    }
    const hosts = hostsIn(node.getOld('zookeeper.connect'))
    const ofZooKeeper = volumeNames(
      project.services
        .filter(({ name }) => hosts.some((host) => serviceNameOf(project, host) === name))
        .flatMap(({ volumes = [] }) => volumes),
    )
    if (ofZooKeeper === '' || !displaced.some(({ source }) => source)) continue
    node.warnings.push(
      `'down --volumes' deletes ZooKeeper's data (${ofZooKeeper}), which the old broker needs.`,
    )
  }
}

function volumeNames(mounts: readonly Mount[]): string {
  return mounts.flatMap(({ type, source }) => (type === 'volume' && source) || []).join(', ')
}

/** Whether the mount is that volume or folder of the host, or a writable parent folder. */
function mountExposes({ type, source, read_only }: Mount, data: string): boolean {
  return (
    source === data ||
    (type === 'bind' && !read_only && path.normalize(data).startsWith(path.join(source!, path.sep)))
  )
}
