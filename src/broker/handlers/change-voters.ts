// AddRaftVoter and RemoveRaftVoter: a controller answers as it is, a broker passes the request on
// to the one that leads, which checks what the client may do.
import { errors } from '../../../protocol/errors.ts'
import type { QuorumCalls } from '../controller/remote-controller.ts'
import { askerOf } from './ask-controller.ts'
import type { Later, RequestContext } from './handler.ts'
import { CLUSTER_REFUSED, TIMED_OUT } from './refused-calls.ts'
import { mayOnCluster } from './rights.ts'

type Kind = 'addRaftVoter' | 'removeRaftVoter'

export function changeVoters<Reply>(
  context: RequestContext<Reply>,
  kind: Kind,
  request: QuorumCalls[Kind][0],
): Later<Reply> {
  const later = context.later()
  const tell = (reply: { readonly errorCode: number; readonly errorMessage: string | null }) =>
    later.answer({ throttleTimeMs: 0, ...reply } as Reply)
  const { metadata, quorum } = context.node
  const isController = context.node.isControllerListener(context.connection.listenerName)
  const isHere = isController || metadata.isActive()
  if (isHere && !mayOnCluster(context, 'ALTER')) tell(CLUSTER_REFUSED)
  else if (isHere) quorum.changes[kind](request as never, tell)
  else {
    metadata.changeVoters(kind, request, askerOf(context), (reply) => {
      if (!('refused' in reply)) tell(reply)
      else tell({ ...TIMED_OUT, errorCode: errors.REQUEST_TIMED_OUT })
    })
  }
  return later
}
