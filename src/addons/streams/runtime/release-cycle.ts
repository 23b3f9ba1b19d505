// Keeps steady traffic with older timestamps from delaying a group's queued records indefinitely.
//
// Under steady traffic, some records are always on their way through a repartition topic. A cycle
// therefore marks the queued records, and releases them when the upstream groups have delivered the
// input that existed at that time. Released records do not wait for later upstream results. Time is
// counted in rounds of the worker.
import type { ActiveTask } from './active-task.ts'

const NEVER = -1

export class ReleaseCycle {
  /** The group has delivered the results of all source records that were known in this round. */
  completeRound = NEVER
  #state: 'idle' | 'marked' | 'released' = 'idle'
  #markedRound = NEVER
  /** `#markedRound` of this cycle and of the one before, or NEVER if the brokers had a backlog. */
  #fetchedRound = NEVER
  #previousFetchedRound = NEVER

  get isReleased(): boolean {
    return this.#state === 'released'
  }

  /** Called after a round's output is delivered. `upstreamRound` is the lowest `completeRound`. */
  advance(tasks: readonly ActiveTask[], round: number, upstreamRound: number): void {
    if (this.isReleased && tasks.every((task) => task.isReleaseOver())) {
      // The upstream results that the previous cycle waited for were only marked in this one.
      this.completeRound = Math.max(this.completeRound, this.#previousFetchedRound)
      this.#state = 'idle'
    }
    if (this.#state === 'idle') {
      for (const task of tasks) task.markQueued()
      this.#markedRound = round
      this.#previousFetchedRound = this.#fetchedRound
      this.#fetchedRound = tasks.every((task) => task.isAtReadableEnd()) ? round : NEVER
      this.#state = 'marked'
    }
    if (this.#state === 'marked' && upstreamRound >= this.#markedRound) {
      for (const task of tasks) task.markWritten()
      this.#state = 'released'
    }
  }
}
