// The declared topics, which a reset restores: those of the `topics` option, and those declared
// later.
import { type MetadataImage, RESOURCE_TOPIC } from '../../broker/controller/image.ts'
import type { TopicLayout } from '../../broker/controller/restore.ts'
import { checkTopic } from '../arguments/arguments.ts'
import type { TopicDeclaration } from '../arguments/start-options.ts'

export type TopicDeclarations = Readonly<Record<string, TopicDeclaration>>

export class DeclaredTopics {
  readonly #declaredAtStart: TopicDeclarations
  #declaredLater: TopicDeclarations = {}
  /** The layout of each topic at the time that it first matched its declaration. */
  #layouts = new Map<string, TopicLayout>()

  constructor(atStart: TopicDeclarations) {
    this.#declaredAtStart = atStart
  }

  /** Returns all declarations. A later one overrides the one given at the start. */
  all(): TopicDeclarations {
    return { ...this.#declaredAtStart, ...this.#declaredLater }
  }

  /** A reset recreates the declared topics that have no layout. */
  get layouts(): ReadonlyMap<string, TopicLayout> {
    return this.#layouts
  }

  /** Replaces the declarations that were added after startup. */
  replace(topics: TopicDeclarations, image: MetadataImage): void {
    this.#declaredLater = topics
    this.updateLayouts(image)
  }

  /** Declares the topics that the broker has now, and keeps the declarations of missing ones. */
  addExisting(existing: TopicDeclarations, image: MetadataImage): void {
    this.replace({ ...this.#declaredLater, ...existing }, image)
  }

  updateLayouts(image: MetadataImage): void {
    const layouts = new Map<string, TopicLayout>()
    for (const [name, declaration] of Object.entries(this.all())) {
      const layout = [this.#layouts.get(name), layoutOf(image, name)].find(
        (candidate) => candidate !== undefined && matchesDeclaration(candidate, name, declaration),
      )
      if (layout !== undefined) layouts.set(name, layout)
    }
    this.#layouts = layouts
  }
}

export function matchesDeclaration(
  layout: TopicLayout,
  name: string,
  declaration: TopicDeclaration,
): boolean {
  const { partitions, config } = settingsOfTopic(name, declaration)
  const entries = Object.entries(config)
  return (
    layout.replicas.length === partitions &&
    layout.config.size === entries.length &&
    entries.every(([key, value]) => layout.config.get(key) === value)
  )
}

/** Returns the current layouts of those topics that exist. */
export function layoutsOf(
  image: MetadataImage,
  names: readonly string[],
): Map<string, TopicLayout> {
  const existing = names.filter((name) => image.topicsByName.has(name))
  return new Map(existing.map((name) => [name, layoutOf(image, name)!]))
}

function layoutOf(image: MetadataImage, name: string): TopicLayout | undefined {
  const replicas = image.topicsByName.get(name)?.partitions.map((one) => one.replicas)
  return replicas && { replicas, config: image.config(RESOURCE_TOPIC, name) }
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
