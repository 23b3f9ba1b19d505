// The topics that a reset restores: those of the `topics` option, and those declared later.
import { checkTopic } from '../setup/arguments.ts'
import type { TopicDeclaration } from '../kafka.ts'

export type TopicDeclarations = Readonly<Record<string, TopicDeclaration>>

export class DeclaredTopics {
  readonly #declaredAtStart: TopicDeclarations
  #declaredLater: TopicDeclarations = {}
  /** The existing topics whose partition count or configuration differs from their declaration. */
  readonly #outdatedTopics = new Set<string>()

  constructor(atStart: TopicDeclarations) {
    this.#declaredAtStart = atStart
  }

  /** Returns all declarations. A later one overrides the one given at the start. */
  all(): TopicDeclarations {
    return { ...this.#declaredAtStart, ...this.#declaredLater }
  }

  /**
   * Replaces the declarations that were added after startup. `existing` describes the topics that
   * the broker has now.
   */
  replace(topics: TopicDeclarations, existing: TopicDeclarations): void {
    this.#declaredLater = topics
    this.#outdatedTopics.clear()
    for (const [name, declared] of Object.entries(this.all())) {
      if (!Object.hasOwn(existing, name)) continue
      if (!isSame(name, declared, existing[name]!)) this.#outdatedTopics.add(name)
    }
  }

  /** Declares the topics that the broker has now, and keeps the declarations of missing ones. */
  addExisting(existing: TopicDeclarations): void {
    this.replace({ ...this.#declaredLater, ...existing }, existing)
  }

  /** Whether the topic differs from its declaration, so that a reset has to recreate it. */
  isOutdated(name: string): boolean {
    return this.#outdatedTopics.has(name)
  }

  /** Records that a reset has recreated the outdated topics. */
  markRestored(): void {
    this.#outdatedTopics.clear()
  }
}

/** Validates a declaration, and returns it in its long form with the defaults filled in. */
export function settingsOfTopic(
  name: string,
  declaration: TopicDeclaration,
): { readonly partitions: number; readonly config: Readonly<Record<string, string>> } {
  const topic = checkTopic(name, declaration)
  const { partitions = 1, config = {} } = typeof topic === 'number' ? { partitions: topic } : topic
  return { partitions, config }
}

function isSame(name: string, first: TopicDeclaration, second: TopicDeclaration): boolean {
  const [a, b] = [settingsOfTopic(name, first), settingsOfTopic(name, second)]
  const keys = Object.keys({ ...a.config, ...b.config })
  return a.partitions === b.partitions && keys.every((key) => a.config[key] === b.config[key])
}
