// The configuration of a node as its own copy of the metadata log has it, before any image is
// published. A node needs the certificates that AlterConfigs gave it in order to reach the quorum.
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { type ConfigLayers, staticLayers } from '../../config/layers.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { StartFailure } from '../../config/start-failure.ts'
import { RESOURCE_BROKER } from '../controller/image.ts'
import { inspectDirectory, type Inspection } from './inspect-directory.ts'
import { metadataDirectoryOf } from './other-directories.ts'

/** The newest records may not be committed yet: the first image corrects them. */
export function storedLayers(broker: BrokerConfig, inspection: Inspection): ConfigLayers {
  const brokerOverrides = new Map<string, string>()
  const clusterOverrides = new Map<string, string>()
  const byResource = new Map([
    [String(inspection.owner?.nodeId), brokerOverrides],
    ['', clusterOverrides],
  ])
  for (const { record } of inspection.records()) {
    if (record.name !== 'ConfigRecord' || record.value.resourceType !== RESOURCE_BROKER) continue
    const { resourceName, name, value } = record.value
    if (value === null) byResource.get(resourceName)?.delete(name)
    else byResource.get(resourceName)?.set(name, value)
  }
  return { broker, brokerOverrides, clusterOverrides }
}

/** For programs beside the node, which may be running. A directory that cannot be read has no
 * changes: the node itself says what is wrong with it. */
export function layersOnDisk(fs: FileSystem, config: BrokerConfig): ConfigLayers {
  try {
    const directory = metadataDirectoryOf(fs, config)
    return storedLayers(config, inspectDirectory(fs, directory, undefined, { isObserver: true }))
  } catch (error) {
    // A running node may delete a file between the look at its directory and the read.
    if (error instanceof StartFailure || codeOf(error) !== '') return staticLayers(config)
    throw error
  }
}
