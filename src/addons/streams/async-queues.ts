// Keeps a task's records in order while asynchronous functions process some of them. Each processor
// has a depth, which is the number of asynchronous operators upstream of it. Between two depths is
// a queue in which records wait for earlier records. Each processor therefore sees its records in
// the same order as if all functions were synchronous.
import { maxOf } from '../../../base/arrays.ts'
import { StreamsError } from './errors.ts'
import type { SubTopology, Topology } from './topology.ts'

/** A queued item. `recordContext` identifies the input record or punctuation that it comes from. */
interface Waiting<RecordContext> {
  readonly recordContext: RecordContext
  readonly isCall: boolean
  /** Continues processing the item. Null until the asynchronous function has finished. */
  go: (() => void) | null
  /** Called after `go` has succeeded or its failure has been tolerated. */
  readonly passed?: () => void
}

interface Queue<RecordContext> {
  readonly waiting: Waiting<RecordContext>[]
  calls: number
  /** The `isFull` callback of the most recent call. */
  isFull: (calls: number) => boolean
}

/**
 * The task takes no more input while a queue has at least this many records, including records that
 * are only waiting for an earlier call.
 */
const MAX_WAITING_RECORDS = 10_000

export class AsyncQueues<RecordContext> {
  /** The queues, indexed by the depth that their records come from. */
  readonly #queues: Queue<RecordContext>[] = []
  readonly #closed = new AbortController()
  #wake: (() => void) | null = null

  get closed(): AbortSignal {
    return this.#closed.signal
  }

  /** Returns true if records are waiting, by default at any depth. */
  isWaiting(beforeDepth = Infinity): boolean {
    return this.#queues.some(({ waiting }, depth) => depth < beforeDepth && waiting.length > 0)
  }

  /** Returns true if the task should not take another record now. */
  isFull(): boolean {
    if (this.#queues.length === 0) return false
    return this.#queues.some(
      ({ waiting, calls, isFull }) =>
        (calls > 0 && isFull(calls)) || waiting.length >= MAX_WAITING_RECORDS,
    )
  }

  /** Runs `go` once no earlier record is waiting between the two depths. */
  pass(from: number, to: number, recordContext: RecordContext, go: () => void): void {
    for (let depth = from; depth < to; depth++) {
      const waiting = this.#queues[depth]?.waiting ?? []
      if (waiting.length === 0) continue
      waiting.push({
        recordContext,
        isCall: false,
        go: () => this.pass(depth + 1, to, recordContext, go),
      })
      return
    }
    go()
  }

  /**
   * Reserves a queue position for an asynchronous call. `answer` never rejects, and resolves to the
   * function that continues processing the record. The returned promise resolves after that
   * function has run.
   */
  hold(
    depth: number,
    recordContext: RecordContext,
    answer: Promise<() => void>,
    isFull: (calls: number) => boolean,
  ): Promise<void> {
    while (this.#queues.length <= depth) this.#queues.push({ waiting: [], calls: 0, isFull })
    const line = this.#queues[depth]!
    line.calls++
    line.isFull = isFull
    return new Promise((passed) => {
      const held: Waiting<RecordContext> = { recordContext, isCall: true, go: null, passed }
      line.waiting.push(held)
      void answer.then((go) => {
        held.go = go
        if (line.waiting[0] === held) this.#wake?.()
      })
    })
  }

  /**
   * Waits until a record can continue, then passes every record that can to `run`. Rejects if `run`
   * throws, and after `close`. Calls must not overlap.
   */
  async release(run: (recordContext: RecordContext, go: () => void) => void): Promise<void> {
    const canGo = ({ waiting }: Queue<RecordContext>) => (waiting[0]?.go ?? null) !== null
    if (!this.closed.aborted && this.isWaiting() && !this.#queues.some(canGo)) {
      await new Promise<void>((resolve) => (this.#wake = resolve))
    }
    this.closed.throwIfAborted()
    for (const line of this.#queues) {
      while (canGo(line)) {
        const { recordContext, isCall, go, passed } = line.waiting.shift()!
        if (isCall) line.calls--
        run(recordContext, go!)
        passed?.()
      }
    }
  }

  close(): void {
    this.#closed.abort(new StreamsError('CLOSED', 'the task was closed'))
    this.#wake?.()
  }
}

/**
 * Returns the depth of each node, by name. Processors that share a store get the same depth, unless
 * an asynchronous operator is between them. In that case the downstream processor sees what the
 * upstream one has written in the meantime.
 */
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
