// A simulated admin client that moves replicas between the two log directories of their brokers and
// cancels such moves. At the end, all moves must be complete and the metadata must list each
// replica's actual directory.
import { randomBelow, randomOf } from '../../../base/random.ts'
import { AlterReplicaLogDirs } from '../../../protocol/api/34-alter-replica-log-dirs.ts'
import type { SimulatedClient } from './client.ts'
import type { Cluster } from '../cluster.ts'

/** The first directory holds the metadata log. Directory failures are injected into the second. */
export const LOG_DIRECTORIES = ['/data', '/second'] as const

const MAX_PAUSE_MS = 3000

export function directorySettings(seed: number): string[] {
  // The logs are small, so a low throttle is needed to make a move last long enough for a fault to
  // hit it.
  const limit = `replica.alter.log.dirs.io.max.bytes.per.second=${seed % 3 === 0 ? 1e9 : 5000}`
  return [`log.dirs=${LOG_DIRECTORIES.join(',')}`, limit]
}

export class DirectoryMover {
  readonly #client: SimulatedClient
  readonly #cluster: Cluster
  readonly #seed: number
  readonly #addToTimeline: (line: string) => void
  #count = 0
  #isFinished = false

  constructor(
    client: SimulatedClient,
    environment: {
      readonly cluster: Cluster
      readonly seed: number
      note(this: void, line: string): void
    },
  ) {
    this.#client = client
    this.#cluster = environment.cluster
    this.#seed = environment.seed
    this.#addToTimeline = environment.note
    this.#scheduleNext()
  }

  finish(): void {
    this.#isFinished = true
  }

  get unsettled(): string | undefined {
    return unsettledReplica(this.#cluster)
  }

  #scheduleNext(): void {
    const random = randomOf(this.#seed, `move between directories ${++this.#count}`)
    this.#client.later(
      () => {
        if (this.#isFinished) return
        this.#scheduleNext()
        const all = [...(this.#cluster.metadata?.topicsById.values() ?? [])]
        const topic = all[randomBelow(random, all.length)]
        const partition = topic?.partitions[randomBelow(random, topic.partitions.length)]
        if (topic === undefined || partition === undefined) return
        const { index, replicas } = partition
        const node = replicas[randomBelow(random, replicas.length)]!
        const path = LOG_DIRECTORIES[randomBelow(random, LOG_DIRECTORIES.length)]!
        this.#addToTimeline(
          `a move of ${topic.name}-${index} to ${path} on node ${node} is requested`,
        )
        const draft = () => ({
          dirs: [{ path, topics: [{ name: topic.name, partitions: [index] }] }],
        })
        this.#client.call(node, { api: AlterReplicaLogDirs, draft }, () => undefined)
      },
      randomBelow(random, MAX_PAUSE_MS),
    )
  }
}

/**
 * Describes a replica that is still moving or is not in the directory listed in the metadata.
 * Returns undefined if there is none.
 */
export function unsettledReplica(cluster: Cluster): string | undefined {
  for (const { name, partitions } of cluster.metadata?.topicsById.values() ?? []) {
    for (const { index, replicas, directories } of partitions) {
      const id = replicas.find((node, place) => {
        const own = cluster.node(node)?.parts?.partitions
        const held = own?.localReplica(name, index)
        if (own === undefined || held === undefined) return true
        return (
          own.futureOf(held) !== undefined || own.directories.of(held)?.id !== directories[place]
        )
      })
      if (id !== undefined)
        return (
          `${name}-${index} on node ${id} is still moving or is not in the directory listed in ` +
          'the metadata'
        )
    }
  }
  return undefined
}
