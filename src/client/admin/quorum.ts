// Describes the controller quorum, and adds and removes its voters.
import type { Uuid } from '../../../base/uuid.ts'
import { DescribeQuorum } from '../../../protocol/api/55-describe-quorum.ts'
import { AddRaftVoter } from '../../../protocol/api/80-add-raft-voter.ts'
import { RemoveRaftVoter } from '../../../protocol/api/81-remove-raft-voter.ts'
import { METADATA_LOG } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestDraft, ResponseOf } from '../../../protocol/schema/message.ts'
import { Client, type SendOptions } from '../client.ts'
import type { AdminResult } from './requests.ts'
import { sendAdmin } from './retries.ts'
import { temporaryErrorIn } from '../temporary-errors.ts'

type Response = ResponseOf<typeof DescribeQuorum>
export type QuorumState = Response['topics'][number]['partitions'][number]

export interface Quorum {
  readonly errorCode: number
  /** Defined if `errorCode` is NONE, and after some errors. */
  readonly state: QuorumState | undefined
  /** The listeners of the voters. */
  readonly nodes: Response['nodes']
}

export async function describeQuorum(client: Client, options?: SendOptions): Promise<Quorum> {
  const { errorCode, topics, nodes } = await sendAdmin(client, DescribeQuorum, METADATA_LOG, {
    ...options,
    errorOf: (response) => {
      const code = temporaryErrorIn(response)
      // A controller that does not lead the quorum says so, and names the leader that it knows.
      return code === errors.NOT_LEADER_OR_FOLLOWER ? errors.NONE : code
    },
  })
  const state = topics[0]?.partitions[0]
  return { errorCode: errorCode || (state?.errorCode ?? errors.UNKNOWN_SERVER_ERROR), state, nodes }
}

export function addRaftVoter(
  client: Client,
  voter: Omit<RequestDraft<typeof AddRaftVoter>, 'clusterId'>,
): Promise<AdminResult> {
  return sendAdmin(client, AddRaftVoter, { clusterId: null, ...voter }, { isOnce: true })
}

export function removeRaftVoter(
  client: Client,
  voterId: number,
  voterDirectoryId: Uuid,
): Promise<AdminResult> {
  return sendAdmin(
    client,
    RemoveRaftVoter,
    { clusterId: null, voterId, voterDirectoryId },
    { isOnce: true },
  )
}
