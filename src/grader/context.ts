// The parts of the process and its environment that the grader uses.
import type { Clock } from '../../base/clock.ts'
import type { Environment } from '../config/environment.ts'

export interface GraderContext {
  /** The variables that the learner's program inherits. */
  readonly environment: Environment
  readonly clock: Clock
  /** Resolves after `ms` milliseconds and keeps the process alive until then. */
  readonly pause: (ms: number) => Promise<void>
  /** Resolves when the user interrupts the check. */
  readonly stopSignal: () => Promise<string>
}
