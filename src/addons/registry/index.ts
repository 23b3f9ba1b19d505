// The entry point of dist/registry.cjs, which is loaded only when a schema registry runs. It
// contains the server but not the schema formats (see bundled-formats.ts).
import { RestPort, type RestPortOptions } from '../../net/rest/port.ts'
import { MEDIA_TYPE, MAX_BODY_BYTES } from './registry.ts'

export { LEVELS } from './config.ts'
export { SchemaWorker } from './schema-worker.ts'
export { KafkaStore } from './kafka-store.ts'
export { memoryStore } from './memory-store.ts'
export { Registry } from './registry.ts'

/**
 * Opens the registry's HTTP port. Rejects with an error that has Node's `code`, such as EADDRINUSE.
 */
export function openRegistryPort(
  options: Omit<RestPortOptions, 'mediaType' | 'maxBodyBytes'>,
): Promise<RestPort> {
  return RestPort.open({ ...options, mediaType: MEDIA_TYPE, maxBodyBytes: MAX_BODY_BYTES })
}
