// A partition of a topic as a value, and lists of them as requests want them.
export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}

/** As Kafka writes it: `orders-3`. */
export function nameOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`
}

/** Keeps the order within each topic. */
export function byTopic<Item extends TopicPartition>(items: Iterable<Item>): Map<string, Item[]> {
  const groups = new Map<string, Item[]>()
  for (const item of items) {
    const group = groups.get(item.topic)
    if (group === undefined) groups.set(item.topic, [item])
    else group.push(item)
  }
  return groups
}

/** Groups only neighbours, so the order of all items is kept and a topic may appear repeatedly. */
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

/** The numbers of the partitions, by topic. */
export function numbersByTopic(items: Iterable<TopicPartition>): Map<string, number[]> {
  return new Map(
    Array.from(byTopic(items), ([topic, group]) => [topic, group.map((one) => one.partition)]),
  )
}
