// One container: its state, its uploaded files, its ports and the server that Samsa runs for it.
import path from 'node:path'
import type { Clock } from '../../base/clock.ts'
import { createLogger, type Logger } from '../../base/logger.ts'
import { codeOf } from '../../storage/fs/fs-error.ts'
import { MemoryFileSystem } from '../../storage/fs/memory-fs.ts'
import { writeFile } from '../../storage/fs/whole-file.ts'
import { StartFailure } from '../../base/start-failure.ts'
import type { Network } from '../net/network.ts'
import { RestError } from '../net/rest/exchange.ts'
import type { ArchivedFile } from './archive.ts'
import { ContainerLog } from './container-log.ts'
import { ContainerNetwork } from './container-network.ts'
import type { ContainerSpec } from './container-spec.ts'

/** The server that stands in for an image. */
export interface Service {
  /** Connects Kafka's tools to the broker, in memory. Only a Kafka image has it. */
  readonly toolNetwork?: Network
  stop(): Promise<void>
}

/** Represents a container in the networks of a real engine. */
export interface NetworkPresence {
  /** Joins and leaves networks to match the container's `aliases`. Rejects with RestError. */
  update(): Promise<void>
  addressIn(network: string): string | undefined
  close(): Promise<void>
}

export interface ContainerHost {
  readonly clock: Clock
  readonly network: Network
  readonly presenceOf: ((container: Container) => NetworkPresence) | undefined
  /** Starts the container's server, and resolves when clients can use it. */
  readonly launch: (container: Container, script: string) => Promise<Service>
}

export class Container {
  readonly id: string
  readonly name: string
  readonly spec: ContainerSpec
  readonly createdAt: number
  readonly files: MemoryFileSystem
  readonly log: ContainerLog
  readonly network: ContainerNetwork
  /** The container's aliases in each of its networks, by the network's name. */
  readonly aliases = new Map<string, readonly string[]>()
  readonly presence: NetworkPresence | undefined
  readonly #host: ContainerHost
  readonly #waiters = { exit: new Set<() => void>(), removal: new Set<() => void>() }
  #status: 'created' | 'running' | 'paused' | 'exited' = 'created'
  #service: Service | undefined
  #error = ''
  #startedAt: number | undefined
  #finishedAt: number | undefined
  #uploadedBytes = 0
  /** Starting, launching and stopping happen one after the other. */
  #lastChange: Promise<void> = Promise.resolve()

  constructor(id: string, name: string, spec: ContainerSpec, host: ContainerHost) {
    const { clock } = host
    this.id = id
    this.name = name
    this.spec = spec
    this.#host = host
    this.createdAt = clock.now()
    this.files = emptyFiles(clock)
    this.log = new ContainerLog(clock)
    this.network = new ContainerNetwork(host.network, clock)
    this.presence = host.presenceOf?.(this)
  }

  get hostname(): string {
    return this.spec.hostname ?? this.id.slice(0, 12)
  }

