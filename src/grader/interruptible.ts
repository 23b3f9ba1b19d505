// Lets Ctrl-C end a check without leaving the learner's processes behind.
import process from 'node:process'
import { forwardSignals } from '../platform/signals.ts'
import type { GraderContext } from './context.ts'
import { Interrupted } from './trial.ts'

/** Aborts the signal at Ctrl-C. Resolves with undefined if `work` then throws Interrupted. */
export async function interruptible<T>(
  context: GraderContext,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
  const controller = new AbortController()
  void context.stopSignal().then(() => controller.abort())
  // A second Ctrl-C must not abort the cleanup, because the program's own process group gets no
  // signal from the terminal.
  const releaseSignals = forwardSignals(process.platform, process, () => undefined)
  try {
    return await work(controller.signal)
  } catch (error) {
    if (error instanceof Interrupted) return undefined
    throw error
  } finally {
    releaseSignals()
  }
}
