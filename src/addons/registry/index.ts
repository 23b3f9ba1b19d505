// Built as dist/registry.cjs, which only a program with a registry loads: the server, without the
// formats (bundled-formats.ts).
import { RestPort, type RestPortOptions } from '../../net/rest/port.ts'
import { MEDIA_TYPE, MOST_BODY_BYTES } from './registry.ts'

export { LEVELS } from './config.ts'
export { ExaminerThread } from './examiner-thread.ts'
export { KafkaStore } from './kafka-store.ts'
export { memoryStore } from './memory-store.ts'
export { Registry } from './registry.ts'

/** Rejects with Node's own `code` (EADDRINUSE, ...). */
export function openRegistryPort(
  options: Omit<RestPortOptions, 'mediaType' | 'maxBodyBytes'>,
): Promise<RestPort> {
  return RestPort.open({ ...options, mediaType: MEDIA_TYPE, maxBodyBytes: MOST_BODY_BYTES })
}
