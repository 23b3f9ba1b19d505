// The port number of an option.
import { usageFailure } from '../../base/start-failure.ts'

/** Parses a port number. Throws StartFailure. */
export function portNumber(option: string, text: string): number {
  const port = Number(text)
  if (!/^\d{1,5}$/.test(text) || port > 65_535) {
    throw usageFailure(
      `Invalid value '${text}' for ${option}: expected an integer from 0 to 65535.`,
    )
  }
  return port
}
