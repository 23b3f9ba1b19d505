// Calls the `prepare` method of serdes. Serdes are synchronous, but some must fetch a schema first.
// They therefore see the bytes of each batch in advance, and the batch waits for them before it
// reaches a task or a store.
import type { Serialized, StateStore } from '../state/state-store.ts'
import type { StallMonitor } from './stall-monitor.ts'
import { prepareWait } from './waits.ts'

/**
 * Prepares the serdes for a batch. Returns undefined if neither serde has a `prepare` method.
 * Rejects only when the application stops.
 */
export type Prepare = (
  serdes: StateStore['serdes'],
  records: readonly Serialized[],
  topic: string,
) => Promise<void> | undefined

/**
 * Creates a Prepare function that retries after failures. `wait` is called between attempts and can
 * end them by throwing.
 */
export function createPrepare(
  monitor: StallMonitor,
  wait: (error: unknown) => Promise<void>,
): Prepare {
  let calls = 0
  const prepareAll = async (
    serdes: NonNullable<StateStore['serdes']>,
    records: readonly Serialized[],
  ) => {
    for (const side of ['key', 'value'] as const) {
      for (let i = 0; i < records.length;) {
        const bytes = records[i]![side]
        try {
          const pending = bytes === null ? undefined : serdes[side].prepare?.(bytes)
          if (pending !== undefined) await pending
          i++
        } catch (error) {
          monitor.noteError(error, 'prepare')
          await wait(error)
        }
      }
    }
  }
  return (serdes, records, topic) => {
    if (serdes?.key.prepare === undefined && serdes?.value.prepare === undefined) return undefined
    return monitor.during(prepareWait(calls++, topic), prepareAll(serdes, records))
  }
}
