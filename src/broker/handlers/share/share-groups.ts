// Connects the group coordinator with the share coordinator, which stores the state of share
// partitions (KIP-932). The group coordinator names the states to create or delete, the share
// coordinator applies the change, and the result is reported back.
import { gather } from '../../../../base/gather.ts'
import { errors } from '../../../../protocol/errors.ts'
import { SHARE_VERSION } from '../../controller/features.ts'
import type { Caller } from '../../coordinator/group/messages.ts'
import type {
  PartitionsOfTopic,
  StatesToInitialize,
} from '../../coordinator/group/share/messages.ts'
import type { Node } from '../dispatch/node.ts'
import { offersFeature } from '../dispatch/release-cap.ts'
import { byTopic } from './share-responses.ts'

export function servesShareGroups(node: Pick<Node, 'metadata' | 'releaseCap'>): boolean {
  return offersFeature(node, SHARE_VERSION)
}

/** The maximum length of a member ID, which is the length of a UUID in text form. */
const MAX_MEMBER_ID_LENGTH = 36

export function isMemberId(text: string | null): boolean {
  return text !== null && text !== '' && text.length <= MAX_MEMBER_ID_LENGTH
}

export interface StateResult {
  readonly topicId: string
  readonly partition: number
  readonly errorCode: number
  readonly errorMessage: string | null
}

/**
 * Initializes share partition states. Calls `done` after the results have been reported to the
 * group coordinator.
 */
export function initializeStates(
  node: Node,
  requested: {
    readonly caller: Caller
    readonly groupId: string
    readonly toMake: StatesToInitialize
  },
  done: (results: readonly StateResult[]) => void = () => undefined,
): void {
  const { caller, groupId, toMake } = requested
  if (toMake.length === 0) return done([])
  gather<StateResult>(
    toMake.flatMap(({ topicId, partitions }) =>
      partitions.map((request) => (made) => {
        const { partition } = request
        const of = { groupId, topicId, partition }
        node.sharePersister.call('initialize', of, request, (response) =>
          made({ ...response, topicId }),
        )
      }),
    ),
    (results) => {
      const request = {
        groupId,
        made: byTopic(results.filter(isSuccess)),
        failed: byTopic(results.filter((result) => !isSuccess(result))),
      }
      node.groups.submit('share-states-initialized', groupId, { caller, request }, () =>
        done(results),
      )
    },
  )
}

export function deleteStates(
  node: Node,
  {
    groupId,
    toDelete,
  }: { readonly groupId: string; readonly toDelete: readonly PartitionsOfTopic[] },
  done: (results: readonly StateResult[]) => void,
): void {
  gather<StateResult>(
    toDelete.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => (deleted) => {
        const of = { groupId, topicId, partition }
        node.sharePersister.call('delete', of, { partition }, (response) =>
          deleted({ ...response, topicId }),
        )
      }),
    ),
    done,
  )
}

export function isSuccess({ errorCode }: StateResult): boolean {
  return errorCode === errors.NONE
}
