// AlterClientQuotas: forwards quota changes to the controller (KIP-546). Host names are resolved
// here first, because the controller must decide without waiting for I/O.
import type { AlterClientQuotas } from '../../../protocol/api/49-alter-client-quotas.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { literalAddress } from '../../net/java-address.ts'
import { sendToController } from './controller/send-to-controller.ts'
import { handleCall } from './controller/call-handlers.ts'
import type { RequestContext } from './dispatch/handler.ts'
import { isAuthorizedOnCluster } from './security/permissions.ts'

type Request = RequestOf<typeof AlterClientQuotas>
type Entry = Request['entries'][number]
type Response = ResponseDraft<typeof AlterClientQuotas>

export const alterClientQuotas = handleCall('alterClientQuotas', (context, request) => {
  const later = context.defer()
  const names = new Set(request.entries.flatMap((entry) => nameIn(entry) ?? []))
  // An unauthorized client must not trigger DNS lookups. The controller rejects its request.
  if (names.size === 0 || !isAuthorizedOnCluster(context, 'ALTER_CONFIGS')) {
    sendToController(context, 'alterClientQuotas', request)
    return later
  }
  const unknown = new Set<string | undefined>()
  let left = names.size
  for (const name of names) {
    context.node.hostNames.exists(name, (isFound) => {
      if (!isFound) unknown.add(name)
      if (--left > 0 || !context.connection.isServing()) return
      forwardWithout(context, request, (entry) => unknown.has(nameIn(entry)))
    })
  }
  return later
})

/**
 * Returns the host name that must resolve for this entry to be valid, if any. Removing a quota
 * needs no lookup.
 */
function nameIn({ entity, ops }: Entry): string | undefined {
  const [{ entityType, entityName } = { entityType: '', entityName: null }] = entity
  if (entity.length !== 1 || entityType !== 'ip' || !entityName) return undefined
  const isRemoved = ops.every(({ remove }) => remove)
  return isRemoved || literalAddress(entityName) !== undefined ? undefined : entityName
}

function forwardWithout(
  context: RequestContext<Response>,
  request: Request,
  isUnknown: (entry: Entry) => boolean,
): void {
  const rejected = request.entries.filter(isUnknown).map(({ entity }) => ({
    errorCode: errors.INVALID_REQUEST,
    errorMessage: `${entity[0]!.entityName} is not a valid IP address or a resolvable host name.`,
    entity,
  }))
  const entries = request.entries.filter((entry) => !isUnknown(entry))
  sendToController(context, 'alterClientQuotas', { ...request, entries }, (response) => ({
    ...response,
    entries: [...response.entries, ...rejected],
  }))
}
