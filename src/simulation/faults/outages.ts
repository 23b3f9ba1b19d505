// Faults that lose no data: killed, paused or stopped processes, and delayed or cut links. Each
// fault ends automatically after a while. The caller decides when a fault starts and provides the
// random number generator.
import { randomBelow, type Random, randomOf } from '../../../base/random.ts'
import type { Cluster } from '../cluster.ts'

export interface OutagesOptions {
  readonly cluster: Cluster
  readonly nodes: readonly number[]
  readonly note: (line: string) => void
  readonly started?: (node: number) => void
}

export interface Fault {
  readonly isOver: () => boolean
  /** Ends the fault. Further calls do nothing. */
  readonly end: () => void
}

export class Outages {
  /** Nodes that currently have a fault, such as being killed or paused or having a failing disk. */
  readonly hit = new Set<number>()
  readonly #options: OutagesOptions
  readonly #activeFaults = new Set<Fault>()
  readonly #usualDelay: (from: number, to: number) => number
  #calmSince = 0

  constructor(options: OutagesOptions) {
    this.#options = options
    this.#usualDelay = options.cluster.wires.delayMs
  }

  /** The time since which no fault has been active, or Infinity while one is active. */
  get calmSince(): number {
    return this.#activeFaults.size === 0 ? this.#calmSince : Infinity
  }

  /** Restarts the fault-free period from now. */
  disturb(): void {
    this.#calmSince = this.#options.cluster.clock.monotonic()
  }

  /** Ends all faults immediately. */
  heal(): void {
    for (const fault of this.#activeFaults) fault.end()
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

  /** Cuts the links, randomly in one direction or in both. Either end of a link may be a client. */
  cut(links: readonly (readonly [number, number])[], random: Random): void {
    const { wires } = this.#options.cluster
    const isOneWay = randomBelow(random, 2) === 0
    const ways = isOneWay ? links : links.flatMap(([a, b]) => [[a, b] as const, [b, a] as const])
    const isCut = ways.some(([from, to]) => wires.isCut(from, to))
    if (isCut) return
    for (const [from, to] of ways) wires.cut(from, to)
    const which = ways.map(([from, to]) => `${from}>${to}`).join(' ')
    this.until(`traffic is blocked on ${which}`, durationOf(random, 12_000), () => {
      for (const [from, to] of ways) wires.restore(from, to)
    })
  }

  /**
   * Cuts a node off from the other nodes, in one direction or in both. Clients can still reach it.
   */
  isolate(node: number, random: Random): void {
    const others = this.#options.nodes.filter((id) => id !== node)
    const isIn = randomBelow(random, 2) === 0
    this.cut(
      others.map((id) => (isIn ? ([id, node] as const) : ([node, id] as const))),
      random,
    )
  }

  delay(node: number, random: Random): void {
    const { wires } = this.#options.cluster
    const maxMs = 10 + randomBelow(random, 400)
    const before = wires.delayMs
    const seed = random.uint32()
    // Each direction has its own generator, so that an extra message does not change the delays on
    // other links.
    const links = new Map<string, Random>()
    const late = (from: number, to: number): number => {
      const link = `${from}>${to}`
      const ofLink = links.get(link) ?? randomOf(seed, link)
      links.set(link, ofLink)
      return randomBelow(ofLink, maxMs)
    }
    wires.delayMs = (from, to) => (from === node || to === node ? late(from, to) : before(from, to))
    this.until(
      `node ${node} has a latency of up to ${maxMs} ms`,
      durationOf(random, 10_000),
      () => {
        wires.delayMs = this.#usualDelay
      },
    )
  }

  /**
   * Reserves a node for a fault. Returns false if it is down or already has a fault. `boot`
   * releases the reservation.
   */
  hits(node: number): boolean {
    if (this.hit.has(node) || this.#options.cluster.node(node) === undefined) return false
    this.hit.add(node)
    return true
  }

  bootAfter(what: string, node: number, ms: number): void {
    this.until(what, ms, () => this.boot(node))
  }

  /** Restarts a node, killing its current process if it has one. */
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

  /** Registers a fault that has just started. `end` is called after `ms`, or earlier by `heal`. */
  until(what: string, ms: number, end: () => void): void {
    const { cluster, note } = this.#options
    note(`${what} for ${Math.round(ms)} ms`)
    const fault = this.begin(() => {
      note(`fault ended: ${what}`)
      end()
    })
    cluster.clock.at(cluster.clock.monotonic() + ms, fault.end)
  }

  /** Registers a fault that lasts until the caller or `heal` ends it. */
  begin(end: () => void): Fault {
    const fault: Fault = {
      isOver: () => !this.#activeFaults.has(fault),
      end: () => {
        if (!this.#activeFaults.delete(fault)) return
        this.disturb()
        end()
      },
    }
    this.#activeFaults.add(fault)
    return fault
  }
}

/** Returns a random duration below the maximum, biased towards short durations. */
export function durationOf(random: Random, maxMs: number): number {
  return randomBelow(random, 2) === 0 ? randomBelow(random, maxMs / 10) : randomBelow(random, maxMs)
}
