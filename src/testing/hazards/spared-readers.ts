// Recognizes the consumers that the user has named as the tests' own.
import { Selection } from '../../addons/mirror/selection.ts'
import type { HazardOptions } from './hazard.ts'

export type ReaderExemptions = Pick<HazardOptions, 'spareReaders' | 'spareGroups'>

/** Returns a test for the names that match a pattern. Without patterns, no name matches. */
export function matcher(patterns: readonly string[] = []): (name: string) => boolean {
  const others = new Selection([], patterns)
  return (name) => !others.has(name)
}

export class SparedReaders {
  /** Whether every consumer of the topic is spared, even one without a group. */
  readonly hasTopic: (topic: string) => boolean
  readonly #isNamed: (group: string) => boolean

  constructor({ spareReaders, spareGroups }: ReaderExemptions) {
    this.hasTopic = matcher(spareReaders)
    this.#isNamed = matcher(spareGroups)
  }

  /** `topics` are the subscriptions of the whole group, and not the assignment of one member. */
  hasGroup(group: string, topics: Iterable<string>): boolean {
    return this.#isNamed(group) || [...topics].some(this.hasTopic)
  }
}
