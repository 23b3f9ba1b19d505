// Judges the partitions of an input that have no committed offset, from what the commits record.
import { checksumOf, parseMetadata } from '../../runtime/commit-metadata.ts'
import type { Comparison } from './comparison.ts'

type Commits = Pick<Comparison, 'committed' | 'layouts'>

/** Returns true if another commit says that a partition without an offset has had one. */
export function hadOffset({ committed }: Commits, topic: string, partition: number): boolean {
  const siblings = [...(committed.get(topic)?.values() ?? [])]
  if (siblings.some(({ metadata }) => partition < (parseMetadata(metadata).partitions ?? 0)))
    return true
  return [...committed.values()].some((offsets) =>
    parseMetadata(offsets.get(partition)?.metadata).started?.includes(checksumOf(topic)),
  )
}

/** Returns the stores in which each partition's state can only have come from that of the topic. */
export function storesOnlyOf({ layouts }: Commits, topic: string): string[] {
  const others = [...layouts].flatMap(([input, { stores }]) => (input === topic ? [] : stores))
  return layouts
    .get(topic)!
    .stores.filter(({ name, isDirect }) => isDirect && !others.some((one) => one.name === name))
    .map(({ name }) => name)
}

/**
 * Returns the stores whose state shows that an empty topic without offsets was recreated, rather
 * than emptied by retention. `used` has the inputs without offsets whose end offset is above 0.
 */
export function storesOfRecreated(
  { layouts }: Commits,
  stores: readonly string[],
  used: readonly string[],
): string[] {
  const explained = used.flatMap((input) => layouts.get(input)!.stores.map(({ name }) => name))
  return stores.filter((store) => !explained.includes(store))
}
