// DeleteAcls: asks the controller to remove the ACLs that match the filters, and returns the
// removed ACLs.
import type { DeleteAcls } from '../../../protocol/api/31-delete-acls.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import { closeOnUnknown, NO_AUTHORIZER } from './29-describe-acls.ts'
import { sendToController, isHandledRemotely } from './controller/send-to-controller.ts'
import { handleCall } from './controller/call-handlers.ts'
import type { DeferredResponse } from './dispatch/handler.ts'

type Response = ResponseDraft<typeof DeleteAcls>

export const deleteAcls = handleCall(
  'deleteAcls',
  (context, request): Response | DeferredResponse<Response> => {
    const codes = request.filters.flatMap((filter) => {
      const { resourceTypeFilter, patternTypeFilter, operation, permissionType } = filter
      return [resourceTypeFilter, patternTypeFilter, operation, permissionType]
    })
    if (codes.includes(0)) return closeOnUnknown(context)
    if (context.node.authorizer !== null || isHandledRemotely(context)) {
      return sendToController(context, 'deleteAcls', request)
    }
    const filterResults = request.filters.map(() => ({ ...NO_AUTHORIZER, matchingAcls: [] }))
    return { throttleTimeMs: 0, filterResults }
  },
)
