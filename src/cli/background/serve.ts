// Runs a broker so that other commands can find it: with a control socket and a record on disk, and
// in the background with a limited log. A broker in the foreground also runs if that is impossible.
import type { Alarm } from '../../../base/clock.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { BROKER_RECORD } from '../../../storage/directory/background-files.ts'
import { META_PROPERTIES } from '../../../storage/directory/identity.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { isSamePath, join, parentOf } from '../../../storage/fs/path.ts'
import { removeFile } from '../../../storage/fs/whole-file.ts'
import { rejectUnknownFiles } from '../../broker/controller/format.ts'
import { createDataDirectory, GIT_IGNORE } from '../../config/data-directory.ts'
import { exists, PROJECT_FILE } from '../../project/folder.ts'
import type { ControlServer } from '../process/control-channel.ts'
import type {
  BrokerRequest,
  BrokerStatus,
  Launch,
  NextStart,
  SeedLog,
  StopResult,
} from '../shared/background-control.ts'
import { withSizeLimit } from '../shared/background-log.ts'
import {
  type BrokerRecord,
  isAnswering,
  type Ports,
  readRecord,
  writeRecord,
} from '../shared/broker-record.ts'
import type { BrokerDetails, CommandContext } from '../shared/context.ts'
import { withPrivateFiles } from '../shared/private-files.ts'
import { version } from '../shared/version.ts'
import { type Claimant, claimSocket, isScratch, isTaken } from './claim.ts'
import { launchVariables } from './launch-variables.ts'

const SOCKET_CHECK_MS = 1000

export interface ServedBroker extends Claimant, Pick<Launch, 'words'> {
  readonly dataDirectory: string
  /** Whether other commands may find the broker. If not, it has neither a socket nor a record. */
  readonly isListed: boolean
  readonly settings: () => Promise<Launch['settings']>
  /** Runs the broker in this process until it stops, and resolves with the exit code. */
  readonly run: (context: CommandContext, registration: Registration) => Promise<number>
}

/** The broker's side of the socket and the record. */
export interface Registration {
  /** Whether commands find another broker in the directory. */
  readonly isTaken: boolean
  readonly hasSocket: boolean
  readonly lastPorts: Ports
  ready(broker: ReadyBroker): void
}

interface ReadyBroker {
  readonly details: BrokerDetails
  readonly ports: Ports
  readonly allPorts: readonly number[]
  readonly applySeed: (() => Promise<SeedLog>) | undefined
  readonly broker: { clientIds?(): string[] }
}

/** With 'denied' the broker has only the record, and with 'none' it writes nothing. */
type Access = ControlServer | 'taken' | 'denied' | 'none'

/** Resolves when the broker has stopped. Rejects with StartFailure. */
export function serve(context: CommandContext, broker: ServedBroker) {
  return new BrokerServer(context, broker).run()
}

class BrokerServer {
  readonly #context: CommandContext
  readonly #broker: ServedBroker
  readonly #stopRequest = Promise.withResolvers<string>()
  readonly #exit = Promise.withResolvers<StopResult>()
  /** Both are resolved now, because the working directory may be removed later. */
  readonly #workingDirectory: string
  readonly #dataDirectory: string
  #state: BrokerStatus['state'] | 'stopped' = 'starting'
  #access: Access = 'none'
  #ready: ReadyBroker | undefined
  #next: NextStart | undefined
  #nextCheck: Alarm | undefined
  #isNewDirectory = false

  constructor(context: CommandContext, broker: ServedBroker) {
    this.#context = context
    this.#broker = broker
    this.#workingDirectory = context.machine.absolute('.')
    this.#dataDirectory = context.machine.absolute(broker.dataDirectory)
  }

