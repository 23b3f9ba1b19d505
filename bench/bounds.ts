// Performance bounds that the quick run checks. A result outside its bound is printed as slow.
// Bounds are ratios to the minimal C server (`sink`) and to Apache Kafka in the same run. They
// compare CPU time for the same work and the latency of single requests, but never throughput,
// which is unreliable on a shared machine.
import { ratioTo, type StoredWorkload } from './results.ts'
import type { PeerName } from './workload.ts'

export interface Bound {
  readonly workload: string
  readonly figure: string
  readonly against: PeerName
  readonly atMost: number
}

/**
 * The bounds are about twice the ratios measured on a two-core machine with ten other busy jobs.
 * Relative to the sink, those were 4.7-5.4 for the CPU of small requests, 1.1-2.9 for produce CPU
 * and 0.5-1.4 for single-request latency. Relative to Apache Kafka, they were 0.2, 0.3-0.6 and
 * 0.2-0.4.
 */
export const BOUNDS: readonly Bound[] = [
  { workload: 'start', figure: 'ms', against: 'apache', atMost: 1 / 5 },
  { workload: 'memory', figure: 'idle', against: 'apache', atMost: 1 / 3 },
  { workload: 'memory', figure: 'after', against: 'apache', atMost: 1 / 2 },
  { workload: 'produce-1k', figure: 'cpuPerGb', against: 'sink', atMost: 6 },
  { workload: 'produce-1k', figure: 'cpuPerGb', against: 'apache', atMost: 1.2 },
  { workload: 'requests-small', figure: 'cpuPerRequestUs', against: 'sink', atMost: 10 },
  { workload: 'requests-small', figure: 'cpuPerRequestUs', against: 'apache', atMost: 0.6 },
  { workload: 'requests-single', figure: 'p50Us', against: 'sink', atMost: 4 },
  { workload: 'requests-single', figure: 'p50Us', against: 'apache', atMost: 2 },
]

/** Returns a message for each bound that a measured workload exceeds. */
export function breachesOf(
  workloads: readonly StoredWorkload[],
  bounds: readonly Bound[] = BOUNDS,
): string[] {
  return workloads.flatMap((workload) =>
    bounds
      .filter(({ workload: name }) => name === workload.name)
      .flatMap(({ figure, against, atMost }) => {
        const found = ratioTo(workload, { figure, against })
        if (found === undefined || found <= atMost) return []
        const most = Number(atMost.toFixed(3))
        return [`${workload.name} ${figure}: ${found.toFixed(2)} x that of ${against}, not ${most}`]
      }),
  )
}
