// Helps `samsa cluster` add a voter to the controller quorum. It enables the dynamic quorum
// (kraft.version 1) that this requires, and adds the node once, so that it does not join again
// after it was removed.
import type { Clock } from '../../../base/clock.ts'
import { DescribeQuorum } from '../../../protocol/api/55-describe-quorum.ts'
import { UpdateFeatures } from '../../../protocol/api/57-update-features.ts'
import { AddRaftVoter } from '../../../protocol/api/80-add-raft-voter.ts'
import { METADATA_LOG } from '../../../protocol/codes.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { type Client, connectClient } from '../../client/index.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { formatDirectory } from '../../broker/controller/format.ts'
import type { Address, Network } from '../../net/network.ts'
import type { CommandContext } from '../shared/context.ts'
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
const UPGRADE = 1

/**
 * Upgrades the cluster to a dynamic quorum. Rejects with StartFailure if the response has an error
 * code.
 */
export async function enableDynamicQuorum(requesting: QuorumAccess): Promise<void> {
  const feature = { feature: 'kraft.version', maxVersionLevel: 1, upgradeType: UPGRADE }
  const response = await withClient(requesting, (client) =>
    client.send(UpdateFeatures, { timeoutMs: TIMEOUT_MS, featureUpdates: [feature] }),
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
      const quorum = (await client.send(DescribeQuorum, METADATA_LOG)).topics[0]?.partitions[0]
      const { currentVoters = [], observers = [] } = quorum ?? {}
      if (currentVoters.some(({ replicaId }) => replicaId === voterId)) return currentVoters.length
      const observer = observers.find(({ replicaId }) => replicaId === voterId)
      if (observer !== undefined) {
        const { errorCode, errorMessage } = await client.send(AddRaftVoter, {
          clusterId: null,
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
