// The IPC messages with which a broker reports to its launcher, which is `samsa cluster start` or
// `samsa start --detach`. A launcher decides by these, and never reads the broker's log.
import type { ChildProcess } from 'node:child_process'
import type { FailureKind } from '../../../base/start-failure.ts'
import type { Warning } from '../../telemetry/finding.ts'

export const READY = 'ready'

export type LauncherMessage =
  | typeof READY
  /** Output for the user's terminal, from a background broker that is starting. */
  | { readonly log: string }
  | { readonly warning: Warning }
  | { readonly change: string }
  /** A warning that the node has lost records, or that its files suggest so. */
  | { readonly recordsLost: string }
  /** Any other warning of a node that is not ready yet. */
  | { readonly obstacle: string }
  /** An error that may end the process. */
  | { readonly error: string }
  /** The StartFailure that ends the process. */
  | { readonly failure: ReportedFailure }

export interface ReportedFailure {
  readonly message: string
  readonly exitCode: number
  readonly kind?: FailureKind | undefined
  readonly takenPort?: TakenPort | undefined
}

export interface TakenPort {
  readonly port: number
  /** Such as `process 12 (java)`. */
  readonly holder?: string
}

/** Like the `exit` event, which can come before the last messages of the process. */
export function afterLastMessage(
  child: ChildProcess,
  onExit: (code: number | null, signal: NodeJS.Signals | null) => void,
): void {
  child.once('exit', (code, signal) => {
    if (child.connected) child.once('disconnect', () => onExit(code, signal))
    else onExit(code, signal)
  })
}
