// Applies --seed, --topic and KAFKA_CREATE_TOPICS to the broker of `samsa start`.
//
// As long as the cluster has a single broker, clients are held back until the seed is complete.
// Otherwise a health check would pass too early, and an application could create a seeded topic
// with other settings or write to it first.
import { type Logger, silentLogger } from '../../../base/logger.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { join } from '../../../storage/fs/path.ts'
import type { SeedOutline } from '../../addons/seed/outline.ts'
import { EMPTY_SEED, type Seed } from '../../addons/seed/seed.ts'
import type { Client } from '../../client/client.ts'
import type { CommandTarget } from '../../client/printed-command.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { Address, Network, Socket } from '../../net/network.ts'
import type { StartedRegistry } from '../../addons/registry/started-registry.ts'
import type { RestHandler } from '../../net/rest/exchange.ts'
import { type ConnectionRouter, RoutedConnection } from '../../net/shared-port.ts'
import { tcpNetwork } from '../../net/tcp-network.ts'
import type { SeedLog } from '../shared/background-control.ts'
import { retentionSettings, seedCluster } from '../shared/servers/seeding.ts'
import { exists } from '../../project/folder.ts'
import { type OwnBroker, toOwnCluster } from './own-broker.ts'
import {
  type LoadedSeed,
  type LoaderEnvironment,
  loadSeedOf,
  type SeedFlags,
} from './seed-loader.ts'
import { readOutline, saveOutline } from './seed-outline.ts'
import { markAsSeeded } from './seeded-directory.ts'
import type { UsedIds } from './used-ids.ts'

interface SeedingEnvironment extends LoaderEnvironment {
  /** See ApplyOptions. */
  readonly resetCommand?: string | undefined
  /** The directory of the seed's outline. Without it, only this process remembers the outline. */
  readonly directory?: string | undefined
  /** Whether the seed is only checked, so that no record is going to be written. */
  readonly isCheck?: boolean
}

/** How the running broker is reached. */
interface Destination {
  readonly listener: Address
  readonly target: CommandTarget
  readonly registry: StartedRegistry | undefined
}

/** The most connections that can wait for seeding to finish. Any further ones are closed. */
const MAX_WAITING_CONNECTIONS = 1000
const STOPPED = 'The broker was stopped during seeding. Start it again to resume.'

export class Seeding {
  /** The broker settings that the seed needs and the user has not chosen. */
  readonly settings: readonly string[]
  #first: LoadedSeed
  #outline: SeedOutline | undefined
  #setRegistered!: () => void
  readonly #registered = new Promise<void>((resolve) => (this.#setRegistered = resolve))
  readonly #environment: SeedingEnvironment
  readonly #flags: SeedFlags
  readonly #stopping = new AbortController()
  #destination: Destination | undefined
  /** Settles when the last call of `applyAgain` has ended. */
  #lastRun: Promise<unknown> = Promise.resolve()
  /** Lets each held connection proceed. Undefined once clients are no longer held back. */
  #heldConnections: Map<Socket, () => void> | undefined = new Map()
  #ownBroker: OwnBroker | undefined
  #usedIds: UsedIds | undefined

  private constructor(environment: SeedingEnvironment, loaded: LoadedSeed, flags: SeedFlags) {
    this.#environment = environment
    this.#first = loaded
    this.#outline = loaded.outline
    this.settings = settingsFor(loaded.seed, environment.config)
    this.#flags = flags
  }

