// AssignReplicasToDirs: a broker says in which log directories its replicas are.
import { AssignReplicasToDirs } from '../../../protocol/api/73-assign-replicas-to-dirs.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { askActiveController } from './ask-active-controller.ts'
import { handle, type RequestContext } from './handler.ts'

type Request = RequestOf<typeof AssignReplicasToDirs>
type Reply = ResponseDraft<typeof AssignReplicasToDirs>

export const assignReplicasToDirs = handle(
  AssignReplicasToDirs,
  '0',
  (context: RequestContext<Reply>, request: Request) =>
    askActiveController(context, 'assignReplicasToDirs', request),
)