  get state() {
    const startedAt = this.#startedAt
    const finishedAt = this.#finishedAt
    const exitCode = this.#error === '' ? 0 : 1
    return { status: this.#status, error: this.#error, exitCode, startedAt, finishedAt }
  }

  /** Undefined until the server is ready, and after it has stopped. */
  get service(): Service | undefined {
    return this.#service
  }

  /** The command of a health check is not run. A container is healthy while its server is ready. */
  get health(): 'starting' | 'healthy' | 'unhealthy' {
    if (this.#status === 'exited' || this.#status === 'paused') return 'unhealthy'
    return this.#service === undefined ? 'starting' : 'healthy'
  }

  /** As in Docker, a paused container counts as running. */
  get isRunning(): boolean {
    return this.#status === 'running' || this.#status === 'paused'
  }

  get uploadedBytes(): number {
    return this.#uploadedBytes
  }

  /** Returns the container's DNS names in a network. The Kafka modules advertise the hostname. */
  namesIn(network: string): string[] {
    const aliases = this.aliases.get(network) ?? []
    return [...new Set([...aliases, this.name, this.hostname, this.id.slice(0, 12)])]
  }

  requireStatus(status: 'created' | 'running' | 'paused'): void {
    if (this.#status === status) return
    const actual = this.#status === 'paused' ? 'paused' : `not ${status}`
    throw new RestError(409, `container ${this.id} is ${actual}`)
  }

  /** Publishes the ports, and starts the server unless its start script is still missing. */
  start(): Promise<void> {
    return this.#change(async () => {
      if (this.#status === 'running') return
      if (this.#status === 'exited') throw cannotRestart()
      this.requireStatus('created')
      await this.#exitOnFailure(async () => this.presence?.update())
      await this.#exitOnFailure(() => this.network.publish(this.spec.ports))
      this.#status = 'running'
      this.#startedAt = this.#host.clock.now()
      const { greeting } = this.spec.startup
      if (greeting !== undefined) this.log.write(greeting)
      await this.#exitOnFailure(() => this.#launchIfDue())
    })
  }

  /**
   * Stores the files of an upload. If the start script is among them, resolves only when the
   * server is ready, because some Kafka modules do not wait for it themselves.
   */
  upload(files: readonly ArchivedFile[], size: number): Promise<void> {
    this.#uploadedBytes += size
    for (const file of files) this.#store(file)
    return this.#change(() => this.#exitOnFailure(() => this.#launchIfDue()))
  }

  /** Joins a network, or leaves it if `aliases` is undefined. */
  setNetwork(name: string, aliases: readonly string[] | undefined): Promise<void> {
    return this.#change(async () => {
      if (aliases === undefined) this.aliases.delete(name)
      else this.aliases.set(name, aliases)
      if (this.isRunning) await this.#exitOnFailure(async () => this.presence?.update())
    })
  }

  /** Stops or resumes all traffic. The server's timers keep running. */
  setPaused(isPaused: boolean): Promise<void> {
    return this.#change(async () => {
      this.requireStatus(isPaused ? 'running' : 'paused')
      this.#status = isPaused ? 'paused' : 'running'
      this.network.setFrozen(isPaused)
      await this.#exitOnFailure(() => this.#launchIfDue())
    })
  }

  stop(): Promise<void> {
    return this.#change(() => this.#exit())
  }

  /** Calls `run` after the event. Returns a function that cancels the wait. */
  waitFor(event: 'exit' | 'removal', run: () => void): () => void {
    this.#waiters[event].add(run)
    return () => void this.#waiters[event].delete(run)
  }

  /** Ends all waits. The engine calls this method when it has removed the container. */
  markRemoved(): void {
    this.#endWaits('exit')
    this.#endWaits('removal')
  }

  #endWaits(event: 'exit' | 'removal'): void {
    const waiters = [...this.#waiters[event]]
    this.#waiters[event].clear()
    for (const run of waiters) run()
  }

  #store({ path: file, bytes }: ArchivedFile): void {
    if (/\/(server|kafka|schema-registry)\.properties$/.test(file)) {
      throw new RestError(
        400,
        `Samsa does not read ${file} in a container. Set its keys with environment variables.`,
      )
    }
    try {
      this.files.mkdir(path.posix.dirname(file))
      writeFile(this.files, file, bytes)
    } catch (error) {
      if (codeOf(error) === '') throw error
      throw new RestError(400, `Samsa cannot copy ${file} into the container: ${codeOf(error)}.`)
    }
  }

  async #launchIfDue(): Promise<void> {
    if (this.#status !== 'running' || this.#service !== undefined) return
    const script = this.spec.startup.script(this.files)
    if (script !== undefined) this.#service = await this.#host.launch(this, script)
  }

  /** The request fails too, because a client that waits for a log line would wait for minutes. */
  async #exitOnFailure(run: () => Promise<void>): Promise<void> {
    try {
      await run()
    } catch (error) {
      const failure =
        error instanceof StartFailure
          ? new RestError(400, `Samsa cannot start ${this.spec.image.name}. ${error.message}`)
          : (error as Error)
      this.#error = failure.message
      this.log.write(failure.message)
      await this.#exit()
      throw failure
    }
  }

  async #exit(): Promise<void> {
    if (this.#status === 'exited') return
    const service = this.#service
    this.#service = undefined
    await this.presence?.close()
    await this.network.close()
    await service?.stop()
    this.#status = 'exited'
    this.#finishedAt = this.#host.clock.now()
    this.log.end()
    this.#endWaits('exit')
  }

  #change(run: () => Promise<void>): Promise<void> {
    const change = this.#lastChange.then(run)
    this.#lastChange = change.catch(() => undefined)
    return change
  }
}

export function loggerOf({ log }: Container): Logger {
  return createLogger({ write: (line) => log.write(line) })
}

export function emptyFiles(clock: Clock): MemoryFileSystem {
  return new MemoryFileSystem({ defer: (run) => clock.endOfTurn(run), now: () => clock.now() })
}

export function cannotRestart(): RestError {
  return new RestError(
    501,
    'Samsa cannot restart a container. Start a new container, or run this test with Docker.',
  )
}
