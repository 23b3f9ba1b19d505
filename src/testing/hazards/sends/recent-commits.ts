// Finds the input of an asynchronous send, which may reach the broker after that input's commit.
//
// Such a send counts if its timestamp is earlier than the commit, or if it arrives while the
// commit's response is being delayed.
import { type ClusterView, MAX_TRACKED } from '../behavior.ts'
import type { Commit } from '../commits.ts'
import type { HeldRange } from '../held-records.ts'

/** A consumer that waits for this response cannot start other work meanwhile. */
export const COMMIT_DELAY_MS = 100
/** Only a group's first commits on each topic are delayed, in the calm round too. */
const DELAYED_COMMITS_PER_TOPIC = 3
const MAX_RECENT_COMMITS = 100

export interface RecentCommit {
  readonly commit: Commit
  /** The records that the group held until this commit. */
  readonly ranges: readonly HeldRange[]
  /** The real time of the commit. */
  readonly time: number
  /** The broker's monotonic time at which the response is sent. */
  readonly respondsAt: number
}

export class RecentCommits {
  readonly #cluster: ClusterView
  readonly #commits: RecentCommit[] = []
  /** The number of delayed commits, by topic and group. */
  readonly #delayedCounts = new Map<string, number>()

  constructor(cluster: ClusterView) {
    this.#cluster = cluster
  }

  /** Records a commit, and returns whether to delay its response. */
  add(commit: Commit, held: readonly HeldRange[], mayDelay: boolean): boolean {
    const { group, topic, partition, offset } = commit
    const ranges = held
      .filter((one) => one.group === group && one.topic === topic && one.partition === partition)
      .filter((one) => one.offset < offset)
      .map((one) => ({ ...one, end: Math.min(one.end, offset) }))
    if (ranges.length === 0) return false
    const count = this.#delayedCounts.get(`${topic}:${group}`) ?? 0
    const isDelayed =
      mayDelay && count < DELAYED_COMMITS_PER_TOPIC && this.#delayedCounts.size < MAX_TRACKED
    if (isDelayed) this.#delayedCounts.set(`${topic}:${group}`, count + 1)
    const respondsAt = this.#cluster.now() + (isDelayed ? COMMIT_DELAY_MS : 0)
    this.#commits.push({ commit, ranges, time: this.#cluster.realTime(), respondsAt })
    if (this.#commits.length > MAX_RECENT_COMMITS) this.#commits.shift()
    return isDelayed
  }

  /** Returns the commits of the input that was held when a record got this timestamp. */
  heldAt(timestamp: number): RecentCommit[] {
    return this.#commits.filter(
      ({ ranges, time }) => ranges[0]!.time <= timestamp && timestamp < time,
    )
  }

  /** Returns the commits whose response is being delayed. */
  pending(): RecentCommit[] {
    const now = this.#cluster.now()
    return this.#commits.filter(({ respondsAt }) => now < respondsAt)
  }
}
