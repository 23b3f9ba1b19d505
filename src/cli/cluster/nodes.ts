// Starts, stops, kills and pauses the processes of a cluster's nodes, and tracks their state. The
// caller supplies the function that spawns a process.
import type { Alarm, Clock } from '../../../base/clock.ts'
import type { Query } from '../../telemetry/report.ts'
import type { Report } from '../process/ipc-queries.ts'
import type { NodeSignal } from '../../platform/signals.ts'
import { withKind } from '../../../base/failure-kind.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { Warning } from '../../telemetry/finding.ts'

type NodeState = 'starting' | 'running' | 'paused' | 'stopping' | 'killed' | 'ended'

export interface NodeProcess {
  readonly pid: number
  signal(name: NodeSignal): void
  /** Queries the node over IPC. Resolves with undefined if it does not respond. */
  query(query: Query): Promise<unknown>
  /**
   * Stops the node as part of stopping the whole cluster. A Samsa node skips moving its leaderships
   * to other nodes. An Apache Kafka node gets SIGTERM.
   */
  end(): void
  /** Set only if Apache Kafka runs the node. */
  readonly apache?: ApacheProcess
}

export interface ApacheProcess {
  /**
   * The process was started manually with the properties file of the Samsa node. The launcher never
   * stops it on its own initiative.
   */
  readonly isByHand: boolean
  /** The process was suspended when it was found. */
  readonly wasPaused: boolean
  /** Stops watching the process and leaves it running. */
  release(): void
}

export interface ProcessEvents {
  /** Called when the node accepts client connections. */
  ready(): void
  warned?(warning: Warning): void
  changed?(text: string): void
  /**
   * Called when the process exits or cannot be started. `how` is a short label, usually the exit
   * code or signal, and `why` is the reason that the node has given.
   */
  ended(how: string, why: string): void
}

export interface NodeStatus {
  readonly id: number
  readonly state: NodeState
  /** The process ID, or undefined if the node has no process. */
  readonly pid: number | undefined
  /** Apache Kafka was started manually for this node, not by a hand-over. */
  readonly isByHand?: true
}

interface Node {
  readonly id: number
  state: NodeState
  process: NodeProcess | undefined
  /** Called when the process is ready, has been resumed or has ended. */
  waiting: (() => void)[]
  why: string
}

export interface ClusterNodesOptions {
  readonly clock: Clock
  start(id: number, events: ProcessEvents): NodeProcess
  /** Finds an Apache Kafka process that uses the node's directory and is not being watched yet. */
  find?(id: number, events: Pick<ProcessEvents, 'ended'>): NodeProcess | undefined
  /** Called for the cluster's first warning of each kind about a lenient default. */
  warned?(id: number, warning: Warning): void
  /** Called when a node exits unexpectedly. */
  lost(id: number, how: string, why: string): void
  /** Called with the text of a node's event, unless the cluster is stopping. */
  changed?(id: number, text: string): void
}

/**
 * How long a node gets to exit before it is killed. It is below 5 s, so that stopping finishes
 * within that limit. A killed node recovers its logs at the next start.
 */
const STOP_MS = 4000
/**
 * The timeout for a controlled shutdown, which moves leaderships first, and for stopping a single
 * Apache Kafka node.
 */
const ORDERLY_STOP_MS = 120_000
/**
 * The timeout for Apache Kafka when the whole cluster stops. It waits for a controller before it
 * exits, and none may be left.
 */
const APACHE_END_MS = 20_000

const STOPPING = 'The cluster is stopping.'

export class ClusterNodes {
  readonly #warnedKinds = new Set<string>()
  readonly #options: ClusterNodesOptions
  readonly #nodes = new Map<number, Node>()
  #isStopping = false

  constructor(options: ClusterNodesOptions) {
    this.#options = options
  }

