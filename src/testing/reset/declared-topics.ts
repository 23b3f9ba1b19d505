// The declared topics, which a reset restores. In increasing precedence, they are those of the
// project, those of the `topics` option, and those declared later. A seed restores its own topics.
import { isDeepStrictEqual } from 'node:util'
import { ownValue } from '../../../base/own-value.ts'
import { type MetadataImage, RESOURCE_TOPIC } from '../../broker/controller/image.ts'
import type { TopicLayout } from '../../broker/controller/restore.ts'
import { checkTopic } from '../arguments/arguments.ts'
import type { StartedCluster } from '../brokers/started.ts'
import type { TopicDeclaration } from '../arguments/start-options.ts'

export type TopicDeclarations = Readonly<Record<string, TopicDeclaration>>

export interface TopicSettings {
  readonly partitions: number
  readonly config: Readonly<Record<string, string>>
}

export class DeclaredTopics {
  readonly #declaredAtStart: TopicDeclarations
  #declaredLater: TopicDeclarations = {}
  #ofProject: Readonly<Record<string, TopicSettings>> = {}
  /** The topics as `addExisting` found them. The project's layouts add nothing to these. */
  #found: TopicDeclarations = {}
  #seeded: ReadonlySet<string> = new Set()
  /** The layout of each topic at the time that it first matched its declaration. */
  #layouts = new Map<string, TopicLayout>()

  constructor(atStart: TopicDeclarations) {
    this.#declaredAtStart = atStart
  }

  /** Takes the project's topics and the seed's from the brokers that have just started. */
  attach({ projectTopics = [], seed }: Pick<StartedCluster, 'projectTopics' | 'seed'>): void {
    this.#ofProject = Object.fromEntries(
      projectTopics.map(({ name, partitions, config }) => [
        name,
        { partitions, config: Object.fromEntries(config) },
      ]),
    )
    this.#seeded = new Set(seed?.topics)
  }

  /** Returns the declarations in their long form, except those of the seed's topics. */
  all(): TopicDeclarations {
    const all = { ...this.#ofProject, ...this.#declaredAtStart, ...this.#declaredLater }
    const unseeded = Object.entries(all).filter(([name]) => !this.#seeded.has(name))
    return Object.fromEntries(unseeded.map(([name, topic]) => [name, this.completed(name, topic)]))
  }

  /** Whether the test itself has declared the topic. */
  isOwn(name: string): boolean {
    return Object.hasOwn(this.#declaredAtStart, name) || Object.hasOwn(this.#declaredLater, name)
  }

  isOfProject(name: string): boolean {
    return Object.hasOwn(this.#ofProject, name)
  }

  /** Fills in what a declaration leaves out, from the project's layout of the topic. */
  completed(name: string, declaration: TopicDeclaration): TopicSettings {
    const isComplete = isDeepStrictEqual(ownValue(this.#found, name), declaration)
    return settingsOfTopic(
      name,
      declaration,
      isComplete ? undefined : ownValue(this.#ofProject, name),
    )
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
    this.#found = existing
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

export function layoutOf(image: MetadataImage, name: string): TopicLayout | undefined {
  const replicas = image.topicsByName.get(name)?.partitions.map((one) => one.replicas)
  return replicas && { replicas, config: image.config(RESOURCE_TOPIC, name) }
}

/** Validates a declaration, and returns it in its long form with the defaults filled in. */
export function settingsOfTopic(
  name: string,
  declaration: TopicDeclaration,
  defaults: TopicSettings = { partitions: 1, config: {} },
): TopicSettings {
  const topic = checkTopic(name, declaration)
  const { partitions, config } = typeof topic === 'number' ? { partitions: topic } : topic
  return {
    partitions: partitions ?? defaults.partitions,
    config: { ...defaults.config, ...config },
  }
}
