// Shared handling of the requests that partition leaders and group coordinators send to share
// coordinators (KIP-932). Each share partition in a request is processed separately.
import { gather } from '../../../../base/gather.ts'
import type { Uuid } from '../../../../base/uuid.ts'
import { defaultError } from '../../../../protocol/errors.ts'
import {
  errorResponse,
  type ShareCallKind,
  type ShareExchange,
} from '../../coordinator/share/messages.ts'
import type { DeferredResponse, RequestContext } from '../dispatch/handler.ts'
import { isNode } from '../security/permissions.ts'

interface StateRequest<Kind extends ShareCallKind> {
  readonly groupId: string
  readonly topics: readonly {
    readonly topicId: Uuid
    readonly partitions: readonly ShareExchange[Kind]['request'][]
  }[]
}

interface Result<Kind extends ShareCallKind> {
  readonly topicId: Uuid
  readonly partitions: readonly ShareExchange[Kind]['response'][]
}

interface Response<Kind extends ShareCallKind> {
  readonly results: readonly Result<Kind>[]
}

const REJECTED = defaultError('CLUSTER_AUTHORIZATION_FAILED')

export function shareStateHandler<Kind extends ShareCallKind>(kind: Kind) {
  return (
    context: RequestContext<Response<Kind>>,
    { groupId, topics }: StateRequest<Kind>,
  ): Response<Kind> | DeferredResponse<Response<Kind>> => {
    if (!isNode(context)) {
      const results = topics.map(({ topicId, partitions }) => ({
        topicId,
        partitions: partitions.map(({ partition }) => errorResponse(kind, partition, REJECTED)),
      }))
      return { results }
    }
    // Apache Kafka returns empty results if the group ID is empty or a topic has no partitions.
    const isEmpty = groupId === '' || topics.some(({ partitions }) => partitions.length === 0)
    if (isEmpty) return { results: [] }
    const later = context.defer()
    const { shareStates } = context.node
    gather<Result<Kind>>(
      topics.map(({ topicId, partitions }) => (done) => {
        gather<ShareExchange[Kind]['response']>(
          partitions.map((request) => (onResponse) => {
            const of = { groupId, topicId, partition: request.partition }
            shareStates.submit(kind, of, request, onResponse)
          }),
          (responses) => done({ topicId, partitions: responses }),
        )
      }),
      (results) => later.respond({ results }),
    )
    return later
  }
}