  list(): NodeStatus[] {
    return [...this.#nodes.values()].map(({ id, state, process }) => ({
      id,
      state,
      pid: process?.pid,
      ...(process?.apache?.isByHand === true && { isByHand: true }),
    }))
  }

  /**
   * Returns whether the node has a process, adopting an Apache Kafka process that this launcher did
   * not start. Running two programs on one directory would corrupt it.
   */
  adopt(id: number): boolean {
    const node: Node = this.#nodes.get(id) ?? {
      id,
      state: 'ended',
      process: undefined,
      waiting: [],
      why: '',
    }
    this.#nodes.set(id, node)
    if (node.process !== undefined || this.#isStopping) return node.process !== undefined
    const process = this.#options.find?.(id, {
      ended: (how, why) => {
        if (node.process === process) this.#onExit(node, how, why)
      },
    })
    if (process === undefined) return false
    node.process = process
    node.state = process.apache?.wasPaused === true ? 'paused' : 'running'
    return true
  }

  /**
   * Starts the node and resolves when clients can connect. Rejects with StartFailure if the process
   * exits first.
   */
  async start(id: number): Promise<void> {
    if (this.#isStopping) throw new StartFailure(STOPPING)
    if (!this.adopt(id)) this.#spawn(this.#requireNode(id))
    const node = this.#requireNode(id)
    while (node.state === 'starting') await changed(node)
    if (node.state === 'running' || node.state === 'paused') return
    if (this.#isStopping) throw new StartFailure(STOPPING)
    const wasKilled = node.state === 'killed'
    const what = wasKilled ? 'was killed during startup.' : `did not start: ${node.why}`
    const why = wasKilled ? `it ${what}` : node.why
    throw withKind({ name: 'node-not-started', why }, new StartFailure(`Node ${id} ${what}`))
  }

  #spawn(node: Node): void {
    const process = this.#options.start(node.id, {
      ready: () => {
        if (node.process !== process || node.state !== 'starting') return
        node.state = 'running'
        wake(node)
      },
      changed: (text) => {
        if (!this.#isStopping) this.#options.changed?.(node.id, text)
      },
      warned: (warning) => {
        if (!this.#warnedKinds.has(warning.kind)) this.#options.warned?.(node.id, warning)
        this.#warnedKinds.add(warning.kind)
      },
      ended: (how, why) => {
        if (node.process === process) this.#onExit(node, how, why)
      },
    })
    node.process = process
    node.state = 'starting'
  }

  /** Queries all running nodes and returns the responses. */
  async query(query: Query): Promise<Report[]> {
    const running = [...this.#nodes.values()].filter(({ state }) => state === 'running')
    const responses = await Promise.all(running.map(({ process }) => process!.query(query)))
    return responses.filter((response): response is Report => response !== undefined)
  }

  /** Kills the node with SIGKILL and waits for it to exit. */
  async kill(id: number): Promise<void> {
    const node = this.#withProcess(id)
    node.state = 'killed'
    node.process!.signal('SIGKILL')
    while (node.process !== undefined) await changed(node)
  }

  pause(id: number): void {
    const node = this.#withProcess(id)
    if (node.state === 'paused') throw usageFailure(`Node ${id} is already paused.`)
    node.process!.signal('SIGSTOP')
    node.state = 'paused'
  }

  resume(id: number): void {
    const node = this.#withProcess(id)
    if (node.state !== 'paused') throw usageFailure(`Node ${id} is not paused.`)
    node.process!.signal('SIGCONT')
    node.state = 'running'
    // Wake up start(), in case the node was paused during startup.
    wake(node)
  }

  /** Starts the node, stopping it first if it is running. */
  async restart(id: number): Promise<void> {
    const node = this.#requireManagedNode(id)
    const isApache = node.process?.apache !== undefined
    if (node.process !== undefined) await this.#stop(node, isApache ? ORDERLY_STOP_MS : STOP_MS)
    await this.start(id)
  }

  /** Stops the node if it is running, allowing time for a controlled shutdown. */
  async stop(id: number): Promise<void> {
    const node = this.#requireManagedNode(id)
    if (node.process !== undefined) await this.#stop(node, ORDERLY_STOP_MS)
  }

  /**
   * Stops all nodes, except Apache Kafka processes that were started manually. Samsa nodes exit
   * within 5 s, with or without a quorum. Apache Kafka nodes are stopped first, while there are
   * still controllers to approve their shutdown.
   */
  async stopAll(): Promise<void> {
    this.#isStopping = true
    this.#release(({ isByHand }) => isByHand)
    const running = (): Node[] => [...this.#nodes.values()].filter(({ process }) => process)
    const ofApache = running().filter(({ process }) => process!.apache !== undefined)
    if (ofApache.length > 0) {
      await Promise.all(ofApache.map((node) => this.#stop(node, APACHE_END_MS, true)))
    }
    await Promise.all(running().map((node) => this.#stop(node, STOP_MS, true)))
  }

  /** Stops watching the Apache Kafka nodes and leaves them running. */
  releaseAll(): void {
    this.#release(() => true)
  }

  #release(isChosen: (apache: ApacheProcess) => boolean): void {
    for (const node of this.#nodes.values()) {
      const apache = node.process?.apache
      if (apache === undefined || !isChosen(apache)) continue
      apache.release()
      node.process = undefined
      node.state = 'ended'
      wake(node)
    }
  }

  async #stop(node: Node, patienceMs: number, withAll = false): Promise<void> {
    const { clock } = this.#options
    const process = node.process!
    const wasPaused = node.state === 'paused'
    node.state = 'stopping'
    if (withAll) process.end()
    else process.signal('SIGTERM')
    if (wasPaused) process.signal('SIGCONT')
    const late: Alarm = clock.at(clock.monotonic() + patienceMs, () => process.signal('SIGKILL'))
    while (node.process === process) await changed(node)
    late.cancel()
  }

  #onExit(node: Node, how: string, why: string): void {
    const { state } = node
    node.process = undefined
    node.why = why
    if (state !== 'killed') node.state = 'ended'
    if (state === 'running' || state === 'paused') this.#options.lost(node.id, how, why)
    wake(node)
  }

  #requireNode(id: number): Node {
    const node = this.#nodes.get(id)
    if (node !== undefined && !this.#isStopping) return node
    if (this.#isStopping) throw usageFailure(STOPPING)
    throw usageFailure(
      `Node ${id} does not exist. The node IDs are ${[...this.#nodes.keys()].join(', ')}.`,
    )
  }

  #requireManagedNode(id: number): Node {
    const node = this.#requireNode(id)
    if (node.process?.apache?.isByHand !== true) return node
    throw usageFailure(
      `Node ${id} is an Apache Kafka process that was started manually (pid ` +
        `${node.process.pid}). Stop that process yourself.`,
    )
  }

  #withProcess(id: number): Node {
    const node = this.#requireNode(id)
    if (node.process !== undefined && node.state !== 'stopping') return node
    throw usageFailure(`Node ${id} is not running. Run 'samsa cluster restart ${id}' to start it.`)
  }
}

function changed(node: Node): Promise<void> {
  return new Promise((resolve) => node.waiting.push(resolve))
}

function wake(node: Node): void {
  const { waiting } = node
  node.waiting = []
  for (const run of waiting) run()
}
