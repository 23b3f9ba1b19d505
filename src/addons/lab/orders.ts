// What the page and the worker that plays a run tell each other.
import type { Act, Done } from './acts.ts'
import type { LabEvent, Setup } from './events.ts'
import type { Step } from './lesson.ts'
import type { NewRow } from './tables.ts'

export type Order =
  /** First: begins a run, does again what was done in it, goes through some steps of a lesson, and
   * plays on to `until`. */
  | {
      readonly kind: 'open'
      readonly setup: Setup
      readonly acts: readonly Done[]
      readonly steps: readonly Step[]
      readonly until: number
    }
  /** Plays everything up to that virtual time. */
  | { readonly kind: 'play'; readonly to: number }
  /** Plays until something has changed that people look at. */
  | { readonly kind: 'step' }
  | { readonly kind: 'act'; readonly act: Act }
  | { readonly kind: 'decode'; readonly message: number }

/** Rows that were there before are known where it is heard. */
export interface Heard extends Omit<LabEvent, 'changes'> {
  readonly changes: readonly NewRow[]
}

export type Report =
  /** `now`: nothing else happens until then. `isDone`: the order is carried out. */
  | {
      readonly kind: 'played'
      readonly events: readonly Heard[]
      readonly now: number
      readonly isDone: boolean
    }
  | {
      readonly kind: 'decoded'
      readonly message: number
      readonly content: { readonly version: number; readonly body: unknown } | undefined
    }
  | { readonly kind: 'failed'; readonly why: string }
