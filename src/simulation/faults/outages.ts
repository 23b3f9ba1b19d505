// Faults of a simulated cluster that lose nothing: processes that are killed, paused or stopped,
// and links that are late or cut. Each ends by itself after a while. The caller says when one
// begins, and with which random numbers.
import { below, type Random, randomOf } from '../../../base/random.ts'
import type { Cluster } from '../cluster.ts'

export interface OutagesOptions {
  readonly cluster: Cluster
  readonly nodes: readonly number[]
  readonly note: (line: string) => void
  readonly started?: (node: number) => void
}

export interface Fault {
  readonly isOver: () => boolean
  /** Does nothing the second time. */
  readonly end: () => void
}

export class Outages {
  /** Nodes with a fault of their own: killed, paused, or without a disk. */
  readonly hit = new Set<number>()
  readonly #options: OutagesOptions
  readonly #active = new Set<Fault>()
  readonly #usualDelay: (from: number, to: number) => number
  #calmSince = 0

  constructor(options: OutagesOptions) {
    this.#options = options
    this.#usualDelay = options.cluster.wires.delayMs
  }

  /** Since when no fault has been active; Infinity while one is. */
  get calmSince(): number {
    return this.#active.size === 0 ? this.#calmSince : Infinity
  }

  /** The calm counts from now. */
  disturb(): void {
    this.#calmSince = this.#options.cluster.clock.monotonic()
  }

  /** All faults end now. */
  heal(): void {
    for (const fault of this.#active) fault.end()
  }

  kill(node: number, random: Random): void {
    if (!this.hits(node)) return
    this.#options.cluster.killNow(node)
    this.bootAfter(`node ${node} is killed`, node, durationOf(random, 8000))
  }

  pause(node: number, random: Random): void {
    if (!this.hits(node)) return
    const { cluster } = this.#options
    cluster.pause(node)
    this.until(`node ${node} is paused`, durationOf(random, 12_000), () => {
      cluster.resume(node)
      this.hit.delete(node)
    })
  }

  stop(node: number, random: Random): void {
    const { cluster } = this.#options
    if (cluster.node(node)?.state !== 'running' || !this.hits(node)) return
    cluster.stopLater(node)
    this.bootAfter(`node ${node} is stopped`, node, 1000 + durationOf(random, 10_000))
  }

  /** In one direction or both, by chance. An end of a link may be a client. */
  cut(links: readonly (readonly [number, number])[], random: Random): void {
    const { wires } = this.#options.cluster
    const isOneWay = below(random, 2) === 0
    const ways = isOneWay ? links : links.flatMap(([a, b]) => [[a, b] as const, [b, a] as const])
    const isCut = ways.some(([from, to]) => wires.isCut(from, to))
    if (isCut) return
    for (const [from, to] of ways) wires.cut(from, to)
    const which = ways.map(([from, to]) => `${from}>${to}`).join(' ')
    this.until(`nothing passes ${which}`, durationOf(random, 12_000), () => {
      for (const [from, to] of ways) wires.mend(from, to)
    })
  }

  /** From the other nodes; clients still reach it. */
  isolate(node: number, random: Random): void {
    const others = this.#options.nodes.filter((id) => id !== node)
    const isIn = below(random, 2) === 0
    this.cut(
      others.map((id) => (isIn ? ([id, node] as const) : ([node, id] as const))),
      random,
    )
  }

  delay(node: number, random: Random): void {
    const { wires } = this.#options.cluster
    const mostMs = 10 + below(random, 400)
    const before = wires.delayMs
    const seed = random.uint32()
    // Each direction draws for itself: one more message is late alone.
    const links = new Map<string, Random>()
    const late = (from: number, to: number): number => {
      const link = `${from}>${to}`
      const ofLink = links.get(link) ?? randomOf(seed, link)
      links.set(link, ofLink)
      return below(ofLink, mostMs)
    }
    wires.delayMs = (from, to) => (from === node || to === node ? late(from, to) : before(from, to))
    this.until(`node ${node} is up to ${mostMs} ms away`, durationOf(random, 10_000), () => {
      wires.delayMs = this.#usualDelay
    })
  }

  /** Reserves a node for a fault; false when it has one already. `boot` releases it. */
  hits(node: number): boolean {
    if (this.hit.has(node) || this.#options.cluster.node(node) === undefined) return false
    this.hit.add(node)
    return true
  }

  bootAfter(what: string, node: number, ms: number): void {
    this.until(what, ms, () => this.boot(node))
  }

  /** Kills the process of the node first, if there is one. */
  boot(node: number): void {
    const { cluster } = this.#options
    if (cluster.node(node) !== undefined) cluster.killNow(node)
    this.hit.delete(node)
    this.start(node)
  }

  start(node: number): void {
    const { cluster, note, started } = this.#options
    note(`node ${node} starts`)
    cluster.boot(node)
    started?.(node)
  }

  /** A fault that has just begun: `end` is called after `ms`, or by `heal`. */
  until(what: string, ms: number, end: () => void): void {
    const { cluster, note } = this.#options
    note(`${what} for ${Math.round(ms)} ms`)
    const fault = this.begin(() => {
      note(`over: ${what}`)
      end()
    })
    cluster.clock.at(cluster.clock.monotonic() + ms, fault.end)
  }

  /** A fault that lasts until the caller ends it, or `heal` does. */
  begin(end: () => void): Fault {
    const fault: Fault = {
      isOver: () => !this.#active.has(fault),
      end: () => {
        if (!this.#active.delete(fault)) return
        this.disturb()
        end()
      },
    }
    this.#active.add(fault)
    return fault
  }
}

/** Many are short. */
export function durationOf(random: Random, mostMs: number): number {
  return below(random, 2) === 0 ? below(random, mostMs / 10) : below(random, mostMs)
}
