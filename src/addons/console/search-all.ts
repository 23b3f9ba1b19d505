// Searches all topics except the internal ones, and keeps the newest matches among them.
import { logBounds } from '../../client/admin/lag.ts'
import type { Client } from '../../client/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { SearchAllLine, SearchAllRequest, TopicRow } from './contract.ts'
import { matcherFor } from './matcher.ts'
import { insertNewest, MAX_SEARCH_RESULTS } from './order.ts'
import { isInternalTopic } from './own-topics.ts'
import type { SearchJob } from './search.ts'
import { liveMetadata } from './leaders.ts'

/** Yields the progress. A topic that cannot be read is reported, and the search continues. */
export async function* searchAll(
  session: ClusterSession,
  request: SearchAllRequest,
  signal: AbortSignal,
): AsyncGenerator<SearchAllLine> {
  // Reject an invalid expression before starting any work.
  matcherFor(request)
  const { jobs, topics, failures } = await planSearch(await session.client(), request)
  const total = jobs
    .flatMap((job) => job.ranges)
    .reduce((sum, { start, end }) => sum + end - start, 0)
  yield { rows: [], found: 0, done: 0, total, topics, failures, isDone: jobs.length === 0 }
  if (jobs.length === 0) return
  const kept: TopicRow[] = []
  let finished = { jobs: 0, found: 0, done: 0 }
  for await (const line of session.options.startSearch({ jobs }, signal)) {
    const { topic } = jobs[finished.jobs]!
    const found = finished.found + line.found
    const done = finished.done + line.done
    if (line.isDone) finished = { jobs: finished.jobs + 1, found, done }
    const rows = line.rows.map((row) => ({ ...row, topic }))
    yield {
      rows: insertNewest(kept, rows, MAX_SEARCH_RESULTS),
      found,
      done,
      total,
      topics,
      failures: line.failure === undefined ? [] : [{ topic, reason: line.failure }],
      doubts: (line.isDone && line.doubts?.map((reason) => ({ topic, reason }))) || [],
      isDone: finished.jobs === jobs.length,
    }
  }
}

/** Creates a job for each topic that has records, with the offsets that it has now. */
async function planSearch(client: Client, { decoders, ...criteria }: SearchAllRequest) {
  const topics = (await liveMetadata(client, null)).topics.filter((one) => !isInternalTopic(one))
  const { starts, ends } = await logBounds(client, topics)
  const decodersOf = new Map(decoders)
  const jobs: SearchJob[] = []
  const failures: { topic: string; reason: string }[] = []
  for (const { name: topic, partitions } of topics) {
    if (topic === null) continue
    const ranges = partitions.flatMap(({ partitionIndex: partition }) => {
      const start = starts.get(topic)?.get(partition)
      const end = ends.get(topic)?.get(partition)
      return start === undefined || end === undefined ? [] : [{ partition, start, end }]
    })
    const missing = partitions.length - ranges.length
    if (missing > 0) {
      const reason = `No leader returned the offsets of ${missing} of its partitions.`
      failures.push({ topic, reason })
    }
    if (ranges.every(({ start, end }) => start >= end)) continue
    jobs.push({ ...criteria, topic, ranges, leaderless: [], decoders: decodersOf.get(topic) ?? {} })
  }
  return { jobs, topics: topics.length, failures }
}
