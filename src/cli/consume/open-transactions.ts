// Reports that an open transaction keeps `samsa consume` from reading records that exist.
import { LAST_STABLE, LATEST, topicOffsets } from '../../client/index.ts'
import type { ConsumeRun, SelectedTopic } from './selection.ts'

/** Prints at most one line. Never rejects, because the read reports the same errors. */
export async function noteOpenTransactions(
  { context, client, signal }: ConsumeRun,
  selected: readonly SelectedTopic[],
): Promise<void> {
  try {
    const { topics } = await client.metadata(selected.map(({ topic }) => topic))
    // In this order, a record that arrives between the lookups cannot look held back.
    const ends = await topicOffsets(client, topics, LATEST)
    const stable = await topicOffsets(client, topics, LAST_STABLE)
    const held = selected.find(({ topic, partitions }) =>
      partitions.some(
        (at) => (stable.get(topic)?.get(at) ?? Infinity) < (ends.get(topic)?.get(at) ?? 0),
      ),
    )
    if (held === undefined || signal.aborted) return
    context.error(
      `An open transaction holds back records of ${held.topic}. To print them, pass ` +
        '--no-committed.\n',
    )
  } catch {
    // The note is optional.
  }
}
