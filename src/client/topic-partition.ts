// The TopicPartition type, and helpers that group partitions by topic for requests.
export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}

/** Formats a partition in Kafka's notation, such as `orders-3`. */
export function formatTopicPartition({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`
}

/** Groups items by topic, preserving their order within each topic. */
export function byTopic<Item extends TopicPartition>(items: Iterable<Item>): Map<string, Item[]> {
  return Map.groupBy(items, (item) => item.topic)
}

/**
 * Groups consecutive items of the same topic. The overall order is preserved, so a topic may appear
 * more than once.
 */
export function runsByTopic<Item extends TopicPartition>(
  items: Iterable<Item>,
): [string, Item[]][] {
  const runs: [string, Item[]][] = []
  for (const item of items) {
    const last = runs.at(-1)
    if (last?.[0] === item.topic) last[1].push(item)
    else runs.push([item.topic, [item]])
  }
  return runs
}

/** Returns the partition numbers, grouped by topic. */
export function numbersByTopic(items: Iterable<TopicPartition>): Map<string, number[]> {
  return new Map(
    Array.from(byTopic(items), ([topic, group]) => [topic, group.map((one) => one.partition)]),
  )
}

/** Lists the partitions of these topics one by one. */
export function eachPartition(
  topics: Iterable<{ readonly topic: string; readonly partitions: Iterable<number> }>,
): TopicPartition[] {
  return [...topics].flatMap(({ topic, partitions }) =>
    Array.from(partitions, (partition) => ({ topic, partition })),
  )
}
