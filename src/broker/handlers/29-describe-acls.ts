// DescribeAcls: lists the ACLs that match a filter (KIP-140, KIP-290).
import { DescribeAcls } from '../../../protocol/api/29-describe-acls.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { describedAcls, matchingAcls } from '../controller/acls.ts'
import { handle, type DeferredResponse, type RequestContext } from './dispatch/handler.ts'
import { CLUSTER_UNAUTHORIZED } from '../controller/request-errors.ts'
import { authorizeOnCluster } from './security/permissions.ts'

type Request = RequestOf<typeof DescribeAcls>
type Response = ResponseDraft<typeof DescribeAcls>

/** The error for any ACL request when no authorizer is configured. */
export const NO_AUTHORIZER = {
  errorCode: errors.SECURITY_DISABLED,
  errorMessage: 'No authorizer is configured on this broker.',
} as const

const UNKNOWN = 0

/**
 * Closes the connection because an enum field is UNKNOWN. Clients send that code only for a value
 * that they do not recognize themselves, and Apache Kafka treats such a request as malformed.
 */
export function closeOnUnknown<Response>(
  context: RequestContext<Response>,
): DeferredResponse<Response> {
  const later = context.defer()
  later.close('an ACL request has a field with the value UNKNOWN')
  return later
}

export const describeAcls = handle(
  DescribeAcls,
  '1-3',
  (context: RequestContext<Response>, request: Request): Response | DeferredResponse<Response> => {
    const { authorizer, metadata } = context.node
    const { resourceTypeFilter, patternTypeFilter, operation, permissionType } = request
    if ([resourceTypeFilter, patternTypeFilter, operation, permissionType].includes(UNKNOWN)) {
      return closeOnUnknown(context)
    }
    if (authorizer === null) return { throttleTimeMs: 0, ...NO_AUTHORIZER, resources: [] }
    if (!authorizeOnCluster(context, 'DESCRIBE')) {
      return { throttleTimeMs: 0, ...CLUSTER_UNAUTHORIZED, resources: [] }
    }
    const resources = describedAcls(matchingAcls(metadata.image(), request))
    return { throttleTimeMs: 0, errorCode: errors.NONE, errorMessage: '', resources }
  },
)
