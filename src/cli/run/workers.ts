// Parallel test workers of `samsa run`: they inherit one address, and behind it each finds a broker
// of its own. The program that connects tells to which worker it belongs.
import { isError } from '../../../base/built-in-types.ts'
import type { Socket } from '../../net/network.ts'
import type { Cluster, Clusters } from '../../testing/clusters.ts'
import type { TestKafka, TopicDeclaration } from '../../testing/kafka.ts'
import type { StartKafkaOptions } from '../../testing/start-kafka.ts'
import type { Accept, Porter } from '../../net/shared-port.ts'
import type { Connection, Program, Programs } from './programs.ts'

/** What the processes look like in which test runners run tests beside each other. */
const WORKERS: readonly RegExp[] = [
  // pytest-xdist; the second with setproctitle.
  / -c import sys;exec\(eval\(sys\.stdin\.readline\(\)\)\)$/,
  /^\[pytest-xdist /,
  // go test, for each package.
  /^(?:.*\/)?[^/]+\.test -test\./,
  // Maven's Surefire and Failsafe.
  /\/surefirebooter[^/]*\.jar /,
  /\/jest-worker\/build\/workers\/processChild\.js$/,
  /\/vitest\/dist\/workers\/forks\.js$/,
]

/** The worker to which the first of these belongs, the eldest where they are nested. */
export function workerAmong(programs: readonly Program[]): Program | undefined {
  return programs.findLast(({ command }) => WORKERS.some((pattern) => pattern.test(command)))
}

/** What others have left at the first broker before the first worker came. */
export interface Before {
  readonly topics: Readonly<Record<string, TopicDeclaration>>
  /** Records on which tests may rely. */
  readonly hasRecords: boolean
}

export interface WorkersOptions {
  readonly programs: Programs
  readonly clusters: Clusters
  /** What the broker of a further worker has besides the usual. */
  readonly own: StartKafkaOptions
  /** Asked once, before the first worker is served. */
  before(): Promise<Before>
  /** Of the first broker's schema registry, behind which each worker finds its own too. */
  readonly registryPort?: () => number | undefined
  /** A line for people. */
  readonly say: (sentence: string) => void
}

/**
 * The first worker has the first broker, so that nothing changes where there is only one. Others
 * share it where they have to: it holds records that were written before, or a program that is no
 * worker, such as a server that all of them test, is connected.
 */
export class Workers implements Porter {
  readonly #options: WorkersOptions
  /** By pid and start of the worker; undefined: the first broker. */
  readonly #homes = new Map<string, Promise<Cluster | undefined>>()
  /** The workers with a broker of their own, by its name. */
  readonly #owners = new Map<string, Program>()
  /** Who holds the connections to the first port. */
  readonly #connections = new Map<Socket, Promise<readonly Program[]>>()
  /** Pids of the workers and of what has started them. */
  readonly #runners = new Set<number>()
  #before: Promise<Before> | undefined
  #mustShare = false
  #hasWarned = false

  constructor(options: WorkersOptions) {
    this.#options = options
  }

  async arrived(socket: Socket): Promise<Accept | undefined> {
    const connection = { from: socket.remote.port, to: socket.local.port }
    const looking = this.#options.programs.behind(connection)
    this.#connections.set(socket, looking)
    const programs = await looking
    const home = await this.#homeOf(programs)
    if (home === undefined) this.#warnOf(programs)
    if (home === undefined) return undefined
    const isForSchemas = connection.to === this.#options.registryPort?.()
    return (accepted) => (isForSchemas ? home.acceptAtRegistry(accepted) : home.accept(accepted))
  }

  left(socket: Socket): void {
    this.#connections.delete(socket)
  }

  /** The broker of the program that has opened this connection to the control port. */
  async kafkaOf(connection: Connection): Promise<TestKafka> {
    const home = await this.#homeOf(await this.#options.programs.behind(connection))
    return home?.kafka ?? this.#options.clusters.first
  }

  async #homeOf(programs: readonly Program[]): Promise<Cluster | undefined> {
    const worker = workerAmong(programs)
    if (worker === undefined) return undefined
    const id = `${worker.pid} ${worker.begun}`
    const known = this.#homes.get(id)
    if (known !== undefined) return known
    for (const { pid } of programs) this.#runners.add(pid)
    const home = this.#settle(worker)
    this.#homes.set(id, home)
    home.catch((error: unknown) => {
      this.#homes.delete(id)
      this.#options.say(isError(error) ? error.message : String(error))
    })
    return home
  }

  async #settle(worker: Program): Promise<Cluster | undefined> {
    if (this.#before === undefined) {
      this.#before = this.#options.before()
      await this.#before
      return undefined
    }
    const { topics, hasRecords } = await this.#before
    this.#mustShare ||= hasRecords || (await this.#hasGuest())
    if (this.#mustShare) return undefined
    await this.#stopLeft()
    const name = `worker-${worker.pid}`
    this.#owners.set(name, worker)
    const cluster = await this.#options.clusters.start(name, this.#options.own)
    for (const [topic, declaration] of Object.entries(topics)) {
      await cluster.kafka.createTopic(topic, declaration)
    }
    return cluster
  }

  /** Whether a program is connected that neither is a worker nor has started one. */
  async #hasGuest(): Promise<boolean> {
    for (const looking of Array.from(this.#connections.values())) {
      const [guest, ...others] = await looking
      if (guest === undefined || !this.#isGuest([guest, ...others])) continue
      // Its end may not have been noticed yet.
      if (await this.#options.programs.isRunning(guest)) return true
    }
    return false
  }

  #isGuest(programs: readonly Program[]): boolean {
    return workerAmong(programs) === undefined && !this.#runners.has(programs[0]?.pid ?? 0)
  }

  async #stopLeft(): Promise<void> {
    for (const [name, program] of Array.from(this.#owners)) {
      if (await this.#options.programs.isRunning(program)) continue
      if (this.#owners.delete(name)) await this.#options.clusters.stop(name)
    }
  }

  #warnOf(programs: readonly Program[]): void {
    if (this.#hasWarned || this.#owners.size === 0 || !this.#isGuest(programs)) return
    this.#hasWarned = true
    const [guest] = programs
    const name = guest === undefined ? 'A program' : `'${guest.command.slice(0, 60)}'`
    this.#options.say(
      `${name} connected when test workers had brokers of their own: it shares that of the first ` +
        'worker. samsa run --shared gives them all one.',
    )
  }
}
