// Keeps a task's records in order while asynchronous functions work on some of them. Each processor
// has a depth: the number of such functions before it. Between two depths is a line, in which
// records wait for those before them. So each processor gets its records in the order that it
// would see if all functions were synchronous.
import { maxOf } from '../../../base/arrays.ts'
import { StreamsError } from './errors.ts'
import type { SubTopology, Topology } from './topology.ts'

/** `Turn` says which record of a topic, or which punctuator, something comes from. */
interface Waiting<Turn> {
  readonly turn: Turn
  readonly isCall: boolean
  /** Null until the function has answered. */
  go: (() => void) | null
  /** Called when `go` is done, and a failure of it was accepted. */
  readonly passed?: () => void
}

interface Line<Turn> {
  readonly waiting: Waiting<Turn>[]
  calls: number
  /** Of the latest call. */
  isFull: (calls: number) => boolean
}

/** Of one line, with the records that only wait behind a call. */
const MOST_WAITING = 10_000

export class WaitingLines<Turn> {
  /** By the depth that they lead away from. */
  readonly #lines: Line<Turn>[] = []
  readonly #closed = new AbortController()
  #wake: (() => void) | null = null

  get closed(): AbortSignal {
    return this.#closed.signal
  }

  isWaiting(): boolean {
    return this.#lines.some(({ waiting }) => waiting.length > 0)
  }

  /** The task should take no further record now. */
  isFull(): boolean {
    return this.#lines.some(
      ({ waiting, calls, isFull }) =>
        (calls > 0 && isFull(calls)) || waiting.length >= MOST_WAITING,
    )
  }

  /** Runs `go` when nothing before it waits between the two depths. */
  pass(from: number, to: number, turn: Turn, go: () => void): void {
    for (let depth = from; depth < to; depth++) {
      const waiting = this.#lines[depth]?.waiting ?? []
      if (waiting.length === 0) continue
      waiting.push({ turn, isCall: false, go: () => this.pass(depth + 1, to, turn, go) })
      return
    }
    go()
  }

  /** Keeps a place for a call. `answer` never rejects, and says how the record goes on. Resolves
   * when it has gone on. */
  hold(
    depth: number,
    turn: Turn,
    answer: Promise<() => void>,
    isFull: (calls: number) => boolean,
  ): Promise<void> {
    while (this.#lines.length <= depth) this.#lines.push({ waiting: [], calls: 0, isFull })
    const line = this.#lines[depth]!
    line.calls++
    line.isFull = isFull
    return new Promise((passed) => {
      const held: Waiting<Turn> = { turn, isCall: true, go: null, passed }
      line.waiting.push(held)
      void answer.then((go) => {
        held.go = go
        if (line.waiting[0] === held) this.#wake?.()
      })
    })
  }

  /** Waits until a record can go on, and has `run` take on all that can. Rejects with what `run`
   * throws, and after `close`. One caller at a time. */
  async release(run: (turn: Turn, go: () => void) => void): Promise<void> {
    const canGo = ({ waiting }: Line<Turn>) => (waiting[0]?.go ?? null) !== null
    if (!this.closed.aborted && this.isWaiting() && !this.#lines.some(canGo)) {
      await new Promise<void>((resolve) => (this.#wake = resolve))
    }
    this.closed.throwIfAborted()
    for (const line of this.#lines) {
      while (canGo(line)) {
        const { turn, isCall, go, passed } = line.waiting.shift()!
        if (isCall) line.calls--
        run(turn, go!)
        passed?.()
      }
    }
  }

  close(): void {
    this.#closed.abort(new StreamsError('CLOSED', 'the task was closed'))
    this.#wake?.()
  }
}

/** By the names of the nodes. Processors that share a store have one depth, unless an asynchronous
 * function lies between them: then the later one sees what the earlier one has written since. */
export function depthsOf(topology: Topology, part: SubTopology): Map<string, number> {
  const waits = part.nodes.filter((node) => node.kind === 'processor' && node.waits === true)
  const sharing = part.stores.map(({ name }) =>
    part.nodes.filter((node) => topology.mayUse(node.name, name)).map((node) => node.name),
  )
  const attempt = (groups: readonly (readonly string[])[]): Map<string, number> | null => {
    const depths = new Map(part.nodes.map(({ name }) => [name, 0]))
    for (let isChanged = true; isChanged;) {
      isChanged = false
      const raise = (names: readonly string[], depth: number) => {
        for (const name of names.filter((each) => depths.get(each)! < depth)) {
          depths.set(name, depth)
          isChanged = true
        }
      }
      for (const node of part.nodes) {
        raise(topology.childrenOf(node.name), depths.get(node.name)! + Number(waits.includes(node)))
      }
      for (const group of groups) raise(group, maxOf(group.map((name) => depths.get(name)!)))
      if (maxOf(depths.values()) > waits.length) return null
    }
    return depths
  }
  const kept: string[][] = []
  for (const group of sharing) if (attempt([...kept, group]) !== null) kept.push(group)
  return attempt(kept)!
}
