// Reports that an open transaction keeps a command from reading records that exist.
import { type Client, LAST_STABLE, LATEST, topicOffsets } from '../../client/index.ts'
import type { CommandContext } from './context.ts'

interface Reading {
  readonly context: CommandContext
  readonly client: Client
  readonly signal?: AbortSignal
}

/** Prints at most one line. Never rejects, because the read reports the same errors. */
export async function noteOpenTransactions(
  { context, client, signal }: Reading,
  selected: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
  advice: string,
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
    if (held === undefined || signal?.aborted) return
    context.error(`An open transaction holds back records of ${held.topic}. ${advice}\n`)
  } catch {
    // The note is optional.
  }
}