  async run(): Promise<{ readonly exitCode: number; readonly next: NextStart | undefined }> {
    const context = this.#context
    const { directory, dataDirectory, isForeground, inMemory, isDeclared, isListed } = this.#broker
    if (isListed) this.#access = isForeground ? await this.#tryToClaim() : await this.#claim()
    this.#recordPresence()
    // A broker notices the removal of the directory that has its data itself.
    const hasData = !inMemory && isSamePath(directory, dataDirectory)
    // A project's second broker gives out IDs of its own, so it must never take over the socket.
    if (this.#access === 'taken' ? !isDeclared : !hasData) this.#checkLater()
    const stopped = Promise.race([context.stopSignal(), this.#stopRequest.promise])
    void stopped.then(() => (this.#state = this.#state === 'stopped' ? 'stopped' : 'stopping'))
    const log = isForeground
      ? context.log
      : withSizeLimit(withPrivateFiles(context).fs, directory, context.log)
    let exitCode = EXIT_FAILURE
    try {
      exitCode = await this.#broker.run(
        {
          ...context,
          log,
          stopSignal: () => stopped,
          ready: (responses) => this.#announce(responses),
        },
        {
          isTaken: this.#access === 'taken',
          hasSocket: typeof this.#access === 'object',
          lastPorts: this.#isRecorded() ? readRecord(context, directory).ports : {},
          ready: (broker) => this.#register(broker),
        },
      )
      return { exitCode, next: this.#next }
    } finally {
      this.#close(exitCode)
    }
  }

  #claim(): Promise<ControlServer> {
    return claimSocket(this.#context, this.#broker, (request) =>
      this.#handle(request as BrokerRequest),
    )
  }

  async #tryToClaim(): Promise<Access> {
    const { fs } = this.#context
    const { directory } = this.#broker
    try {
      // Leave nothing in a directory that is not a data directory.
      if (fs.stat(join(directory, META_PROPERTIES)) === undefined) rejectUnknownFiles(fs, directory)
      this.#isNewDirectory = createDataDirectory(fs, directory)
    } catch (error) {
      if (error instanceof StartFailure || codeOf(error) !== '') return 'none'
      throw error
    }
    try {
      return await this.#claim()
    } catch (error) {
      if (!(error instanceof StartFailure) && codeOf(error) === '') throw error
      if (isTaken(error)) return 'taken'
      const { running } = readRecord(this.#context, directory)
      return running !== undefined && (await isAnswering(running)) ? 'none' : 'denied'
    }
  }

  #checkLater(): void {
    const { clock } = this.#context
    this.#nextCheck = clock.at(clock.monotonic() + SOCKET_CHECK_MS, () => void this.#checkSocket())
  }

  /** Notices a socket that was removed, and takes over one that another broker has left. */
  async #checkSocket(): Promise<void> {
    const access = this.#access
    if (typeof access === 'object' && !access.isReachable()) {
      // In the background, the broker would keep its ports, with no way to stop it.
      if (!this.#broker.isForeground)
        return this.#stopRequest.resolve('control socket removed or moved')
      this.#release()
    }
    if (this.#access === 'taken') {
      const server = await this.#claimAgain().catch(() => undefined)
      if (this.#state === 'stopped') return server?.close()
      this.#access = server ?? 'taken'
      this.#recordPresence()
    }
    this.#checkLater()
  }

  async #claimAgain(): Promise<ControlServer | undefined> {
    const { directory, isDeclared } = this.#broker
    // A command such as `git clean` may have removed the directory from a project that stays.
    if (isDeclared && exists(this.#context, join(parentOf(directory), PROJECT_FILE)))
      createDataDirectory(this.#context.fs, directory)
    return exists(this.#context, directory) ? this.#claim() : undefined
  }

  #release(): void {
    if (typeof this.#access === 'object') this.#access.close()
    this.#access = 'taken'
  }

  async #handle(request: BrokerRequest): Promise<unknown> {
    const { words, settings, isForeground } = this.#broker
    if (request.name === 'status') return this.#status()
    if (request.name === 'seed') return (await this.#ready?.applySeed?.()) ?? []
    if (request.name === 'release') {
      this.#release()
      return true
    }
    if (request.name === 'launch') {
      const workingDirectory = this.#workingDirectory
      const ports = this.#ready?.allPorts ?? []
      const variables = launchVariables(this.#context.environment)
      return {
        words,
        variables,
        workingDirectory,
        settings: await settings(),
        ports,
        clientIds: [...new Set(this.#ready?.broker.clientIds?.())],
      } satisfies Launch
    }
    if (request.name !== 'stop')
      throw usageFailure(`The broker received the unknown command '${String(request.name)}'.`)
    if (request.next !== undefined) checkNextStart(request.next)
    if (isForeground) this.#next = request.next
    this.#stopRequest.resolve(`samsa ${request.next?.command ?? 'stop'}`)
    return this.#exit.promise
  }

  #status(): BrokerStatus {
    const { inMemory, isForeground } = this.#broker
    return {
      state: this.#state === 'stopped' ? 'stopping' : this.#state,
      pid: process.pid,
      version: version(),
      uptimeMs: Math.round(this.#context.uptime()),
      inMemory,
      isForeground,
      dataDirectory: this.#dataDirectory,
      ...this.#ready?.details,
    }
  }

  #register(broker: ReadyBroker): void {
    this.#ready = broker
    this.#recordPresence()
  }

  /** Commands act when they see this state, so the banner must be in the log by now. */
  #announce(responses: Parameters<CommandContext['ready']>[0]): void {
    if (this.#state === 'starting') this.#state = 'running'
    this.#context.ready(responses)
  }

  #isRecorded(): boolean {
    const access = this.#access
    return access === 'denied' || (typeof access === 'object' && access.isReachable())
  }

  /** Updates the record, unless it is another broker's. */
  #record(changes: Partial<BrokerRecord>): void {
    const { directory, isForeground } = this.#broker
    // A start in the foreground leaves nothing in a directory that the broker rejects.
    if (!this.#isRecorded() || (isForeground && this.#ready === undefined)) return
    writeRecord(this.#context, directory, { ...readRecord(this.#context, directory), ...changes })
  }

  #recordPresence(): void {
    const { pid } = process
    if (this.#ready === undefined) return this.#record({ pid, running: undefined })
    const { bootstrapServers, clusterId, registryNeedsLogin } = this.#ready.details
    const { schemaRegistryUrl, mqttUrl, restProxyUrl } = this.#ready.details
    const hasSocket = this.#access !== 'denied'
    this.#record({
      pid,
      ports: this.#ready.ports,
      variableNames: Object.keys(launchVariables(this.#context.environment)),
      running: {
        bootstrapServers,
        clusterId,
        schemaRegistryUrl,
        registryNeedsLogin,
        mqttUrl,
        restProxyUrl,
        hasSocket,
      },
      ...(!isScratch(this.#broker) && { isProject: true }),
      ...(!this.#broker.isForeground && { lastAddress: bootstrapServers }),
    })
  }

  #close(exitCode: number): void {
    const { directory, isDeclared } = this.#broker
    const isRecorded = this.#isRecorded()
    this.#state = 'stopped'
    this.#nextCheck?.cancel()
    try {
      // Without data on disk, commands have no reason to insist on this broker after a clean stop.
      const isGone = exitCode === 0 && !exists(this.#context, join(directory, META_PROPERTIES))
      this.#record({
        pid: undefined,
        running: undefined,
        ...(exitCode === 0 && { variableNames: undefined }),
        ...(isGone && { lastAddress: undefined }),
      })
    } finally {
      // Close first, so that a start right after `samsa stop` finds the socket gone.
      this.#release()
      if (this.#isNewDirectory && isRecorded && !isDeclared)
        removeIfUnused(this.#context, directory)
      this.#exit.resolve({ pid: process.pid, exitCode, staysAlive: this.#next !== undefined })
    }
  }
}

/** Throws StartFailure. Without the variables, the broker could lose a password or a retention. */
function checkNextStart(next: Partial<NextStart> | null): void {
  const isCommand = next?.command === 'restart' || next?.command === 'reset'
  if (isCommand && typeof next.variables === 'object' && next.variables !== null) return
  throw new StartFailure(
    `Nothing was changed, because the broker runs another version of Samsa (${version()}).\n` +
      "Use that version, or run 'samsa stop' first.",
  )
}

/** Removes a directory that was created only for the socket and the record. */
function removeIfUnused({ fs }: CommandContext, directory: string): void {
  const own = [GIT_IGNORE, BROKER_RECORD]
  try {
    if (fs.readdir(directory).some((name) => !own.includes(name))) return
    for (const name of own) removeFile(fs, join(directory, name))
    fs.rmdir(directory)
  } catch (error) {
    if (codeOf(error) === '') throw error
  }
}
