// Responds to the DescribeConfigs requests that carry an inquiry (src/telemetry/inquiry.ts), that
// ask whether a reset of a group's offsets would evict its members, or that ask for a test's time.
import type { DescribeConfigs } from '../../../../protocol/api/32-describe-configs.ts'
import { CLOCK_ADVANCE, EVICTION_PREVIEW, RESOURCE_BROKER } from '../../../../protocol/codes.ts'
import { errors } from '../../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../../protocol/schema/message.ts'
import { INQUIRY_PREFIX } from '../../../telemetry/inquiry.ts'
import type { DeferredResponse, RequestContext } from '../dispatch/handler.ts'
import { callerOf } from '../groups/group-caller.ts'
import { authorize } from '../security/permissions.ts'

type Response = ResponseDraft<typeof DescribeConfigs>

/** A string holds at most 32,767 bytes, and a code point takes up to four. */
const CHUNK_PATTERN = /.{1,8000}/gsu

/** Returns undefined if the request is not an inquiry, or if this broker takes none. */
export function serveInquiry(
  context: RequestContext<Response>,
  { resources }: RequestOf<typeof DescribeConfigs>,
): DeferredResponse<Response> | undefined {
  const { node } = context
  if (resources.length !== 1) return undefined
  const { resourceType, resourceName, configurationKeys } = resources[0]!
  const inquire = resourceName.startsWith(INQUIRY_PREFIX) ? node.inquire : undefined
  const groupId = resourceName.slice(EVICTION_PREVIEW.length)
  const isPreview =
    resourceName.startsWith(EVICTION_PREVIEW) && authorize(context, 'DESCRIBE', 'GROUP', groupId)
  const advanceMs = resourceName === CLOCK_ADVANCE ? node.clockAdvanceMs : undefined
  if (resourceType !== RESOURCE_BROKER || !(inquire || isPreview || advanceMs)) return undefined
  const later = context.defer()
  const respond = (errorCode: number, text: string): void => {
    const configs = Array.from(text.matchAll(CHUNK_PATTERN), ([value], i) => {
      const unused = { readOnly: true, isSensitive: false, synonyms: [], documentation: null }
      return { name: String(i), value, ...unused }
    })
    const result = { errorCode, errorMessage: null, resourceType, resourceName, configs }
    later.respond({ throttleTimeMs: 0, results: [result] })
  }
  if (advanceMs !== undefined) {
    respond(errors.NONE, String(advanceMs()))
    return later
  }
  if (inquire === undefined) {
    const call = { caller: callerOf(context), request: { groupId } }
    node.groups.submit('eviction-preview', groupId, call, ({ errorCode, response }) =>
      respond(errorCode, String(response)),
    )
    return later
  }
  inquire(resourceName.slice(INQUIRY_PREFIX.length), configurationKeys?.[0]).then(
    (report) => respond(errors.NONE, JSON.stringify(report)),
    (error: unknown) => {
      node.unexpected(error)
      respond(errors.UNKNOWN_SERVER_ERROR, '')
    },
  )
  return later
}
