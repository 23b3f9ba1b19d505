// Reports a missing program, package or build in the benchmarks and the slow checks.

/**
 * Returns an error that is shown without a stack trace, because its message tells the user what to
 * install or run. If nothing catches it, the process prints the message and exits with 1.
 */
export function missingPrerequisite(message: string, options?: ErrorOptions): Error {
  const error = new Error(message, options)
  error.stack = message
  process.once('uncaughtExceptionMonitor', (uncaught) => {
    if (uncaught !== error) return
    process.stderr.write(`${message}\n`)
    process.exit(1)
  })
  return error
}
