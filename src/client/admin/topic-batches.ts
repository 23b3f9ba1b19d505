// Divides work on many topics into batches, whose topics are processed concurrently and share their
// requests.
import { pushAll } from '../../../base/arrays.ts'
import { getOrCreate } from '../../../base/maps.ts'
import type { Client } from '../client.ts'

const MAX_BATCH_TOPICS = 250
/** A connection allows 1,000 requests in flight, and each partition may need its own retry. */
const MAX_BATCH_PARTITIONS = 500
const MAX_BATCH_BYTES = 8 * 1024 * 1024

export interface TopicSize {
  readonly name: string
  readonly partitions: number
  /** The size of the records that the work holds in memory. Default: 0. */
  readonly bytes?: number
}

/** Splits `topics` into consecutive batches. A topic that exceeds a limit gets its own batch. */
export function* topicBatches<Topic>(
  topics: readonly Topic[],
  sizeOf: (topic: Topic) => TopicSize,
): Generator<Topic[], void> {
  let batch: Topic[] = []
  let used = { names: new Set<string>(), partitions: 0, bytes: 0 }
  for (const topic of topics) {
    const { name, partitions, bytes = 0 } = sizeOf(topic)
    // A controller detects names that differ only in '.' and '_' only across requests.
    const key = name.replaceAll('.', '_')
    const fits =
      batch.length < MAX_BATCH_TOPICS &&
      used.partitions + partitions <= MAX_BATCH_PARTITIONS &&
      used.bytes + bytes <= MAX_BATCH_BYTES &&
      !used.names.has(key)
    if (!fits && batch.length > 0) {
      yield batch
      batch = []
      used = { names: new Set(), partitions: 0, bytes: 0 }
    }
    batch.push(topic)
    used.names.add(key)
    used.partitions += partitions
    used.bytes += bytes
  }
  if (batch.length > 0) yield batch
}

/**
 * Runs a job that sends a few requests at a time for each topic, and returns the results in the
 * order of the topics. After a failure, no further batch starts.
 */
export async function mapInBatches<Topic, Result>(
  topics: readonly Topic[],
  nameOf: (topic: Topic) => string,
  job: (topic: Topic) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = []
  for (const batch of topicBatches(topics, (topic) => ({ name: nameOf(topic), partitions: 1 })))
    pushAll(results, await finishAll(batch.map((topic) => job(topic))))
  return results
}

/** Waits for all jobs, even if one fails. Then rejects with the first failure in their order. */
export async function finishAll<Result>(jobs: readonly Promise<Result>[]): Promise<Result[]> {
  return (await Promise.allSettled(jobs)).map((outcome) => {
    if (outcome.status === 'rejected') throw outcome.reason
    return outcome.value
  })
}

/**
 * Returns a function that collects the items of one tick, and then calls `send` once for each key.
 * `send` returns the results in the order of the items. A result can be a promise, with which one
 * item can fail alone.
 */
export function merging<Item, Result>(
  client: Client,
  send: (items: readonly Item[]) => Promise<readonly (Result | Promise<Result>)[]>,
): (item: Item, key?: string | number) => Promise<Result> {
  const open = new Map<string | number, { items: Item[]; results: ReturnType<typeof send> }>()
  return (item, key = '') => {
    const { items, results } = getOrCreate(open, key, () => {
      const collected: Item[] = []
      const sent = client.yieldToEventLoop().then(() => {
        open.delete(key)
        return send(collected)
      })
      return { items: collected, results: sent }
    })
    const index = items.push(item) - 1
    return results.then((all) => all[index]!)
  }
}
