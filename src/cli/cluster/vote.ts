// Helps `samsa cluster` add a voter to the controller quorum. It enables the dynamic quorum
// (kraft.version 1) that this requires, and adds the node once, so that it does not join again
// after it was removed.
import type { Clock } from '../../../base/clock.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { type Client, connectClient } from '../../client/index.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { formatDirectory } from '../../broker/controller/format.ts'
import type { Address, Network } from '../../net/network.ts'
import type { CommandContext } from '../shared/context.ts'
import { updateFeatures } from '../../client/admin/features.ts'
import { addRaftVoter, describeQuorum } from '../../client/admin/quorum.ts'
import { type ClusterPlan, configOf } from './plan.ts'

export interface QuorumAccess {
  readonly network: Network
  readonly clock: Clock
  readonly bootstrap: readonly Address[]
  pause(ms: number): Promise<void>
}

const POLL_INTERVAL_MS = 200
const TIMEOUT_MS = 60_000
const ADD_TIMEOUT_MS = 10_000

/**
 * Upgrades the cluster to a dynamic quorum. Rejects with StartFailure if the response has an error
 * code.
 */
export async function enableDynamicQuorum(requesting: QuorumAccess): Promise<void> {
  const response = await withClient(requesting, (client) =>
    updateFeatures(client, [['kraft.version', 1]]),
  )
  if (response.errorCode === errors.NONE) return
  const why = response.errorMessage ?? errorName(response.errorCode)
  throw new StartFailure(
    `Cannot enable the dynamic controller quorum by upgrading kraft.version to 1 (${why}). ` +
      'Check that all controllers are running.',
    EXIT_FAILURE,
  )
}

/** Without this format, a controller with a new directory would start a cluster of its own. */
export function formatAddedVoter(
  { fs, clock, random }: Pick<CommandContext, 'fs' | 'clock' | 'random'>,
  cluster: string,
  plan: ClusterPlan,
  nodeId: number,
): void {
  const directory = configOf(plan, cluster, nodeId).metadataDirectory
  // The node itself reports a directory that has lost only some of its files.
  if (fs.stat(directory) !== undefined && fs.readdir(directory).length > 0) return
  formatDirectory({
    fs,
    clock,
    random,
    directory,
    clusterId: plan.clusterId,
    nodeId,
    isObserver: true,
  })
}

/** Makes a running controller a voter, and counts the voters. Rejects with StartFailure. */
export function addVoter(
  requesting: QuorumAccess,
  voterId: number,
  address: Address,
): Promise<number> {
  return withClient(requesting, async (client) => {
    const until = requesting.clock.monotonic() + TIMEOUT_MS
    let why = 'it does not fetch the metadata log'
    while (requesting.clock.monotonic() < until) {
      const { currentVoters = [], observers = [] } = (await describeQuorum(client)).state ?? {}
      if (currentVoters.some(({ replicaId }) => replicaId === voterId)) return currentVoters.length
      const observer = observers.find(({ replicaId }) => replicaId === voterId)
      if (observer !== undefined) {
        const { errorCode, errorMessage } = await addRaftVoter(client, {
          timeoutMs: ADD_TIMEOUT_MS,
          voterId,
          voterDirectoryId: observer.replicaDirectoryId,
          listeners: [{ name: 'CONTROLLER', ...address }],
        })
        why = errorMessage ?? errorName(errorCode)
      }
      await requesting.pause(POLL_INTERVAL_MS)
    }
    throw new StartFailure(
      `Node ${voterId} is running, but has not joined the controller quorum (${why}).`,
      EXIT_FAILURE,
    )
  })
}

async function withClient<Value>(
  requesting: QuorumAccess,
  use: (client: Client) => Promise<Value>,
): Promise<Value> {
  const client = await connectClient({ ...requesting, clientId: 'samsa-cluster' })
  try {
    return await use(client)
  } finally {
    await client.close()
  }
}
