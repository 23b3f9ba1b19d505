import type { LabEvent } from '../../../src/addons/lab/events.ts'

/** Returns the length and FNV-1a hash of the events' JSON, for comparing two runs. */
export function digestOf(events: readonly LabEvent[]): string {
  const text = JSON.stringify(events)
  let hash = 0x811c9dc5
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  return `${text.length} ${(hash >>> 0).toString(16)}`
}
