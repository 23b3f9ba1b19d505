// Helps `samsa cluster` add a voter to the controller quorum. It enables the dynamic quorum
// (kraft.version 1) that this requires, and waits until the new node has joined on its own.
import type { Clock } from '../../../base/clock.ts'
import { DescribeQuorum } from '../../../protocol/api/55-describe-quorum.ts'
import { UpdateFeatures } from '../../../protocol/api/57-update-features.ts'
import { METADATA_LOG } from '../../../protocol/codes.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import { type Client, connectClient } from '../../client/index.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import type { Address, Network } from '../../net/network.ts'

export interface QuorumAccess {
  readonly network: Network
  readonly clock: Clock
  readonly bootstrap: readonly Address[]
  pause(ms: number): Promise<void>
}

const POLL_INTERVAL_MS = 200
const TIMEOUT_MS = 60_000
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

/** Resolves when the node has become a voter. Rejects with StartFailure on timeout. */
export async function awaitVote(requesting: QuorumAccess, node: number): Promise<void> {
  await withClient(requesting, async (client) => {
    const until = requesting.clock.monotonic() + TIMEOUT_MS
    while (requesting.clock.monotonic() < until) {
      const response = await client.send(DescribeQuorum, METADATA_LOG)
      const voters = response.topics[0]?.partitions[0]?.currentVoters ?? []
      if (voters.some(({ replicaId }) => replicaId === node)) return
      await requesting.pause(POLL_INTERVAL_MS)
    }
    throw new StartFailure(
      `Node ${node} is running, but has not joined the controller quorum yet.`,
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
