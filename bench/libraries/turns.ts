// Warms up the sides of a workload, and then lets them take turns in an order that changes each
// round.
import { turnsOf } from '../method/turns.ts'
import { type StealReading, stealShare } from '../method/usage.ts'
import type { StoredPeer, StoredRun } from '../results.ts'
import type { Row } from '../workload.ts'
import type { Area, Run, Side, Size } from './workload.ts'

/** The minimum warm-up of each side's new process, in seconds. */
export const WARM_UP_SECONDS: Readonly<Record<Area, number>> = {
  streams: 60,
  client: 4,
  schemas: 4,
}

export interface TurnOptions {
  readonly sides: readonly Side[]
  readonly rounds: number
  readonly warmUpSeconds: number
  readonly nowMs: () => number
  readonly steal: () => StealReading
}

/** Returns the rows for the figures that `takeTurns` stores. */
export function rowsOf(label: string): Row[] {
  const rate = { unit: 'records/s', better: 'more', digits: 0 } as const
  return [
    { figure: 'recordsPerSecond', what: `${label}: throughput`, ...rate },
    { figure: 'cpuUsPerRecord', what: `${label}: CPU per record`, unit: 'µs', better: 'less' },
    {
      figure: 'peakMegabytes',
      what: `${label}: peak memory`,
      unit: 'MB',
      better: 'less',
      digits: 0,
    },
  ]
}

export async function takeTurns(
  run: Run,
  options: TurnOptions,
): Promise<Partial<Record<Side, StoredPeer>>> {
  const { nowMs } = options
  const sides = options.sides.map((name) => ({ name, runs: [] as StoredRun[] }))
  for (const { name } of sides) {
    const warmAtMs = nowMs() + options.warmUpSeconds * 1000
    while (nowMs() < warmAtMs) await run(name)
  }
  for (const { side, round } of turnsOf(sides, options.rounds)) {
    const before = options.steal()
    const { records, seconds, cpuSeconds, peakMegabytes, results } = await run(side.name)
    if (round === 0) continue
    const figures = {
      recordsPerSecond: rounded(records / seconds),
      cpuUsPerRecord: rounded((cpuSeconds / records) * 1e6),
      peakMegabytes: rounded(peakMegabytes),
      ...(results !== undefined && { results }),
    }
    side.runs.push({ figures, steal: Number(stealShare(before, options.steal()).toFixed(4)) })
  }
  return Object.fromEntries(sides.map(({ name, runs }) => [name, { runs, discarded: [] }]))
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
