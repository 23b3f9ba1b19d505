// Samples a process metric periodically during a run, for the curves in the report.
import type { Curve } from '../workload.ts'

export interface Sampling {
  /** Stops sampling, and returns the points as [seconds since the start, value]. */
  stop(): Curve
}

export function sample(everyMs: number, read: () => number): Sampling {
  const from = performance.now()
  const points: [number, number][] = []
  const take = () => points.push([round((performance.now() - from) / 1000), round(read())])
  take()
  const timer = setInterval(take, everyMs)
  return {
    stop() {
      clearInterval(timer)
      take()
      return points
    },
  }
}

function round(value: number): number {
  return Number(value.toPrecision(6))
}
