// The launcher behind `samsa cluster start`. It runs each node as a separate process, prints their
// addresses, and executes commands from other terminals until it is stopped. Apache Kafka nodes
// need no launcher, so once Apache Kafka runs all nodes, the launcher exits and leaves them
// running.
import { existsSync, statSync } from 'node:fs'
import path from 'node:path'
import { isError } from '../../../base/built-in-types.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { DirectoryLostError } from '../../../storage/fs/guarded-fs.ts'
import { GONE } from '../../../storage/fs/node-pin.ts'
import { removeFile } from '../../../storage/fs/whole-file.ts'
import { StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { ConsolePort } from '../process/console-port.ts'
import type { CommandContext } from '../shared/context.ts'
import type { Address } from '../../net/network.ts'
import { withProgramName } from '../shared/hints.ts'
import { type ConsoleFlags, openConsole } from '../shared/servers/console.ts'
import { addOnCommands } from './add-ons.ts'
import { findApache, runningApache, startApache } from './apache-process.ts'
import { type Command, type Control, controlSocket, sendCommand, serveCommands } from './control.ts'
import { handedOverText, readyText } from './launcher-messages.ts'
import { ClusterNodes, type ClusterNodesOptions } from './nodes.ts'
import {
  addressText,
  APACHE_KAFKA,
  clientAddress,
  type ClusterPlan,
  configOf,
  GENERATED_SETTINGS,
  isHandedOver,
  minIsrOf,
  MAX_NODES,
  MAX_VOTERS,
  changedKeys,
  controllerAddress,
  settingsFile,
  nodeIds,
  withDataDirOption,
  type PlanOptions,
  programName,
  readPlan,
  isVotingNode,
  writePlan,
} from './plan.ts'
import { startProcess } from './process.ts'
import { rejectIfRetired } from './retirement.ts'
import type { ClusterRegistry } from './schema-registry.ts'
import type { RestHandler } from '../../net/rest/exchange.ts'
import { swap, tryWritePlan } from './swap.ts'
import { formatFinding } from '../../telemetry/finding.ts'
import { printable } from '../../../base/printable.ts'
import { keepUserFiles } from '../shared/user-files.ts'
import { notice } from '../shared/notice.ts'
import { addVoter, enableDynamicQuorum, formatAddedVoter } from './vote.ts'
import { consoleToken, hasCredentials, type PortToken } from '../shared/port-token.ts'

export interface LaunchOptions extends PlanOptions {
  readonly directory: string
  readonly json: boolean
  readonly console: ConsoleFlags & { readonly 'command-config'?: string | undefined }
  /**
   * Called once all nodes are running, to do the work of the command that started this launcher.
   */
  readonly whenReady?: () => Promise<void>
  /** Seeds the running cluster. Resolves with false if `stopped` resolves first. */
  readonly seed?: (
    plan: ClusterPlan,
    stopped: Promise<unknown>,
    registry: RestHandler | undefined,
  ) => Promise<boolean>
  readonly registry?: ClusterRegistry
}

/** The functions that start or find the process of a node. */
export interface Processes extends Required<Pick<ClusterNodesOptions, 'find'>> {
  readonly samsa: ClusterNodesOptions['start']
  readonly apache: ClusterNodesOptions['start']
}

/** The launcher's reply to the `status` command. */
export interface LauncherStatus {
  readonly clusterId: string
  readonly directory: string
  readonly schemaRegistryUrl?: string
  readonly nodes: readonly {
    readonly id: number
    readonly address: string
    readonly state: string
    readonly pid: number | null
    readonly votes: boolean
    /** `Samsa`, or a name such as `Apache Kafka 4.4.0`. */
    readonly program: string
    /** Apache Kafka was started manually on the node's directory, without a hand-over. */
    readonly isByHand?: true
  }[]
}

type NodeStatus = LauncherStatus['nodes'][number]

/**
 * Like sendCommand, but if no launcher is running and Apache Kafka runs some nodes, this process
 * acts as the launcher for the duration of the command. It does not do so for `add`, for a command
 * on a Samsa node, or (except for `restart`) if no Apache Kafka process is running.
 */
export async function executeCommand(
  context: CommandContext,
  directory: string,
  command: Command,
): Promise<unknown> {
  const response = await sendCommand(directory, command)
  if (response !== undefined) return response
  const plan = readPlan(context.fs, directory)
  if (plan?.apache === undefined) return undefined
  const { name, node = -1 } = command
  if (name === 'add' && isHandedOver(plan)) throw usageFailure(NO_LAUNCHER)
  const isOfSamsa = nodeIds(plan).includes(node) && plan.apache[node] === undefined
  if (name === 'add' || isOfSamsa) return undefined
  const isRunning = nodeIds(plan).some((id) => runningApache(directory, id) !== undefined)
  if (!isRunning && name !== 'restart') return undefined
  const options = { directory, json: false, voters: undefined, port: undefined, set: [] }
  const quiet = { ...context, log: () => undefined }
  return new Launcher(quiet, { ...options, console: NO_CONSOLE }, plan).executeOnce(command)
}

const NO_CONSOLE = { 'console-port': undefined, 'no-console': true }
const NO_LAUNCHER =
  'Cannot add a node, because all nodes run on Apache Kafka and no Samsa process is ' +
  "managing the cluster. First move one node back to Samsa with 'samsa cluster " +
  "hand-over --back NODE'."

function localProcesses(context: CommandContext, directory: string): Processes {
  return {
    samsa: (id, events) => startProcess(context, directory, id, events),
    apache: (id, events) => startApache(directory, id, events),
    find: (id, events) => findApache(directory, id, events),
  }
}

/** Commands that write the plan or rely on it. They are rejected while a node is being swapped. */
const EXCLUSIVE_COMMANDS: readonly Command['name'][] = ['swap', 'leave', 'add']
/** Commands that start a node. */
const STARTING: readonly Command['name'][] = ['restart', 'swap', 'add']
const DIRECTORY_CHECK_MS = 1000
/** While no node runs, the directory may be away for this many checks, as during a backup. */
const MAX_IDLE_MISSES = 60

export class Launcher {
  readonly #context: CommandContext
  readonly #options: LaunchOptions
  #plan: ClusterPlan
  readonly #nodes: ClusterNodes
  #stop: (how: string) => void = () => undefined
  /**
   * Whether the launcher stops the nodes when it exits or leaves them running. It leaves them
   * running after a complete hand-over to Apache Kafka.
   */
  #nodesOnExit: 'stops' | 'leaves' = 'stops'
  /** The node that is being moved to another program or address. */
  #swappingNodeId: number | undefined
  /**
   * A node was rolled back, but cluster.json could not be written, for example because the disk was
   * full. The file may be out of date, so the write is retried.
   */
  #isPlanUnsaved = false
  #directoryMisses = 0
  #printsEvents = false
  #server: Control | undefined
  #failure: StartFailure | undefined
  #console: ConsolePort | undefined
  #token: PortToken | undefined

  constructor(
    context: CommandContext,
    options: LaunchOptions,
    plan: ClusterPlan,
    processes = localProcesses(context, options.directory),
  ) {
    this.#context = context
    this.#options = options
    this.#plan = plan
    this.#nodes = new ClusterNodes({
      clock: context.clock,
      start: (id, events) => {
        if (this.#plan.apache?.[id] !== undefined) return processes.apache(id, events)
        if (this.#plan.joined?.includes(id))
          formatAddedVoter(context, options.directory, this.#plan, id)
        return processes.samsa(id, events)
      },
      find: processes.find,
      changed: (node, text) => {
        if (this.#printsEvents) context.log(`[node ${node}] ${printable(text)}\n`)
      },
      warned: (node, warning) =>
        this.#report(
          { event: 'warning', node, ...warning },
          `Warning: ${formatFinding(warning, '')}`,
        ),
      lost: (id, how, why) => {
        if (this.#stopIfDirectoryLost()) return
        this.#report(
          { event: 'lost', node: id, how },
          `Node ${id} exited (${how}): ${why}\nRun 'samsa cluster restart ${id}' to start ` +
            'it again.',
        )
      },
    })
  }

  async run(stopSignal: Promise<string>): Promise<number> {
    const { directory } = this.#options
    const request = new Promise<string>((resolve) => {
      this.#stop = resolve
    })
    const socket = controlSocket(directory)
    // Remove the socket file that a killed launcher may have left behind.
    if (socket.isFile) removeFile(this.#context.fs, socket.address)
    this.#server = await serveCommands(directory, (command) => this.execute(command))
    const checks = setInterval(
      () => this.#stopIfDirectoryLost(MAX_IDLE_MISSES),
      DIRECTORY_CHECK_MS,
    ).unref()
    let exitCode = 0
    const ids = nodeIds(this.#plan)
    const wereRunning = ids.filter((id) => this.#nodes.adopt(id))
    if (isHandedOver(this.#plan) && wereRunning.length > 0) this.#nodesOnExit = 'leaves'
    try {
      const started = this.startAll()
      const first = await Promise.race([started, stopSignal, request])
      if (typeof first !== 'string') await this.#serve(Promise.race([stopSignal, request]))
      // Nodes that are still starting are stopped with the others, so their failure is ignored.
      started.catch(() => undefined)
      if (this.#failure !== undefined) throw this.#failure
    } catch (error) {
      if (!(error instanceof StartFailure)) throw error
      const message = withDataDirOption(error.message, directory)
      this.#context.error(`samsa: ${withProgramName(message, this.#context.program)}\n`)
      exitCode = error.exitCode
    } finally {
      clearInterval(checks)
      this.#console?.close()
      await this.#options.registry?.close()
      this.#retryPlanWrite()
      if (this.#nodesOnExit === 'leaves') this.#nodes.releaseAll()
      await this.#nodes.stopAll()
      this.#server.close()
    }
    if (this.#nodesOnExit === 'stops') this.#report({ event: 'stopped' }, 'All nodes have stopped.')
    else this.#report({ event: 'left', nodes: ids }, handedOverText(directory, ids))
    return exitCode
  }

  /**
   * Stops the cluster and returns true if its directory is gone. Without its directory, no node can
   * be restarted and no command can reach the launcher.
   */
  #stopIfDirectoryLost(maxIdleMisses = 0): boolean {
    if (this.#server === undefined) return false
    const directory = path.resolve(this.#options.directory)
    const isIdle = this.#nodes.list().every(({ pid }) => !pid)
    if (this.#server.isReachable() && existsSync(directory)) this.#directoryMisses = 0
    // Nodes that are still running prove that only the socket was removed.
    const isEmptied = !this.#server.isReachable() && isIdle
    try {
      statSync(directory)
      if (!isEmptied) return false
    } catch (error) {
      if (!GONE.has(codeOf(error))) return false
    }
    if (isIdle && !this.#server.isDeleted() && this.#directoryMisses++ < maxIdleMisses) {
      const text = `${directory} is gone. The launcher exits unless it is back within a minute.`
      if (this.#directoryMisses === 1) this.#context.error(notice(text))
      return false
    }
    const { message } = new DirectoryLostError(directory)
    this.#failure = new StartFailure(`Stopping the cluster, because ${message}.`)
    this.#stop('directory lost')
    return true
  }

  async startAll(): Promise<void> {
    await Promise.all(nodeIds(this.#plan).map((id) => this.#nodes.start(id)))
  }

  /**
   * Seeds and serves the cluster once all nodes are up, until `end` settles. Returns early if
   * seeding does not complete, or if nothing is left to do after a hand-over.
   */
  async #serve(end: Promise<unknown>): Promise<void> {
    const { whenReady, seed, registry } = this.#options
    if (isHandedOver(this.#plan)) this.#nodesOnExit = 'leaves'
    const serve =
      registry && (await Promise.race([registry.start(this.#plan), end.then(() => null)]))
    if (serve === null || (seed !== undefined && !(await seed(this.#plan, end, serve)))) return
    if (this.#nodesOnExit === 'leaves' && (whenReady ?? registry) === undefined) return
    this.#console = await this.#openConsole()
    if (whenReady === undefined) this.#announce()
    void this.#updateMinIsr().then(() => this.#increaseReplication())
    const work = whenReady?.()
    // Ignore a failure that is caused by the shutdown itself.
    work?.catch(() => undefined)
    await Promise.race([work?.then(() => end) ?? end, end])
  }

  /**
   * Executes a single command without opening the control socket. Starts a node only if the command
   * names it. Afterwards, detaches from the node processes without stopping them.
   */
  async executeOnce(command: Command): Promise<unknown> {
    try {
      // A restart that has to wait for a quorum replies early, and the old process must have exited
      // by then.
      if (command.name === 'restart') await this.execute({ ...command, name: 'stop' })
      return await this.execute(command)
    } finally {
      this.#nodes.releaseAll()
    }
  }

  async execute(command: Command): Promise<unknown> {
    const { name, node = -1, voter = false } = command
    for (const id of nodeIds(this.#plan)) this.#nodes.adopt(id)
    this.#retryPlanWrite()
    const isAboutSwapped = node === this.#swappingNodeId && (name === 'restart' || name === 'stop')
    if (
      this.#swappingNodeId !== undefined &&
      (isAboutSwapped || EXCLUSIVE_COMMANDS.includes(name))
    ) {
      throw usageFailure(
        `Node ${this.#swappingNodeId} is being restarted by 'samsa cluster hand-over'. Wait ` +
          'until it is running again.',
      )
    }
    if (STARTING.includes(name)) rejectIfRetired(this.#context.fs, this.#options.directory)
    switch (name) {
      case 'status':
        return this.#status()
      case 'kill':
        await this.#nodes.kill(node)
        return this.#logAndReply({ event: 'killed', node }, `Node ${node} was killed.`)
      case 'pause':
        this.#nodes.pause(node)
        return this.#logAndReply({ event: 'paused', node }, `Node ${node} is paused.`)
      case 'resume':
        this.#nodes.resume(node)
        return this.#logAndReply({ event: 'resumed', node }, `Node ${node} has resumed.`)
      case 'restart':
        return this.#restart(node)
      case 'add':
        return voter ? this.#addVoter() : this.#add()
      case 'swap':
        return this.#swap(node, command)
      case 'leave':
        if (!isHandedOver(this.#plan))
          throw usageFailure(
            "The 'samsa cluster start' process cannot exit yet, because some nodes have not " +
              'been handed over to Apache Kafka.',
          )
        this.#nodesOnExit = 'leaves'
        this.#stop('leave')
        return { event: 'left', text: handedOverText(this.#options.directory, nodeIds(this.#plan)) }
      case 'stop':
        return command.node === undefined ? this.#stopAll() : this.#stopOne(node)
    }
  }

  #retryPlanWrite(): void {
    if (!this.#isPlanUnsaved || this.#swappingNodeId !== undefined) return
    const place = { fs: this.#context.fs, directory: this.#options.directory }
    this.#isPlanUnsaved = tryWritePlan(place, this.#plan) !== undefined
  }

  async #stopAll(): Promise<unknown> {
    this.#nodesOnExit = 'stops'
    await this.#options.registry?.close()
    await this.#nodes.stopAll()
    this.#stop('stop')
    return { event: 'stopped', text: 'All nodes have stopped.' }
  }

  async #stopOne(node: number): Promise<unknown> {
    await this.#nodes.stop(node)
    return this.#logAndReply({ event: 'node stopped', node }, `Node ${node} has stopped.`)
  }

  async #swap(node: number, target: Command): Promise<unknown> {
    const { fs, clock } = this.#context
    const { directory, whenReady } = this.#options
    const usePlan = (plan: ClusterPlan): void => {
      this.#plan = plan
    }
    const unwritten = (): void => {
      this.#isPlanUnsaved = true
    }
    this.#swappingNodeId = node
    // Samsa nodes exit with the launcher, and the Apache Kafka nodes should not keep running
    // without them.
    this.#nodesOnExit = 'stops'
    const wasHandedOver = isHandedOver(this.#plan)
    try {
      await swap(
        { fs, clock, directory, nodes: this.#nodes, usePlan, unwritten },
        this.#plan,
        node,
        target,
      )
    } catch (error) {
      if (wasHandedOver) this.#nodesOnExit = 'leaves'
      throw error
    } finally {
      this.#swappingNodeId = undefined
    }
    if (target.host !== undefined && this.#plan.hosts === undefined) await this.#reopenConsole()
    const { program, address } = this.#status().nodes.find(({ id }) => id === node)!
    const event = { event: 'swapped', node, program, address }
    const text = `Node ${node} is now running on ${program} at ${address}.`
    // A hand-over in this terminal prints its own progress.
    return whenReady === undefined ? this.#logAndReply(event, text) : { ...event, text }
  }

  /**
   * Restarts a node. Without a quorum it would never become ready, so the reply is then sent early
   * and names a node that has to be started.
   */
  async #restart(node: number): Promise<unknown> {
    const planned = this.#status()
    const restarted = this.#nodes.restart(node)
    // The failure is handled below, possibly after a request.
    restarted.catch(() => undefined)
    const isUp = ({ id, state }: NodeStatus): boolean =>
      id === node || state === 'running' || state === 'starting'
    const isShort = planned.nodes.some((one) => one.votes && !isUp(one))
    const all = (isShort && this.#plan.joined ? await this.#withRealVoters() : planned).nodes
    const voters = all.filter(({ votes }) => votes)
    const count = voters.filter(isUp).length
    const text = `Node ${node} is running again.`
    const isRejected = !all.some(({ id, isByHand }) => id === node && isByHand !== true)
    if (count > voters.length / 2 || isRejected) {
      await restarted
      return this.#logAndReply({ event: 'restarted', node }, text)
    }
    restarted.then(
      () => this.#report({ event: 'restarted', node }, text),
      (error: unknown) => {
        const why = error instanceof StartFailure ? error.message : String(error)
        this.#report({ event: 'not restarted', node, why }, why)
      },
    )
    const missing = voters.find((voter) => !isUp(voter))!
    const go = `samsa cluster ${missing.state === 'paused' ? 'resume' : 'restart'} ${missing.id}`
    return this.#logAndReply(
      { event: 'waiting', node },
      `Node ${node} is waiting for a quorum: only ${count} of ${voters.length} controllers are ` +
        `running. Run '${go}' to bring another controller back online.`,
    )
  }

  /** A voter may have been removed since it was started as one. */
  async #withRealVoters(): Promise<LauncherStatus> {
    const observer = new (await import('./view.ts')).Observer(this.#context)
    const { status } = await observer.look(this.#status()).finally(() => observer.close())
    return status
  }

  /**
   * Updates min.insync.replicas in the cluster metadata. With eligible leader replicas (KIP-966),
   * the setting is stored there, and the value in the properties files has no effect.
   */
  async #updateMinIsr(): Promise<void> {
    const { directory } = this.#options
    const isChanged = changedKeys(this.#options).has('min.insync.replicas')
    if (this.#plan.growing === undefined && !isChanged) return
    const { clock, network } = this.#context
    const minimum = minIsrOf(this.#plan, directory)
    try {
      const { alterMinIsr } = await import('./min-isr.ts')
      const environment = { network: await network(), clock }
      const before = await alterMinIsr(environment, this.#addresses(), minimum)
      if (before === undefined) return
      const text = `Changed min.insync.replicas in the cluster metadata to ${minimum} (before: ${before}).`
      this.#report({ event: 'altered', 'min.insync.replicas': minimum, before }, text)
    } catch (error) {
      const why = isError(error) ? error.message : String(error)
      const text = `Could not set min.insync.replicas to ${minimum} (${why}).`
      this.#report({ event: 'not altered', why }, text)
    }
  }

  /**
   * Returns the client addresses of the first voters (at most three), which are the bootstrap
   * servers for the launcher's admin requests.
   */
  #addresses(): Address[] {
    return this.#replicaNodeIds().map((id) => clientAddress(this.#plan, id))
  }

  #replicaNodeIds(): number[] {
    return nodeIds(this.#plan).slice(0, Math.min(this.#plan.voters, 3))
  }

  /**
   * Adds replicas to the partitions of a former single broker. Every start retries this until it
   * has succeeded.
   */
  async #increaseReplication(): Promise<void> {
    if (this.#plan.growing === undefined) return
    const { fs, clock, pause, network } = this.#context
    const { first } = this.#plan
    const nodes = this.#replicaNodeIds()
    try {
      const { increaseReplication } = await import('./widen.ts')
      const environment = { network: await network(), clock, pause }
      const count = await increaseReplication(environment, this.#addresses(), nodes)
      const { growing: _growing, ...plan } = this.#plan
      this.#plan = plan
      writePlan(fs, this.#options.directory, plan, { ids: [] })
      const text =
        `Increased the replication factor to ${nodes.length} for the ${count} partitions ` +
        `that node ${first} had as a single broker.`
      this.#report({ event: 'grown', partitions: count, replicas: nodes.length }, text)
    } catch (error) {
      const why = isError(error) ? error.message : String(error)
      const text =
        `Could not increase the replication factor of the topics that node ${first} had as a ` +
        `single broker (${why}). Samsa will try again the next time the cluster starts.`
      this.#report({ event: 'not grown', why }, text)
    }
  }

  async #add(): Promise<unknown> {
    const { nodes, first } = this.#plan
    if (nodes >= MAX_NODES)
      throw usageFailure(`Cannot add a node: a local cluster is limited to ${MAX_NODES} nodes.`)
    const id = first + nodes
    this.#plan = { ...this.#plan, nodes: nodes + 1 }
    await this.#startAdded(id)
    const address = addressText(clientAddress(this.#plan, id))
    const text =
      `Node ${id} has joined at ${address} as a broker. It is not a voter in the controller ` +
      'quorum.'
    return this.#logAndReply({ event: 'added', node: id, address }, text)
  }

  /**
   * Adds a node to the controller quorum permanently. From then on it counts toward the majority.
   */
  async #addVoter(): Promise<unknown> {
    const { nodes, first, joined = [] } = this.#plan
    const voting = nodeIds(this.#plan).filter((id) => isVotingNode(this.#plan, id))
    if (nodes >= MAX_NODES)
      throw usageFailure(`Cannot add a node: a local cluster is limited to ${MAX_NODES} nodes.`)
    if (voting.length >= MAX_VOTERS) {
      throw usageFailure(
        `A local cluster is limited to ${MAX_VOTERS} voters. Add the node without --voter.`,
      )
    }
    const { clock, pause, network } = this.#context
    const bootstrap = voting.map((id) => clientAddress(this.#plan, id))
    const clientOptions = { network: await network(), clock, pause, bootstrap }
    await enableDynamicQuorum(clientOptions)
    const id = first + nodes
    this.#plan = { ...this.#plan, nodes: nodes + 1, joined: [...joined, id] }
    await this.#startAdded(id)
    const count = await addVoter(clientOptions, id, controllerAddress(this.#plan, id))
    const address = addressText(clientAddress(this.#plan, id))
    const text = `Node ${id} has joined at ${address}. The controller quorum now has ${count} voters.`
    return this.#logAndReply({ event: 'added', node: id, address, votes: true }, text)
  }

  async #startAdded(id: number): Promise<void> {
    const { directory } = this.#options
    keepUserFiles(this.#context, [settingsFile(directory, id)], GENERATED_SETTINGS)
    writePlan(this.#context.fs, directory, this.#plan, { ids: [id] })
    await this.#nodes.start(id)
  }

  #status(): LauncherStatus {
    const { clusterId } = this.#plan
    const nodes = this.#nodes.list().map(({ id, state, pid = null, isByHand }) => {
      const address = addressText(clientAddress(this.#plan, id))
      const apache = this.#plan.apache?.[id]
      const node = { id, address, state, pid, votes: isVotingNode(this.#plan, id) }
      if (isByHand !== true) return { ...node, program: programName(apache) }
      return { ...node, program: APACHE_KAFKA, isByHand }
    })
    const { directory, registry } = this.#options
    return { clusterId, directory, nodes, ...(registry && { schemaRegistryUrl: registry.url }) }
  }

  /** Logs the event and returns it as the reply to the `samsa cluster` command that caused it. */
  #logAndReply(event: object, text: string): unknown {
    this.#report(event, text)
    return { ...event, text }
  }

  #report(event: object, text: string): void {
    const { json, directory } = this.#options
    const { log, program } = this.#context
    log(
      `${json ? JSON.stringify(event) : withProgramName(withDataDirOption(text, directory), program)}\n`,
    )
  }

  /**
   * Opens one web console for all nodes. It runs in the launcher, so it survives the loss of any
   * node.
   */
  #openConsole(requested = this.#options.console): Promise<ConsolePort | undefined> {
    const config = configOf(this.#plan, this.#options.directory, this.#plan.first)
    const { port } = clientAddress(this.#plan, this.#plan.first)
    const isSecured = config.listeners.find((one) => one.port === port)?.protocol !== 'PLAINTEXT'
    const commandConfig = isSecured ? this.#options.console['command-config'] : undefined
    const holdsCredentials = isSecured && hasCredentials(this.#context.clientProperties)
    this.#token ??= consoleToken(this.#context, holdsCredentials, config.get('samsa.token'))
    return openConsole(this.#context, requested, {
      config,
      commandConfig,
      // A secured registry needs the user's own login.
      registry: isSecured ? undefined : this.#options.registry?.url,
      token: this.#token?.text,
      addresses: nodeIds(this.#plan).map((id) => clientAddress(this.#plan, id)),
      queryNodes: (query) => {
        if (query.about !== 'programs') return this.#nodes.query(query)
        for (const id of nodeIds(this.#plan)) this.#nodes.adopt(id)
        const nodes = this.#status().nodes.map(({ id, program }) => ({ id, program }))
        return Promise.resolve([{ nodes }])
      },
      host: '127.0.0.1',
    })
  }

  /** Reopens the console on the same port after the nodes' addresses have changed. */
  async #reopenConsole(): Promise<void> {
    if (this.#console === undefined) return
    const { port } = this.#console
    this.#console.close()
    this.#console = await this.#openConsole({ 'console-port': `${port}`, 'no-console': false })
  }

  #announce(): void {
    const consolePort = this.#console?.port
    const status = this.#status()
    const took = Math.round(this.#context.uptime())
    const file = this.#options.console['command-config']
    const addOns =
      this.#plan.nodes === 1 ? `\n${addOnCommands(this.#plan, status.directory, file)}\n` : ''
    const { schemaRegistryUrl } = status
    const more =
      schemaRegistryUrl === undefined ? addOns : `\nSchema registry: ${schemaRegistryUrl}\n`
    const password = consolePort !== undefined && this.#token?.isNew ? this.#token.text : undefined
    const text = readyText(status, took, { port: consolePort, password }, file) + more
    this.#report({ event: 'ready', ...status, consolePort, password, took }, text)
    this.#printsEvents = !this.#options.json
    if (this.#printsEvents) this.#context.limitLog()
  }
}
