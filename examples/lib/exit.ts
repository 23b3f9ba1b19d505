// Ends a process in order, after Ctrl-C or an uncaught error.
import { withLocation } from './errors.ts'

/** The exit code with which shells report Ctrl-C. */
export const INTERRUPTED = 130

const cleanups: (() => Promise<unknown>)[] = []
let exitCode: number | undefined

/** Makes Ctrl-C and uncaught errors clean up before the process exits. */
export function handleExit(): void {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGBREAK']) {
    process.on(signal, () => void exit(INTERRUPTED))
  }
  // The default of 10 frames can end before the stack reaches the example's code.
  Error.stackTraceLimit = 30
  process.on('uncaughtException', (error) => {
    // These errors are usually bugs, which are easier to find with a stack trace.
    const isBug = /^(Type|Reference|Syntax)Error$/.test(error.name) && !('code' in error)
    if (error.name === 'StreamsError') warn(withLocation(error))
    else warn(isBug ? error : error.message)
    void exit(1)
  })
}

/** Registers a cleanup step. The steps run in reverse order. */
export function onExit(cleanup: () => Promise<unknown>): void {
  cleanups.push(cleanup)
}

export async function exit(code: number): Promise<void> {
  if (exitCode !== undefined) return
  exitCode = code
  for (let cleanup = cleanups.pop(); cleanup; cleanup = cleanups.pop()) {
    await cleanup().catch((error: Error) => console.error(error.message))
  }
  process.exit(code)
}

/** Returns the code with which the process is exiting, or undefined while it runs. */
export function pendingExitCode(): number | undefined {
  return exitCode
}

/** Prints a problem, except during the exit, when all clients lose their connections. */
export function warn(problem: unknown): void {
  if (exitCode === undefined) console.error(problem)
}
