// Runs one workload. Every peer is prepared and warmed up, and then the peers take turns in an
// order that changes each round. The full benchmark repeats a run, a limited number of times, if
// the hypervisor stole too much CPU time. A failed run ends the workload.
import type { Cluster } from '../../test/e2e/apache-kafka/cluster.ts'
import type { Fleet } from '../servers/fleet.ts'
import { placeOf } from '../servers/fleet.ts'
import type { Form, Measurement, PeerName, Place, Target, Workload } from '../workload.ts'
import { stealShare, type StealReading } from './usage.ts'

export const MAX_STEAL = 0.04

export interface PeerRuns {
  readonly runs: Measurement[]
  /** The steal share of each discarded run. */
  readonly discarded: number[]
}

export interface RunOptions {
  readonly isFull: boolean
  /** Overrides the number of rounds that the workload specifies. */
  readonly rounds?: number | undefined
  /** Controls which server runs and which ones are suspended. */
  readonly fleet: Pick<Fleet, 'only' | 'halt' | 'end'>
  readonly peers: readonly PeerName[]
  /** Reads the CPU time that the hypervisor has stolen so far. */
  readonly steal: () => StealReading
  /** The code paths that are already warmed up. This run adds its own. */
  readonly warmPaths: Set<string>
  readonly print: (line: string) => void
}

export function formOf(
  workload: Workload,
  { isFull, rounds }: Pick<RunOptions, 'isFull' | 'rounds'>,
): Form {
  const form = isFull ? workload.full : (workload.quick ?? workload.full)
  if (rounds === undefined) return form
  return { ...form, rounds, otherRounds: Math.min(rounds, form.otherRounds) }
}

/** The seconds and bytes of warm-up that each peer gets before its first measured run. */
export const FULL_WARM_UP = { first: 60, later: 5, others: 3, bytes: 2e9 }
const QUICK_WARM_UP = { first: 3, later: 1.5, others: 1, bytes: 0 }

export async function runWorkload(
  workload: Workload,
  options: RunOptions,
): Promise<Partial<Record<PeerName, PeerRuns>>> {
  const form = formOf(workload, options)
  const peers = options.peers.filter((one) =>
    workload.peers.includes(one === 'samsa-before' ? 'samsa' : one),
  )
  const started: Started = { places: [], clusters: [] }
  const results: Partial<Record<PeerName, PeerRuns>> = {}
  const targets = new Map<PeerName, Target>()
  try {
    for (const peer of peers) {
      const rounds = roundsOf(peer, form)
      if (rounds === 0) continue
      results[peer] = { runs: [], discarded: [] }
      const warm = workload.isFresh === true ? undefined : await options.fleet.only(peer)
      const target = targetOf(peer, warm, started)
      targets.set(peer, target)
      await workload.prepare?.(target, form.size)
      if (workload.warmUp !== undefined) await warmUp(workload, target, form.size, options)
    }
    if (workload.path !== undefined) options.warmPaths.add(workload.path)
    await takeTurns(workload, targets, results, options)
    for (const [peer, target] of targets) {
      if (workload.isFresh !== true) await options.fleet.only(peer)
      await workload.finish?.(target, form.size)
      // These servers free their logs only when the process exits.
      if (peer === 'sink' || peer === 'mock' || peer === 'kfake') await options.fleet.end(peer)
    }
  } finally {
    for (const cluster of started.clusters) await cluster.stop()
    for (const place of started.places) place.remove()
  }
  return results
}

async function takeTurns(
  workload: Workload,
  targets: ReadonlyMap<PeerName, Target>,
  results: Partial<Record<PeerName, PeerRuns>>,
  options: RunOptions,
): Promise<void> {
  const form = formOf(workload, options)
  for (let round = 0; round < Math.max(form.rounds, form.otherRounds); round++) {
    const names = [...targets.keys()]
    for (const peer of round % 2 === 0 ? names : names.toReversed()) {
      if (round >= roundsOf(peer, form)) continue
      const target = targets.get(peer)!
      if (workload.isFresh === true) options.fleet.halt()
      else await options.fleet.only(peer)
      const { runs, discarded } = results[peer]!
      for (;;) {
        const before = options.steal()
        const measured = await workload.measure(target, form.size).catch((error: unknown) => {
          options.print(`    ${peer}: failed in round ${round + 1}`)
          throw error
        })
        const whole = stealShare(before, options.steal())
        const steal = Number.isNaN(measured.steal) ? whole : measured.steal
        // The quick run repeats nothing, because it compares CPU time and has to be short.
        if (options.isFull && steal > MAX_STEAL && discarded.length < form.rounds) {
          discarded.push(steal)
          options.print(`    ${peer}: repeated, the hypervisor took ${(steal * 100).toFixed(1)} %`)
          continue
        }
        runs.push({ ...measured, steal })
        break
      }
    }
  }
}

async function warmUp(
  workload: Workload,
  target: Target,
  size: Readonly<Record<string, number>>,
  options: RunOptions,
): Promise<void> {
  const isKnown = workload.path !== undefined && options.warmPaths.has(workload.path)
  const amount = options.isFull ? FULL_WARM_UP : QUICK_WARM_UP
  const isCompared = isCounted(target.peer)
  const seconds = isKnown ? amount.later : amount.first
  const bytes = isKnown || !isCompared ? 0 : amount.bytes
  let moved = await workload.warmUp!(target, size, isCompared ? seconds : amount.others)
  // Small requests never add up to gigabytes. A workload that is still far below the byte target
  // counts as warmed up by time alone.
  for (let more = 3; more > 0 && moved < bytes && moved > bytes / 4; more--) {
    moved += await workload.warmUp!(target, size, seconds / 4)
  }
}

function roundsOf(peer: PeerName, form: { rounds: number; otherRounds: number }): number {
  return isCounted(peer) ? form.rounds : form.otherRounds
}

function isCounted(peer: PeerName): boolean {
  return ['samsa', 'apache', 'samsa-portable', 'samsa-before'].includes(peer)
}

/**
 * The servers and directories that a workload created, which must be cleaned up even if it fails.
 */
interface Started {
  readonly places: Place[]
  readonly clusters: Cluster[]
}

let topics = 0

function targetOf(peer: PeerName, warm: Target['warm'] | undefined, started: Started): Target {
  return {
    peer,
    get warm() {
      if (warm === undefined) throw new Error('this workload starts its own')
      return warm
    },
    topic: () => `bench-${process.pid}-${topics++}`,
    async place(tls) {
      const place = await placeOf(peer, {}, tls)
      started.places.push(place)
      return {
        ...place,
        async start() {
          const cluster = await place.start()
          started.clusters.push(cluster)
          return cluster
        },
      }
    },
  }
}
