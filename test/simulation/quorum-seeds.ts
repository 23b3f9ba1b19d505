// Runs two random schedules of the quorum's rules for each seed. The first has 3 or 5 fixed voters
// and sometimes an observer. The second has two to seven nodes, and adds and removes voters.
import { seededRandom } from '../../base/random.ts'
import { QuorumCluster } from '../broker/raft/quorum-cluster.ts'

/** Every tenth schedule is long, because some bugs need several elections in a particular order. */
const EVENTS = 300
const MANY_EVENTS = 2000

export interface Played {
  readonly failure: Error | undefined
  readonly timeline: readonly string[]
}

export function playQuorum(seed: number): Played {
  const fixed = play(seed, new QuorumCluster(seededRandom(seed), seed % 3 === 0 ? 5 : 3, seed % 2))
  return fixed.failure === undefined ? playChanges(seed) : fixed
}

/** Runs the schedule with changing voters. `changes` is the number of committed voter changes. */
export function playChanges(seed: number): Played & { readonly changes: number } {
  const cluster = new QuorumCluster(seededRandom(seed), 1 + (seed % 4), 1 + (seed % 3), true)
  return { ...play(seed, cluster, 2), changes: cluster.changesCommitted }
}

function play(seed: number, cluster: QuorumCluster, times = 1): Played {
  const { timeline } = cluster
  try {
    const events = times * (seed % 10 === 0 ? MANY_EVENTS : EVENTS)
    for (let event = 0; event < events; event++) cluster.step()
    cluster.heal()
    return { failure: undefined, timeline }
  } catch (error) {
    return { failure: error as Error, timeline }
  }
}
