// The requests that commands send to the broker of `samsa start`. They reach the broker only
// through its control socket and never signal a process ID, which could be stale. After an upgrade,
// the new `samsa stop` may have to stop a broker of the previous release.
import { CONTROL_SOCKET } from '../../../storage/directory/background-files.ts'
import { join } from '../../../storage/fs/path.ts'
import { exists } from '../../project/folder.ts'
import type { BrokerDetails, CommandContext } from './context.ts'
import { localSocket } from '../../platform/local-socket.ts'
import { type ControlChannel, mayBeListening, sendRequest } from '../process/control-channel.ts'

export type BrokerRequest =
  | { readonly name: 'status' | 'launch' | 'seed' }
  /** Asks a broker in the foreground to leave the control socket to another broker. */
  | { readonly name: 'release' }
  | { readonly name: 'stop'; readonly next?: NextStart | undefined }

/** Makes a broker in the foreground start again in its own process, after it has stopped. */
export interface NextStart {
  readonly command: 'restart' | 'reset'
  /** All variables that are to configure the broker. */
  readonly variables: Launch['variables']
}

/** The reply to `launch`, which says how the broker was started. */
export interface Launch {
  /** The arguments of `samsa start`. */
  readonly words: readonly string[]
  /** The environment variables that configure the broker. */
  readonly variables: Readonly<Record<string, string>>
  readonly workingDirectory: string
  /** A hash of each option and configuration key that is set, by name. */
  readonly settings: Readonly<Record<string, string>>
  /** All ports on which the broker listens. */
  readonly ports: readonly number[]
  /** The distinct IDs of the clients that are connected now. */
  readonly clientIds: readonly string[]
}

/** The reply to `seed`, which applies the broker's seed folder again. */
export type SeedLog = readonly { readonly level: 'info' | 'warn'; readonly message: string }[]

/** The reply to `status`. The details are present once the broker has been ready. */
export interface BrokerStatus extends Partial<BrokerDetails> {
  readonly state: 'starting' | 'running' | 'stopping'
  readonly pid: number
  readonly version: string
  readonly uptimeMs: number
  readonly inMemory: boolean
  readonly isForeground?: boolean
  /** An absolute path. It differs from the socket's directory if samsa.yaml has `data-dir`. */
  readonly dataDirectory?: string
}

/** The reply to `stop`, which is sent after the broker has released its ports and its files. */
export interface StopResult {
  readonly pid: number
  readonly exitCode: number
  /** The process is in the foreground, and starts the broker again. */
  readonly staysAlive?: boolean
}

/** The fields of the reply of `samsa cluster start` to `status` that other commands need. */
interface ClusterStatus {
  readonly nodes: readonly { readonly address: string; readonly state: string }[]
  readonly schemaRegistryUrl?: string
}

export const CLUSTER_SOCKET = 'control.sock'
export const STATUS_TIMEOUT_MS = 5000
/** For a command that cannot continue without the reply. A broker that recovers a log is silent. */
export const BUSY_TIMEOUT_MS = 30_000
export const STOP_TIMEOUT_MS = 60_000

/** Throws StartFailure if the path is too long for a socket. */
export function brokerChannel(directory: string): ControlChannel {
  const { address } = localSocket(process.platform, directory, CONTROL_SOCKET)
  return { address, owner: 'broker' }
}

/** Like `brokerChannel`, for the launcher of a cluster. */
export function clusterChannel(directory: string): ControlChannel {
  const { address } = localSocket(process.platform, directory, CLUSTER_SOCKET)
  return { address, owner: "'samsa cluster start' process" }
}

/**
 * Checks the files first, because a sandbox may deny Unix sockets even if nothing listens. On
 * Windows the socket is a named pipe, so `otherFile` shows that the process may be there.
 */
export function mayListen(context: CommandContext, socketFile: string, otherFile: string): boolean {
  return exists(context, process.platform === 'win32' ? otherFile : socketFile)
}

/** Sends no request, so it does not wait for a broker that is busy. */
export async function isBrokerListening(context: CommandContext, directory: string) {
  const isPossible = mayListen(context, join(directory, CONTROL_SOCKET), directory)
  return isPossible && mayBeListening(brokerChannel(directory))
}

/** Returns undefined if no cluster is running. Rejects like `sendRequest`. */
export async function requestClusterStatus(directory: string): Promise<ClusterStatus | undefined> {
  const response = await sendRequest(clusterChannel(directory), { name: 'status' }, BUSY_TIMEOUT_MS)
  return response as ClusterStatus | undefined
}

/** This and the following requests return undefined if no broker listens. See `sendRequest`. */
export function requestStatus(
  directory: string,
  timeoutMs = STATUS_TIMEOUT_MS,
): Promise<BrokerStatus | undefined> {
  return ask(directory, { name: 'status' }, timeoutMs)
}

export function requestLaunch(directory: string): Promise<Launch | undefined> {
  return ask(directory, { name: 'launch' }, BUSY_TIMEOUT_MS)
}

/** There is no timeout, because seeding takes as long as the data requires. */
export function requestSeed(directory: string): Promise<SeedLog | undefined> {
  return ask(directory, { name: 'seed' }, 0)
}

export function requestRelease(directory: string): Promise<unknown> {
  return ask(directory, { name: 'release' }, STATUS_TIMEOUT_MS)
}

export function requestStop(directory: string, next?: NextStart): Promise<StopResult | undefined> {
  return ask(directory, { name: 'stop', next }, STOP_TIMEOUT_MS)
}

async function ask<Reply>(directory: string, request: BrokerRequest, timeoutMs: number) {
  return (await sendRequest(brokerChannel(directory), request, timeoutMs)) as Reply | undefined
}
