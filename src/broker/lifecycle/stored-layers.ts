// Reads a node's dynamic configuration from its local metadata log, before any image is published.
// A node may need certificates that were set with AlterConfigs in order to reach the quorum.
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { type ConfigLayers, staticLayers } from '../../config/layers.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { RESOURCE_BROKER } from '../controller/image.ts'
import { inspectDirectory, type Inspection } from './inspect-directory.ts'
import { metadataDirectoryOf } from './other-directories.ts'

/**
 * Returns the configuration layers, with the dynamic overrides from the local metadata log. The
 * latest records may be uncommitted, so the first published image replaces this configuration.
 */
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

/**
 * Reads the configuration from a separate process while the node may be running. If the directory
 * cannot be read, only the static configuration is returned, and the node itself reports the
 * problem.
 */
export function layersOnDisk(fs: FileSystem, config: BrokerConfig): ConfigLayers {
  try {
    const directory = metadataDirectoryOf(fs, config)
    return storedLayers(config, inspectDirectory(fs, directory, undefined, { isObserver: true }))
  } catch (error) {
    // A running node may delete a file between the directory listing and the read.
    if (error instanceof StartFailure || codeOf(error) !== '') return staticLayers(config)
    throw error
  }
}
