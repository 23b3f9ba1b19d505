// Finds the failure to report when a command has also failed to close what it had opened.
import { StartFailure } from '../../../base/start-failure.ts'

/** Returns the last of the thrown errors if it is a StartFailure, as after `finally` blocks. */
export function startFailureOf(thrown: unknown): StartFailure | undefined {
  if (thrown instanceof SuppressedError) return startFailureOf(thrown.error)
  return thrown instanceof StartFailure ? thrown : undefined
}
