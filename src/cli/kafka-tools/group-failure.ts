// Formats the errors of the group tools in the same way as Apache Kafka's tools.
import { DescribeGroupError } from '../../client/index.ts'
import { javaError, JavaFailure } from './java-error.ts'

/**
 * Returns the text to print for a DescribeGroupError or a JavaFailure. Returns undefined for any
 * other error, such as a connection failure.
 */
export function failureOf(error: unknown): string | undefined {
  if (error instanceof DescribeGroupError) return javaError(error.errorCode, error.reason)
  return error instanceof JavaFailure ? error.message : undefined
}
