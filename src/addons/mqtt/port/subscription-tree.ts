// Stores subscriptions in a tree of topic levels. The cost of finding a topic's subscribers depends
// on the topic's depth, not on the total number of subscriptions.
import type { Qos } from '../protocol/publish.ts'

interface Node<Subscriber> {
  readonly children: Map<string, Node<Subscriber>>
  /** The subscribers whose filter ends at this node, with the QoS of each subscription. */
  readonly subscribers: Map<Subscriber, Qos>
}

export class SubscriptionTree<Subscriber> {
  readonly #root: Node<Subscriber> = emptyNode()
  /** The number of subscribers of each filter. */
  readonly #filters = new Map<string, number>()

  filters(): IterableIterator<string> {
    return this.#filters.keys()
  }

  isEmpty(): boolean {
    return this.#filters.size === 0
  }

  add(filter: string, subscriber: Subscriber, qos: Qos): void {
    let node = this.#root
    for (const level of filter.split('/')) {
      let next = node.children.get(level)
      if (next === undefined) node.children.set(level, (next = emptyNode()))
      node = next
    }
    if (!node.subscribers.has(subscriber)) {
      this.#filters.set(filter, (this.#filters.get(filter) ?? 0) + 1)
    }
    node.subscribers.set(subscriber, qos)
  }

  remove(filter: string, subscriber: Subscriber): void {
    const path = [this.#root]
    const levels = filter.split('/')
    for (const level of levels) {
      const next = path.at(-1)!.children.get(level)
      if (next === undefined) return
      path.push(next)
    }
    if (!path.at(-1)!.subscribers.delete(subscriber)) return
    const left = this.#filters.get(filter)! - 1
    if (left === 0) this.#filters.delete(filter)
    else this.#filters.set(filter, left)
    for (let depth = levels.length; depth > 0; depth--) {
      const { children, subscribers } = path[depth]!
      if (children.size > 0 || subscribers.size > 0) break
      path[depth - 1]!.children.delete(levels[depth - 1]!)
    }
  }

  /**
   * Returns each subscriber of a topic once, with the highest QoS of its matching subscriptions.
   */
  match(topic: string): Map<Subscriber, Qos> {
    const found = new Map<Subscriber, Qos>()
    const levels = topic.split('/')
    const take = ({ subscribers }: Node<Subscriber>): void => {
      for (const [subscriber, qos] of subscribers) {
        if (qos > (found.get(subscriber) ?? -1)) found.set(subscriber, qos)
      }
    }
    const walk = (node: Node<Subscriber>, depth: number): void => {
      // A filter that starts with a wildcard does not match topics that start with '$'
      // [MQTT-4.7.2-1].
      const isPlain = depth > 0 || !levels[0]!.startsWith('$')
      const rest = isPlain ? node.children.get('#') : undefined
      if (rest !== undefined) take(rest)
      if (depth === levels.length) {
        take(node)
        return
      }
      const exact = node.children.get(levels[depth]!)
      if (exact !== undefined) walk(exact, depth + 1)
      const any = isPlain ? node.children.get('+') : undefined
      if (any !== undefined) walk(any, depth + 1)
    }
    walk(this.#root, 0)
    return found
  }
}

function emptyNode<Subscriber>(): Node<Subscriber> {
  return { children: new Map(), subscribers: new Map() }
}
