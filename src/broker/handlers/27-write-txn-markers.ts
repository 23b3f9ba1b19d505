// WriteTxnMarkers: writes commit or abort markers to partitions that this broker leads. The request
// comes from another broker's transaction coordinator or from an administrator.
import { WriteTxnMarkers } from '../../../protocol/api/27-write-txn-markers.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import type { MarkerOutcome } from '../coordinator/txn/marker-channel-manager.ts'
import { gather } from '../../../base/gather.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { isAuthorizedOnCluster, authorizeOnCluster } from './security/permissions.ts'
import { writeMarkers } from './transactions/write-markers.ts'

type Response = ResponseDraft<typeof WriteTxnMarkers>
type Marker = RequestOf<typeof WriteTxnMarkers>['markers'][number]
type Result = Response['markers'][number]

export const writeTxnMarkers = handle(
  WriteTxnMarkers,
  '1-2',
  (context: RequestContext<Response>, { markers }) => {
    if (
      !isAuthorizedOnCluster(context, 'ALTER') &&
      !authorizeOnCluster(context, 'CLUSTER_ACTION')
    ) {
      const reject = (marker: Marker): Result =>
        resultOf(marker, () => errors.CLUSTER_AUTHORIZATION_FAILED)
      return { markers: markers.map(reject) }
    }
    const later = context.defer()
    gather<Result>(
      markers.map((marker) => (done) => write(context, marker, done)),
      (results) => later.respond({ markers: results }),
    )
    return later
  },
)

function write(
  { node }: RequestContext<Response>,
  marker: Marker,
  done: (result: Result) => void,
): void {
  const { topics, transactionResult: isCommit } = marker
  const partitions = topics.map(({ name, partitionIndexes }) => {
    return { topic: name, partitions: partitionIndexes }
  })
  writeMarkers(node, { ...marker, isCommit }, partitions, (outcome) => {
    done(resultOf(marker, outcome))
  })
}

function resultOf({ producerId, topics }: Marker, outcome: MarkerOutcome): Result {
  const written = topics.map(({ name, partitionIndexes }) => ({
    name,
    partitions: partitionIndexes.map((partitionIndex) => {
      return { partitionIndex, errorCode: outcome(name, partitionIndex) }
    }),
  }))
  return { producerId, topics: written }
}
