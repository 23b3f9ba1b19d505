// Why a tool for groups could not do what it was asked for, as Apache's prints it.
import { GroupRefusal } from '../../client/index.ts'
import { javaError, JavaFailure } from './java-error.ts'

/** undefined: another failure, such as that of the connection. */
export function failureOf(error: unknown): string | undefined {
  if (error instanceof GroupRefusal) return javaError(error.errorCode, error.reason)
  return error instanceof JavaFailure ? error.message : undefined
}
