// Marks the few StartFailures that other code has to recognize, so that their messages can be
// reworded. A child process also reports the kind to the process that launched it.
import { type FailureKind, StartFailure } from './start-failure.ts'

/** Marks the failure and returns it. */
export function withKind(kind: FailureKind, failure: StartFailure): StartFailure {
  failure.kind = kind
  return failure
}

/** Returns undefined for any error that `withKind` has not marked. */
export function kindOf(error: unknown): FailureKind | undefined {
  return error instanceof StartFailure ? error.kind : undefined
}

/** Returns the same failure, including its cause and kind, with another message or exit code. */
export function rewrapFailure(
  failure: StartFailure,
  message: string,
  exitCode = failure.exitCode,
): StartFailure {
  const wrapped = new StartFailure(message, exitCode, failure.cause)
  return failure.kind === undefined ? wrapped : withKind(failure.kind, wrapped)
}
