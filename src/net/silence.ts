// Reports a server that has not responded for several seconds, long before the request times out.
import type { Clock } from '../../base/clock.ts'

export type OnSilence = (message: string) => void

export const REPORT_SILENCE_MS = 5000

export function describeSilence(server: string): string {
  return `No response from ${server} for ${REPORT_SILENCE_MS / 1000} s`
}

/** Returns the outcome of `work`, and calls `onSilence` once if it takes long. */
export function reportingSilence<Result>(
  { clock, onSilence }: { readonly clock: Clock; readonly onSilence?: OnSilence | undefined },
  server: () => string,
  work: Promise<Result>,
): Promise<Result> {
  if (onSilence === undefined) return work
  const report = (): void => onSilence(describeSilence(server()))
  const alarm = clock.at(clock.monotonic() + REPORT_SILENCE_MS, report)
  return work.finally(() => alarm.cancel())
}
