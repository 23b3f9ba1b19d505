// The facts about the cluster that are too expensive to collect in advance, such as the entries of
// a changelog. A check yields a question for each one that it needs, and so does no I/O itself.
// runtime/last-run.ts looks them up.

export interface Facts {
  partitionCount(topic: string): number
  /** Looks at all partitions by default. A partition that does not exist has no record. */
  hasRecord(topic: string, partition?: number): boolean
  /** The first committed record from these offsets on, which are by partition. */
  firstRecord(
    topic: string,
    from: Map<number, number>,
  ): { readonly partition: number; readonly timestamp: number } | undefined
  /** True if a changelog exists, and has a key whose last record is not a tombstone. */
  hasEntries(changelog: string): boolean
  /** The number of records after the application's offsets, without transaction markers. */
  unreadCount(topic: string): number
  logStartOffset(topic: string, partition: number): number
  endOffsets(topics: readonly string[]): ReadonlyMap<string, ReadonlyMap<number, number>>
  /** Describes a key before `ends` that is not in its murmur2 partition among `count`, if any. */
  movedKey(
    topic: string,
    ends: readonly (readonly [partition: number, offset: number])[],
    count: number,
  ): string | null
  /** The state of the application's group, or null if it does not exist. */
  groupState(): string | null
  /** True if an instance has committed the topic since the comparison's offsets were fetched. */
  hasNewCommit(topic: string): boolean
}

export interface Question<K extends keyof Facts = keyof Facts> {
  readonly fact: K
  readonly about: Parameters<Facts[K]>
}

/** A computation that yields questions, is resumed with their answers, and returns a T. */
export type Inquiry<T> = Generator<Question, T, unknown>

export function* ask<K extends keyof Facts>(
  fact: K,
  ...about: Parameters<Facts[K]>
): Inquiry<ReturnType<Facts[K]>> {
  return (yield { fact, about }) as ReturnType<Facts[K]>
}
