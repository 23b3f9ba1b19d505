// Serdes are synchronous, and some have to fetch a schema first. They see the bytes of each batch
// before a task or a store gets it, and the batch waits for them.
import type { Serialized, StateStore } from '../state/state-store.ts'

/** undefined if neither serde ever prepares. Rejects only when the application stops. */
export type Prepare = (
  serdes: StateStore['serdes'],
  records: readonly Serialized[],
) => Promise<void> | undefined

/** `wait` is called between two tries, and ends them by throwing. */
export function preparation(wait: (error: unknown) => Promise<void>): Prepare {
  const prepareAll = async (
    serdes: NonNullable<StateStore['serdes']>,
    records: readonly Serialized[],
  ) => {
    for (const of of ['key', 'value'] as const) {
      for (let i = 0; i < records.length;) {
        const bytes = records[i]![of]
        try {
          const pending = bytes === null ? undefined : serdes[of].prepare?.(bytes)
          if (pending !== undefined) await pending
          i++
        } catch (error) {
          await wait(error)
        }
      }
    }
  }
  return (serdes, records) => {
    if (serdes?.key.prepare === undefined && serdes?.value.prepare === undefined) return undefined
    return prepareAll(serdes, records)
  }
}
