// Gives each parallel test worker of `samsa run` its own broker. All workers inherit the same
// address, so each connection is routed by looking up the process that opened it.
import { asError } from '../../../base/built-in-types.ts'
import { startOf } from '../../../base/printable.ts'
import type { Socket } from '../../net/network.ts'
import type { Cluster, Clusters } from '../../testing/control-port/clusters.ts'
import { type Fixture, fixtureOf } from '../../testing/fixture/fixture.ts'
import type { TestKafka } from '../../testing/kafka.ts'
import type { StartKafkaOptions } from '../../testing/arguments/start-options.ts'
import type { Accept, ConnectionRouter } from '../../net/shared-port.ts'
import type { Connection, Program, Programs } from '../../platform/programs.ts'

/** Patterns that match the command lines of the worker processes of common test runners. */
const WORKERS: readonly RegExp[] = [
  // pytest-xdist, without and with setproctitle.
  / -c import sys;exec\(eval\(sys\.stdin\.readline\(\)\)\)$/,
  /^\[pytest-xdist /,
  // go test, which runs one process per package.
  /^(?:.*\/)?[^/]+\.test -test\./,
  // Maven's Surefire and Failsafe.
  /\/surefirebooter[^/]*\.jar /,
  // Jest has the folder workers/ up to version 29.
  /\/jest-worker\/build\/(?:workers\/)?processChild\.js$/,
  /\/vitest\/dist\/workers\/(?:forks|vmForks)\.js$/,
  // Up to version 3, Vitest's workers replace their command line with this title.
  /^node \(vitest \d+\)/,
]

/** Matches Django's test command with several processes, but not a shell that runs it. */
const DJANGO_RUNNER =
  /^(?!\S*sh ).*(?:manage\.py|django-admin|-m django) test (?:.* )?--parallel(?![ =]1(?: |$))/

const HAS_NON_WORKER = 'a process other than a worker is connected to it'

/**
 * Finds the worker among a process and its ancestors. If workers are nested, it returns the
 * outermost.
 */
export function workerAmong(programs: readonly Program[]): Program | undefined {
  return programs.findLast(
    ({ command }, i) =>
      WORKERS.some((pattern) => pattern.test(command)) || isDjangoWorker(programs.slice(i)),
  )
}

/**
 * Django's workers are multiprocessing children, which only their parent tells apart from the
 * processes that a test starts. They are forked, spawned, or forked by a fork server.
 */
function isDjangoWorker([program, parent, grandparent]: readonly Program[]): boolean {
  if (program === undefined || parent === undefined) return false
  const isFork = program.command === parent.command
  if (isFork && parent.command.includes('from multiprocessing.forkserver import')) {
    return DJANGO_RUNNER.test(grandparent?.command ?? '')
  }
  const isSpawned = program.command.endsWith(' --multiprocessing-fork')
  return (isFork || isSpawned) && DJANGO_RUNNER.test(parent.command)
}

/** The first broker's state before the first worker connected, if a program may have changed it. */
type InitialState = Awaited<ReturnType<Fixture['copyState']>> | undefined

export interface WorkersOptions {
  readonly programs: Programs
  readonly clusters: Clusters
  /** Extra options for the brokers of additional workers. */
  readonly own: StartKafkaOptions
  /**
   * Returns the port of the first broker's schema registry. Connections to it are also routed per
   * worker.
   */
  readonly registryPort?: () => number | undefined
  /** Like `registryPort`, for the first broker's MQTT port and REST proxy. */
  readonly mqttPort?: () => number | undefined
  readonly restProxyPort?: () => number | undefined
  /** Prints a message for the user. */
  readonly print: (message: string) => void
}

/**
 * Routes connections to the broker of their worker. The first worker uses the first broker, so
 * nothing changes if there is only one worker. Later workers get a copy of the state in which the
 * first found it. They share it if another process is connected, such as a server under test.
 */
export class Workers implements ConnectionRouter {
  readonly #options: WorkersOptions
  /**
   * The cluster of each worker, keyed by its pid and start time. undefined stands for the first
   * broker.
   */
  readonly #clusterByWorker = new Map<string, Promise<Cluster | undefined>>()
  /** The workers that have their own broker, keyed by the name of its cluster. */
  readonly #workerByCluster = new Map<string, Program>()
  /** The processes behind each connection to the shared port. */
  readonly #connections = new Map<Socket, Promise<readonly Program[]>>()
  /**
   * The pids of the workers and their ancestors, and of any child process through which a worker
   * first connected.
   */
  readonly #runners = new Set<number>()
  #initialState: Promise<InitialState> | undefined
  #whyNoCopy: string | undefined
  #firstPid = 0
  /** Whether a process other than a worker has connected, such as a script that writes records. */
  #hasHadOthers = false
  #mustShare = false
  #hasWarned = false

  constructor(options: WorkersOptions) {
    this.#options = options
  }

  async arrived(socket: Socket): Promise<Accept | undefined> {
    // A paused socket reports its close only if the client has sent nothing, as a port probe does.
    const isOpen = (): boolean => this.#connections.has(socket)
    const connection = { from: socket.remote.port, to: socket.local.port, isOpen }
    const looking = this.#options.programs.behind(connection)
    this.#connections.set(socket, looking)
    const programs = await looking
    const home = await this.#clusterOf(programs)
    if (home === undefined) this.#warnIfNonWorker(programs)
    if (home === undefined) return undefined
    if (connection.to === this.#options.mqttPort?.())
      return (accepted) => home.acceptAtMqtt(accepted)
    if (connection.to === this.#options.restProxyPort?.())
      return (accepted) => home.acceptAtRestProxy(accepted)
    const isForSchemas = connection.to === this.#options.registryPort?.()
    return (accepted) => (isForSchemas ? home.acceptAtRegistry(accepted) : home.accept(accepted))
  }

  left(socket: Socket): void {
    this.#connections.delete(socket)
  }

  /** Returns the broker of the process that opened this connection to the control port. */
  async kafkaOf(connection: Connection): Promise<TestKafka> {
    const programs = await this.#options.programs.behind({ ...connection, isOpen: () => true })
    const home = await this.#clusterOf(programs)
    return home?.kafka ?? this.#options.clusters.first
  }

  async #clusterOf(programs: readonly Program[]): Promise<Cluster | undefined> {
    const worker = workerAmong(programs)
    this.#hasHadOthers ||= worker === undefined
    if (worker === undefined) return undefined
    const id = `${worker.pid} ${worker.startTime}`
    const known = this.#clusterByWorker.get(id)
    if (known !== undefined) return known
    for (const { pid } of programs) this.#runners.add(pid)
    const home = this.#assignCluster(worker, programs[0]!.pid)
    this.#clusterByWorker.set(id, home)
    home.catch((error: unknown) => {
      this.#clusterByWorker.delete(id)
      this.#options.print(asError(error).message)
    })
    return home
  }

  async #assignCluster(worker: Program, pid: number): Promise<Cluster | undefined> {
    if (this.#initialState === undefined) {
      this.#firstPid = pid
      this.#initialState = this.#copyFirst()
      await this.#initialState
      return undefined
    }
    const state = await this.#initialState
    if (this.#whyNoCopy !== undefined) this.#share(this.#whyNoCopy)
    else if (!this.#mustShare && (await this.#hasNonWorker())) this.#share(HAS_NON_WORKER)
    if (this.#mustShare) return undefined
    await this.#stopOrphanedClusters()
    const name = `worker-${worker.pid}`
    this.#workerByCluster.set(name, worker)
    const cluster = await this.#options.clusters.start(name, this.#options.own)
    fixtureOf(this.#options.clusters.first).trace.belongsTo(this.#firstPid)
    fixtureOf(cluster.kafka).trace.belongsTo(pid)
    if (state !== undefined) await fixtureOf(cluster.kafka).loadState(state)
    return cluster
  }

  /** Never rejects, because a single worker needs no copy. */
  async #copyFirst(): Promise<InitialState> {
    if (!this.#hasHadOthers) return undefined
    // A copy would wait for that process to finish its records, and block it meanwhile.
    if (await this.#hasNonWorker()) {
      this.#whyNoCopy = HAS_NON_WORKER
      return undefined
    }
    try {
      return await fixtureOf(this.#options.clusters.first).copyState()
    } catch (error) {
      this.#whyNoCopy = `its state cannot be copied (${asError(error).message})`
      return undefined
    }
  }

  #share(reason: string): void {
    if (this.#mustShare) return
    this.#mustShare = true
    this.#options.print(
      `Test workers share the first broker, because ${reason}. If that is intended, use ` +
        "'samsa run --shared'.",
    )
  }

  /** Whether a process is connected that is neither a worker nor the ancestor of one. */
  async #hasNonWorker(): Promise<boolean> {
    for (const looking of Array.from(this.#connections.values())) {
      const [guest, ...others] = await looking
      if (guest === undefined || !this.#isNonWorker([guest, ...others])) continue
      // The process may have exited without its connection being closed yet.
      if (await this.#options.programs.isRunning(guest)) return true
    }
    return false
  }

  #isNonWorker(programs: readonly Program[]): boolean {
    return workerAmong(programs) === undefined && !this.#runners.has(programs[0]?.pid ?? 0)
  }

  async #stopOrphanedClusters(): Promise<void> {
    for (const [name, program] of Array.from(this.#workerByCluster)) {
      if (await this.#options.programs.isRunning(program)) continue
      if (this.#workerByCluster.delete(name)) await this.#options.clusters.stop(name)
    }
  }

  #warnIfNonWorker(programs: readonly Program[]): void {
    if (this.#hasWarned || this.#workerByCluster.size === 0 || !this.#isNonWorker(programs)) return
    this.#hasWarned = true
    const [guest] = programs
    const name = guest === undefined ? 'A program' : `'${startOf(guest.command, 60)}'`
    this.#options.print(
      `${name} is not a test worker, so it shares the first worker's broker and cannot see ` +
        "the others. Use 'samsa run --shared' to give all processes the same broker.",
    )
  }
}
