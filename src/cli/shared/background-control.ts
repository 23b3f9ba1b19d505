// The requests that `samsa status` and `samsa stop` send to a background broker. They reach the
// broker only through its control socket and never signal a process ID, which could be stale. After
// an upgrade, the new `samsa stop` may have to stop a broker of the previous release.
import { CONTROL_SOCKET } from '../../../storage/directory/background-files.ts'
import type { BrokerDetails } from './context.ts'
import { localSocket } from '../../platform/local-socket.ts'
import { type ControlChannel, sendRequest } from '../process/control-channel.ts'

export interface BrokerRequest {
  readonly name: 'status' | 'stop'
}

/** The reply to `status`. The details are present once the broker has been ready. */
export interface BrokerStatus extends Partial<BrokerDetails> {
  readonly state: 'starting' | 'running' | 'stopping'
  readonly pid: number
  readonly version: string
  readonly uptimeMs: number
  readonly inMemory: boolean
}

/** The reply to `stop`, which is sent after the broker has released its ports and its files. */
export interface StopResult {
  readonly pid: number
  readonly exitCode: number
}

/** The fields of the reply of `samsa cluster start` to `status` that other commands need. */
interface ClusterStatus {
  readonly nodes: readonly { readonly address: string; readonly state: string }[]
  readonly schemaRegistryUrl?: string
}

export const CLUSTER_SOCKET = 'control.sock'
export const STATUS_TIMEOUT_MS = 5000
export const STOP_TIMEOUT_MS = 60_000

/** Throws StartFailure if the path is too long for a socket. */
export function brokerChannel(directory: string): ControlChannel {
  const { address } = localSocket(process.platform, directory, CONTROL_SOCKET)
  return { address, owner: 'background broker' }
}

/** Like `brokerChannel`, for the launcher of a cluster. */
export function clusterChannel(directory: string): ControlChannel {
  const { address } = localSocket(process.platform, directory, CLUSTER_SOCKET)
  return { address, owner: "'samsa cluster start' process" }
}

/** Returns undefined if no cluster is running. Rejects like `sendRequest`. */
export async function requestClusterStatus(directory: string): Promise<ClusterStatus | undefined> {
  const response = await sendRequest(
    clusterChannel(directory),
    { name: 'status' },
    STATUS_TIMEOUT_MS,
  )
  return response as ClusterStatus | undefined
}

/** Returns undefined if no background broker is running. Rejects like `sendRequest`. */
export async function requestStatus(directory: string): Promise<BrokerStatus | undefined> {
  const request: BrokerRequest = { name: 'status' }
  const response = await sendRequest(brokerChannel(directory), request, STATUS_TIMEOUT_MS)
  return response as BrokerStatus | undefined
}

/** Returns undefined if no background broker is running. Rejects like `sendRequest`. */
export async function requestStop(directory: string): Promise<StopResult | undefined> {
  const request: BrokerRequest = { name: 'stop' }
  const response = await sendRequest(brokerChannel(directory), request, STOP_TIMEOUT_MS)
  return response as StopResult | undefined
}
