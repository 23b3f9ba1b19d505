// Checks that clean-up finishes: once a cluster has settled, deleted and expired bytes are gone.
import { parsePartitionDirectory } from '../../../storage/directory/removal.ts'
import { METADATA_DIRECTORY } from '../../broker/controller/format.ts'
import type { Cluster } from '../cluster.ts'

/** Describes a directory of a deleted or moving partition. Strays are kept on purpose. */
export function leftoverDirectory(cluster: Cluster, id: number): string | undefined {
  for (const { path } of cluster.node(id)?.parts?.partitions.directories.online() ?? []) {
    for (const name of cluster.disk(id)!.readdir(path)) {
      const found = parsePartitionDirectory(name)
      if (found === undefined || found.state === 'stray' || name === METADATA_DIRECTORY) continue
      const isAssigned = cluster.partition(found.topic, found.partition)?.replicas.includes(id)
      if (found.state !== 'live' || isAssigned !== true) return `node ${id} keeps ${path}/${name}`
    }
  }
  return undefined
}

/** Describes a temporary or deleted file, or a segment below the log start offset. */
export function leftoverFile(cluster: Cluster, id: number): string | undefined {
  const disk = cluster.disk(id)!
  for (const { log } of cluster.node(id)?.parts?.partitions.opened() ?? []) {
    const names = disk.stat(log.directory) === undefined ? [] : disk.readdir(log.directory)
    const first = log.segments().at(log.segments().floor(log.logStartOffset))!.baseOffset
    const left = names.find(
      (name) => /\.(deleted|cleaned|swap)$/.test(name) || parseInt(name) < first,
    )
    if (left !== undefined) return `node ${id} keeps ${log.directory}/${left}`
  }
  return undefined
}
