// KStream.split(): each record goes to the first branch whose predicate returns true.
import { requireSynchronous } from '../arguments.ts'
import type { KStream } from './k-stream.ts'
import type { Stage } from './stage.ts'

interface Branch<K, V> {
  readonly child: string
  takes(key: K, value: V): boolean
}

/** Branches of a split stream. End with `defaultBranch` or `noDefaultBranch`. */
export class Branches<K, V, Names extends string = never> {
  readonly #stage: Stage<K, V>
  readonly #splitter: string
  readonly #branches: Branch<K, V>[] = []
  readonly #streams = new Map<string, KStream<K, V>>()

  /** Internal: use KStream.split(). */
  constructor(stage: Stage<K, V>) {
    const { graph } = stage
    this.#stage = stage
    this.#splitter = graph.newName('KSTREAM-BRANCH-')
    graph.process<K, V, K, V>(
      { name: this.#splitter, operator: 'stateless' },
      (context) => (record) => {
        const branch = this.#branches.find((each) => each.takes(record.key, record.value))
        if (branch !== undefined) context.forward(record, branch.child)
      },
      [stage.name],
    )
  }

  /** Adds a branch for the records for which `predicate` returns true. */
  branch<Name extends string>(
    predicate: (key: K, value: V) => boolean,
    name: Name,
  ): Branches<K, V, Names | Name> {
    this.#branches.push({ child: this.#add(name), takes: requireSynchronous('branch', predicate) })
    return this as unknown as Branches<K, V, Names | Name>
  }

  /** Adds a branch for the remaining records. Returns all branches by name. */
  defaultBranch<Name extends string>(name: Name): Record<Names | Name, KStream<K, V>> {
    this.#branches.push({ child: this.#add(name), takes: () => true })
    return Object.fromEntries(this.#streams) as Record<Names | Name, KStream<K, V>>
  }

  /** Drops the remaining records. Returns all branches by name. */
  noDefaultBranch(): Record<Names, KStream<K, V>> {
    return Object.fromEntries(this.#streams) as Record<Names, KStream<K, V>>
  }

  #add(name: string): string {
    const { graph } = this.#stage
    const child = `${this.#splitter}${name}`
    // Kafka Streams consumes a node number for each branch. Doing the same keeps the generated
    // names identical.
    graph.newName(child)
    graph.process<K, V, K, V>(
      { name: child, operator: 'stateless' },
      (context) => (record) => context.forward(record),
      [this.#splitter],
    )
    this.#streams.set(name, graph.factories.stream({ ...this.#stage, name: child }))
    return child
  }
}
