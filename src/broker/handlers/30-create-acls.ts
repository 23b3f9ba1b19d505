// CreateAcls: forwards new ACLs to the controller (KIP-140, KIP-290).
import type { CreateAcls } from '../../../protocol/api/30-create-acls.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import { closeOnUnknown, NO_AUTHORIZER } from './29-describe-acls.ts'
import { sendToController, isHandledRemotely } from './controller/send-to-controller.ts'
import { handleCall } from './controller/call-handlers.ts'
import type { DeferredResponse } from './dispatch/handler.ts'

type Response = ResponseDraft<typeof CreateAcls>

export const createAcls = handleCall(
  'createAcls',
  (context, request): Response | DeferredResponse<Response> => {
    const codes = request.creations.flatMap((acl) => {
      return [acl.resourceType, acl.resourcePatternType, acl.operation, acl.permissionType]
    })
    if (codes.includes(0)) return closeOnUnknown(context)
    if (context.node.authorizer !== null || isHandledRemotely(context)) {
      return sendToController(context, 'createAcls', request)
    }
    return { throttleTimeMs: 0, results: request.creations.map(() => NO_AUTHORIZER) }
  },
)
