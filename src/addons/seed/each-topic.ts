// Runs a step of seeding for all topics, concurrently within each batch of topics.
import { pushAll } from '../../../base/arrays.ts'
import type { Logger } from '../../../base/logger.ts'
import { finishAll, topicBatches, type TopicSize } from '../../client/admin/topic-batches.ts'

/**
 * Returns the results, and logs the warnings, in the order of the topics. If a topic fails, the
 * others of its batch are completed, and no further batch starts.
 */
export async function forEachTopic<Topic, Result>(
  topics: readonly Topic[],
  { log, sizeOf }: { readonly log: Logger; readonly sizeOf: (topic: Topic) => TopicSize },
  step: (topic: Topic, log: Logger) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = []
  for (const batch of topicBatches(topics, sizeOf)) {
    const warnings = batch.map((): string[] => [])
    const jobs = batch.map((topic, index) => {
      const warn = (text: string): void => void warnings[index]!.push(text)
      return step(topic, batch.length === 1 ? log : { ...log, warn })
    })
    try {
      pushAll(results, await finishAll(jobs))
    } finally {
      for (const text of warnings.flat()) log.warn(text)
    }
  }
  return results
}
