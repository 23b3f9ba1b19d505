// The messages between the page and the worker that executes a run.
import type { Action, RecordedAction } from './acts.ts'
import type { LabEvent, Setup } from './events.ts'
import type { Step } from './lesson.ts'
import type { NewRow } from './tables.ts'

export type WorkerCommand =
  /**
   * The first command. It starts a run, replays the actions, performs the given lesson steps, and
   * continues to `until`, but not beyond the event `lastEvent`.
   */
  | {
      readonly kind: 'open'
      readonly setup: Setup
      readonly acts: readonly RecordedAction[]
      readonly steps: readonly Step[]
      readonly until: number
      readonly lastEvent: number | undefined
    }
  /** Executes all events up to this virtual time. */
  | { readonly kind: 'play'; readonly to: number }
  /** Executes events until something visible changes, up to a fixed number of events. */
  | { readonly kind: 'step' }
  | { readonly kind: 'act'; readonly act: Action }
  | { readonly kind: 'decode'; readonly message: number }

/** An event as sent to the page. It omits the previous rows, which the page already has. */
export interface WorkerEvent extends Omit<LabEvent, 'changes'> {
  readonly changes: readonly NewRow[]
}

export type WorkerReport =
  /** No further event happens before `now`. `isDone` means that the command has finished. */
  | {
      readonly kind: 'played'
      readonly events: readonly WorkerEvent[]
      readonly now: number
      readonly isDone: boolean
    }
  | {
      readonly kind: 'decoded'
      readonly message: number
      readonly content: { readonly version: number; readonly body: unknown } | undefined
    }
  | { readonly kind: 'failed'; readonly why: string }
