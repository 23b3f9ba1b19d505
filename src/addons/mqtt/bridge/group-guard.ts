// Stops a bridge with the default client ID if its consumer group belongs to another bridge. Each
// of the two would skip the records that the other one has published to its own MQTT broker.
import type { TopicPartitionOffset } from '../../../client/index.ts'
import { type BridgeRun, readCommit } from './commit-metadata.ts'

export interface GroupGuardOptions {
  readonly groupId: string
  readonly run: BridgeRun
  /** False if the user has chosen the ID, and so has said that the group is this bridge's. */
  readonly isDefaultId: boolean
  readonly failed: (message: string) => void
}

type Commit = Pick<TopicPartitionOffset, 'offset' | 'metadata'>

export const OWN_ID_ADVICE = "Give this bridge its own ID with 'samsa mqtt --client-id ID'"

/** A predecessor that is still stopping commits once more. */
const MAX_FOREIGN_COMMITS = 1
/** Two bridges at one MQTT broker, as in a rolling update, disconnect each other sooner. */
const UNDISTURBED_MS = 15_000

export class GroupGuard {
  hasFailed = false
  readonly #options: GroupGuardOptions
  #foreignCommits = 0

  constructor(options: GroupGuardOptions) {
    this.#options = options
  }

  /** Checks the offsets from which the bridge is about to start. */
  checkStart(commits: readonly Commit[]): void {
    const { groupId, run } = this.#options
    const other = commits.map((one) => readCommit(one)?.at).find((at) => at && at !== run.at)
    if (other === undefined) return
    this.#fail(
      `Consumer group ${groupId} belongs to a bridge to the MQTT broker at ${other}. ` +
        `${OWN_ID_ADVICE}. If ${run.at} is the new address of that broker, continue from its ` +
        `offsets with 'samsa mqtt --client-id ${groupId}'.`,
    )
  }

  /**
   * Checks offsets that this run has committed before. Two MQTT brokers can have one address, such
   * as localhost. The bridge that has started later gives way.
   */
  checkRunning(commits: readonly Commit[], connectedMs: number): void {
    if (connectedMs < UNDISTURBED_MS) return
    const { groupId, run } = this.#options
    const isOlder = (one: Commit): boolean =>
      (readCommit(one)?.startedAt ?? Infinity) < run.startedAt
    if (!commits.some(isOlder) || ++this.#foreignCommits <= MAX_FOREIGN_COMMITS) return
    this.#fail(`Another running bridge uses consumer group ${groupId}. ${OWN_ID_ADVICE}.`)
  }

  #fail(message: string): void {
    if (!this.#options.isDefaultId || this.hasFailed) return
    this.hasFailed = true
    this.#options.failed(message)
  }
}
