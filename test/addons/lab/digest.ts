import type { LabEvent } from '../../../src/addons/lab/events.ts'

/** FNV-1a, over all that the events say. */
export function digestOf(events: readonly LabEvent[]): string {
  const text = JSON.stringify(events)
  let hash = 0x811c9dc5
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  return `${text.length} ${(hash >>> 0).toString(16)}`
}
