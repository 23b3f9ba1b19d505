// Warms up the sides of a workload, and then lets them take turns in an order that changes each
// round.
import { type StealReading, stealShare } from '../method/usage.ts'
import type { StoredRun } from '../results.ts'
import type { Run, Side, Size } from './workload.ts'

/** The minimum warm-up of a new process, in seconds. */
export const WARM_UP_SECONDS = { java: 20, node: 4, schemas: 1 }

export interface TurnOptions {
  readonly sides: readonly Side[]
  readonly rounds: number
  /** Returns undefined to skip the warm-up. Any other warm-up is at least one whole run. */
  readonly warmUpSeconds: (side: Side) => number | undefined
  readonly nowMs: () => number
  readonly steal: () => StealReading
}

export async function takeTurns(
  run: Run,
  options: TurnOptions,
): Promise<Partial<Record<Side, StoredRun[]>>> {
  const { sides, nowMs } = options
  const runs: Partial<Record<Side, StoredRun[]>> = {}
  for (const side of sides) {
    runs[side] = []
    const seconds = options.warmUpSeconds(side)
    if (seconds === undefined) continue
    const warmAtMs = nowMs() + seconds * 1000
    do await run(side)
    while (nowMs() < warmAtMs)
  }
  for (let round = 0; round < options.rounds; round++) {
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) {
      const before = options.steal()
      const { records, seconds, cpuSeconds, peakMegabytes, results } = await run(side)
      const figures = {
        recordsPerSecond: rounded(records / seconds),
        cpuUsPerRecord: rounded((cpuSeconds / records) * 1e6),
        peakMegabytes: rounded(peakMegabytes),
        ...(results !== undefined && { results }),
      }
      runs[side]!.push({ figures, steal: Number(stealShare(before, options.steal()).toFixed(4)) })
    }
  }
  return runs
}

/** Multiplies the records or the duration by `factor`, and the keys by `keyFactor`. */
export function scaled({ records, keys, ms }: Size, factor: number, keyFactor = 1): Size {
  return {
    ...(records !== undefined && { records: Math.ceil(records * factor) }),
    ...(keys !== undefined && { keys: keys * keyFactor }),
    ...(ms !== undefined && { ms: Math.ceil(ms * factor) }),
  }
}

function rounded(value: number): number {
  return Number(value.toPrecision(6))
}
