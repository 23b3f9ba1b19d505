// Keeps a task's records in order while asynchronous functions process some of them. Each processor
// has a depth, which is the number of asynchronous operators upstream of it. Between two depths is
// a queue in which records wait for earlier records. Each processor therefore sees its records in
// the same order as if all functions were synchronous. Tasks that share their queues also keep
// the order between each other.
import { maxOf } from '../../../base/arrays.ts'
import { StreamsError } from './errors.ts'
import type { SubTopology, Topology } from './topology.ts'

/** A queued item. */
interface QueuedItem {
  /** Runs `go` in the item's task, in the context of its input record or punctuation. */
  readonly resume: (go: () => void) => void
  readonly isCall: boolean
  /** Continues processing the item. Null until the asynchronous function has finished. */
  go: (() => void) | null
  /** Called after `go` has succeeded or its failure has been tolerated. */
  readonly passed?: () => void
}

interface Queue {
  readonly waiting: QueuedItem[]
  calls: number
  /** The `isFull` callback of the most recent call. */
  isFull: (calls: number) => boolean
}

/**
 * The task takes no more input while a queue has at least this many records, including records that
 * are only waiting for an earlier call.
 */
const MAX_WAITING_RECORDS = 10_000

export class SharedQueues {
  /** The queues, indexed by the depth that their records come from. */
  readonly queues: Queue[] = []
  wake: (() => void) | null = null
}

type Run<RecordContext> = (recordContext: RecordContext, go: () => void) => void

export class AsyncQueues<RecordContext> {
  readonly #shared: SharedQueues
  readonly #queues: Queue[]
  readonly #run: Run<RecordContext>
  /** The number of this task's items in each queue. */
  readonly #counts: number[] = []
  readonly #closed = new AbortController()

  /** `run` continues the processing of a record of this task. */
  constructor(run: Run<RecordContext>, shared = new SharedQueues()) {
    this.#run = run
    this.#shared = shared
    this.#queues = shared.queues
  }

  get closed(): AbortSignal {
    return this.#closed.signal
  }

  /** Returns true if records of this task are waiting, by default at any depth. */
  isWaiting(beforeDepth = Infinity): boolean {
    return this.#counts.some((count, depth) => depth < beforeDepth && count > 0)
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
        resume: this.#suspend(depth, recordContext),
        isCall: false,
        go: () => this.pass(depth + 1, to, recordContext, go),
      })
      return
    }
    go()
  }

  /**
   * Reserves a queue position for an asynchronous call. `response` never rejects, and resolves to
   * the function that continues processing the record. The returned promise resolves after that
   * function has run.
   */
  hold(
    depth: number,
    recordContext: RecordContext,
    response: Promise<() => void>,
    isFull: (calls: number) => boolean,
  ): Promise<void> {
    while (this.#queues.length <= depth) this.#queues.push({ waiting: [], calls: 0, isFull })
    const line = this.#queues[depth]!
    line.calls++
    line.isFull = isFull
    return new Promise((passed) => {
      const resume = this.#suspend(depth, recordContext)
      const held: QueuedItem = { resume, isCall: true, go: null, passed }
      line.waiting.push(held)
      void response.then((go) => {
        held.go = go
        if (line.waiting[0] === held) this.#shared.wake?.()
      })
    })
  }

  #suspend(depth: number, recordContext: RecordContext): QueuedItem['resume'] {
    this.#counts[depth] = (this.#counts[depth] ?? 0) + 1
    return (go) => {
      this.#counts[depth]!--
      this.#run(recordContext, go)
    }
  }

  /**
   * Waits until a record of any sharing task can continue, then runs every record that can. Rejects
   * if that throws, and after `close`. Calls must not overlap.
   */
  async release(): Promise<void> {
    const canGo = ({ waiting }: Queue) => (waiting[0]?.go ?? null) !== null
    if (!this.closed.aborted && this.isWaiting() && !this.#queues.some(canGo)) {
      await new Promise<void>((resolve) => (this.#shared.wake = resolve))
    }
    this.closed.throwIfAborted()
    for (const line of this.#queues) {
      while (canGo(line)) {
        const { resume, isCall, go, passed } = line.waiting.shift()!
        if (isCall) line.calls--
        resume(go!)
        passed?.()
      }
    }
  }

  /** While records are waiting, all tasks that share the queues must be closed together. */
  close(): void {
    this.#closed.abort(new StreamsError('CLOSED', 'the task was closed'))
    this.#shared.wake?.()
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