  /** Resolves with undefined on a controller, which has no topics. Rejects with StartFailure. */
  static async load(
    environment: SeedingEnvironment,
    flags: SeedFlags,
  ): Promise<Seeding | undefined> {
    const { context, config, directory, isCheck } = environment
    if (config.get('process.roles')?.includes('broker') === false) {
      // Ignore seed settings that are meant for the brokers, because the containers of one cluster
      // often share their environment variables and volumes.
      const isShared = flags.seed === undefined || config.get('samsa.container')
      if (isShared && flags.topic.length === 0) return undefined
      throw usageFailure('--seed and --topic require a broker, but this node is only a controller.')
    }
    const stored = directory === undefined ? undefined : readOutline(context.fs, directory)
    // A control port writes the records again after each of its resets.
    const writesRecords =
      flags.memory ||
      flags['control-port'] !== undefined ||
      !exists(context, join(config.metadataDirectory, META_PROPERTIES))
    const loaded = await loadSeedOf(
      environment,
      flags,
      isCheck || !writesRecords ? stored : undefined,
    )
    return new Seeding(environment, loaded, flags)
  }

  /** After `run`, it is empty unless the broker has a control port. */
  get seed(): Seed {
    return this.#first.seed
  }

  /**
   * Returns the broker's TCP network. Its client listeners make new connections wait while seeding
   * is in progress.
   */
  network(): Network {
    const tcp = tcpNetwork()
    const controllers = this.#environment.config.listeners.filter((each) => each.isController)
    const router: ConnectionRouter = {
      arrived: (socket) =>
        new Promise((resolve, reject) => {
          if (this.#heldConnections!.size >= MAX_WAITING_CONNECTIONS)
            reject(new Error('still seeding'))
          else this.#heldConnections!.set(socket, () => resolve(undefined))
        }),
      left: (socket) => this.#heldConnections?.delete(socket),
    }
    return {
      ...(tcp.hostName !== undefined && { hostName: tcp.hostName }),
      ...(tcp.resolve !== undefined && { resolve: tcp.resolve.bind(tcp) }),
      connect: tcp.connect.bind(tcp),
      listen: (address, accept, tls) => {
        const isController = controllers.some(({ port }) => port === address.port)
        const held: typeof accept = (socket) => {
          // Stop holding connections once a second broker has registered, because it must be able
          // to replicate the records that are being seeded.
          if ((this.#ownBroker?.parts()?.metadata.image().brokers.size ?? 0) > 1) this.#release()
          const isOpen = this.#heldConnections === undefined
          return isOpen ? accept(socket) : new RoutedConnection(socket, accept, router)
        }
        return tcp.listen(address, isController ? accept : held, tls)
      },
    }
  }

  /** Makes the requests to a registry wait until the seed's schemas are registered. */
  afterSchemas(serve: RestHandler): RestHandler {
    return async (request) => {
      // Another node may be forwarding the schemas of its own seed, so that request cannot wait.
      if (request.headers['x-forward'] !== 'true') await this.#registered
      return serve(request)
    }
  }

  /** Call this before the broker starts. */
  attach(own: OwnBroker, usedIds?: UsedIds): void {
    this.#usedIds = usedIds
    this.#ownBroker = own
  }

  /**
   * Seeds the running broker through its client `listener`. Resolves with false if the
   * process is asked to stop first. Rejects with StartFailure.
   */
  async run(
    listener: Address,
    target: CommandTarget,
    registry: StartedRegistry | undefined,
  ): Promise<boolean> {
    this.#destination = { listener, target, registry }
    const { config, log } = this.#environment
    const agesByArrival = this.settings.length > 0 || config.get('samsa.record.age') === 'arrival'
    const isComplete = await this.#apply(this.#first, log, agesByArrival)
    if (this.#flags['control-port'] === undefined) this.#first = { seed: EMPTY_SEED }
    if (isComplete) this.#release()
    return isComplete
  }

  /** Reads the folder again, and applies it to the running broker. Rejects with StartFailure. */
  readonly applyAgain = (): Promise<SeedLog> => {
    const result = this.#lastRun.then(() => this.#reload())
    this.#lastRun = result.catch(() => undefined)
    return result
  }

  async #reload(): Promise<SeedLog> {
    const lines: SeedLog[number][] = []
    const at = (level: 'info' | 'warn') => (message: string) => {
      this.#environment.log[level](message)
      lines.push({ level, message })
    }
    const log = { ...silentLogger, info: at('info'), warn: at('warn') }
    const { signal } = this.#stopping
    const environment = { ...this.#environment, log, signal }
    const loaded = await loadSeedOf(environment, this.#flags, this.#outline)
    signal.throwIfAborted()
    const age = this.#ownBroker!.parts()!.configLayers().broker.get('samsa.record.age')
    if (settingsFor(loaded.seed, environment.config).length > 0 && age !== 'arrival') {
      throw new StartFailure(
        "The seed now has records, which need samsa.record.age=arrival. Run 'samsa restart'.",
      )
    }
    if (await this.#apply(loaded, log, age === 'arrival')) return lines
    throw new StartFailure(STOPPED)
  }

  async #apply(given: LoadedSeed, log: Logger, agesByArrival: boolean): Promise<boolean> {
    let loaded = given
    const { context, config, resetCommand } = this.#environment
    const { listener, target, registry } = this.#destination!
    const { here, connect } = toOwnCluster(this.#ownBroker!, config, listener)
    const inner = this.#ownBroker!.network
    const network = { connect, listen: inner.listen.bind(inner) }
    const voters = [
      config.get('controller.quorum.voters'),
      config.get('controller.quorum.bootstrap.servers'),
    ]
    const isOnDisk = !this.#flags.memory
    if (isOnDisk && agesByArrival && retentionSettings(given.seed).length > 0)
      markAsSeeded(context.fs, config)
    return seedCluster(context, given.seed, {
      cluster: { network, bootstrap: [here], prefersBootstrap: true, target },
      log,
      resetCommand,
      registry: registry?.serve,
      registryUrl: registry?.url,
      usedIds: () => this.#usedIds?.schemas(),
      complete: async (client) => (loaded = await this.#withNeededRecords(client, given, log)).seed,
      applied: (client) => this.#keepOutline(client, loaded),
      beforeTopics: () => Promise.resolve(this.#setRegistered()),
      // A running broker outlives a failure, after which the next attempt has to resume.
      isDurable: isOnDisk || given !== this.#first,
      keepsRecords: this.#flags['control-port'] === undefined,
      expectsBrokers:
        config.get('process.roles')?.includes('controller') === false ||
        voters.some((list) => list.length > 1),
      nowMs: context.clock.now(),
      stopped: context.stopSignal(),
    })
  }

  async #withNeededRecords(client: Client, loaded: LoadedSeed, log: Logger): Promise<LoadedSeed> {
    if (loaded.outline === undefined) return loaded
    const { unwrittenTopics } = await import('../../addons/seed/outline.ts')
    const needed = await unwrittenTopics(client, loaded.outline)
    if (needed?.length === 0) return loaded
    const environment = { ...this.#environment, log, signal: this.#stopping.signal }
    return loadSeedOf(environment, this.#flags, needed && loaded.outline, needed)
  }

  async #keepOutline(client: Client, { seed, inputs }: LoadedSeed): Promise<void> {
    if (inputs === undefined || retentionSettings(seed).length === 0) return
    const { outlineIn } = await import('../../addons/seed/outline.ts')
    const { context, directory } = this.#environment
    this.#outline = await outlineIn(client, seed, inputs)
    // The partitions of keys depend on schema IDs, which differ in a second broker of a project.
    const isSecond = this.#flags.memory && this.#usedIds === undefined
    if (directory !== undefined && !isSecond) saveOutline(context.fs, directory, this.#outline)
  }

  /** Ends `applyAgain`, and closes the connections that are still held back. */
  stop(): void {
    this.#stopping.abort(new StartFailure(STOPPED))
    for (const socket of this.#heldConnections?.keys() ?? []) socket.destroy()
  }

  /** Hands the held connections to the broker. */
  #release(): void {
    const waiting = this.#heldConnections
    this.#heldConnections = undefined
    for (const proceed of waiting?.values() ?? []) proceed()
  }
}

function settingsFor(seed: Seed, config: BrokerConfig): string[] {
  return config.explicit.has('samsa.record.age') ? [] : retentionSettings(seed)
}
