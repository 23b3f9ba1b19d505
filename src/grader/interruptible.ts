// Lets Ctrl-C or SIGTERM end a check without leaving the learner's processes behind.
import process from 'node:process'
import { forwardSignals } from '../platform/signals.ts'
import type { GraderContext } from './context.ts'

/** Aborts the signal of `work` when this process is asked to stop. */
export async function interruptible<T>(
  context: GraderContext,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController()
  void context.stopSignal().then(() => controller.abort())
  // A second Ctrl-C must not abort the cleanup, because the program's own process group gets no
  // signal from the terminal.
  const releaseSignals = forwardSignals(process.platform, process, () => undefined)
  try {
    return await work(controller.signal)
  } finally {
    releaseSignals()
  }
}
