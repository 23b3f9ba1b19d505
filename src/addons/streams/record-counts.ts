// Counts the records that enter and leave each step of a topology, over all tasks of an instance.
import type { Serde } from './serdes.ts'
import type { StateStore } from './state/state-store.ts'
import { describeInputs, type Topology, type TopologyNode } from './topology.ts'

/** The number of records that one step of a topology has received and passed on. */
export interface StepCounts {
  /** The step's name in `topology.describe()`. */
  readonly step: string
  /** The topics of a source or sink. */
  readonly topic?: string
  readonly in: number
  readonly out: number
  /** A key from each side of a join that has never matched. An empty side gives undefined. */
  readonly unmatched?: { readonly key: unknown; readonly otherKey: unknown }
}

/** Called with the result of each lookup in the other side of a join. */
export type CountLookup = (key: unknown, isMatch: boolean) => void

interface JoinSide {
  readonly join: object
  readonly otherStores: Set<StateStore>
  key?: unknown
  otherKey?: unknown
}

export class RecordCounts {
  /** The `in` of a source counts only the records that it has dropped. */
  readonly steps: ReadonlyMap<string, { node: TopologyNode; in: number; out: number }>
  readonly #sides = new Map<string, JoinSide>()
  readonly #matchedJoins = new Set<object>()

  constructor(topology: Topology) {
    const nodes = [...topology.globalTables.map(({ source }) => source), ...topology.whole().nodes]
    this.steps = new Map(nodes.map((node) => [node.name, { node, in: 0, out: 0 }]))
  }

  watchJoin(step: string, join: object, other: StateStore): CountLookup {
    const side: JoinSide = this.#sides.get(step) ?? { join, otherStores: new Set() }
    this.#sides.set(step, side)
    side.otherStores.add(other)
    let hasMatched = false
    return (key, isMatch) => {
      if (!isMatch) side.key ??= key
      else if (!hasMatched) this.#matchedJoins.add(join)
      hasMatched ||= isMatch
    }
  }

  /** Forgets the stores of a closed task, after reading any key that is still needed. */
  release(stores: ReadonlyMap<string, StateStore>): void {
    for (const [step, { otherStores }] of this.#sides) {
      this.unmatched(step)
      for (const store of stores.values()) otherStores.delete(store)
    }
  }

  unmatched(step: string): StepCounts['unmatched'] {
    const side = this.#sides.get(step)
    if (side?.key === undefined || this.#matchedJoins.has(side.join)) return undefined
    for (const store of side.otherStores) side.otherKey ??= firstKey(store)
    return { key: side.key, otherKey: side.otherKey }
  }

  list(): StepCounts[] {
    return Array.from(this.steps, ([step, { node, ...counts }]) => {
      const topic = topicOf(node)
      const unmatched = this.unmatched(step)
      if (node.kind === 'source') counts.in += counts.out
      return { step, ...(topic && { topic }), ...counts, ...(unmatched && { unmatched }) }
    })
  }
}

function topicOf(node: TopologyNode): string | undefined {
  if (node.kind === 'source') return describeInputs(node)
  return node.kind === 'sink' && typeof node.topic === 'string' ? node.topic : undefined
}

function firstKey(store: StateStore & { size?: number }): unknown {
  try {
    // After a scan, a store keeps its keys sorted, which slows down its writes.
    const [first] = store.size === 0 ? [] : (store.serialized?.() ?? [])
    return first && (store.serdes!.key as Serde<unknown>).deserialize(first.key!)
  } catch {
    return '(unreadable)'
  }
}
