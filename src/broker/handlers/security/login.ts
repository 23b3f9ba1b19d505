// Helpers shared by SaslHandshake and SaslAuthenticate, and handling of the raw SASL tokens that
// follow SaslHandshake version 0.
import { errors } from '../../../../protocol/errors.ts'
import type { Connection, StartResult } from '../../../net/connection.ts'
import type { ResponseSlot } from '../../../net/response-slot.ts'
import type { LoginOutcome } from '../../../net/session.ts'
import type { Handler, DeferredResponse, RequestContext } from '../dispatch/handler.ts'
import type { Node } from '../dispatch/node.ts'
import { errorResponseFor } from '../dispatch/error-response.ts'

/**
 * A request above this size that arrives during SASL authentication gets no error response. That
 * response has one element for each element of the request, so an unauthenticated client could
 * otherwise block the node for seconds.
 */
export const MAX_REJECTED_REQUEST_BYTES = 8 * 1024

/**
 * Passes a SASL token to the connection's session, which may have to download keys first. A
 * stopping broker closes the connection instead of waiting, because clients treat every error in
 * the response as final.
 */
export function authenticate(
  { parked }: Node,
  connection: Connection,
  token: Uint8Array,
  onOutcome: (outcome: LoginOutcome) => void,
): void {
  const waiting = {
    stop(): void {
      parked.delete(waiting)
      connection.socket.destroy()
    },
  }
  let hasOutcome = false
  connection.session!.authenticate(token, (outcome) => {
    hasOutcome = true
    parked.delete(waiting)
    onOutcome(outcome)
  })
  if (!hasOutcome) parked.add(waiting)
}

/**
 * Sends an authentication error and then closes the connection. The response is delayed by
 * connection.failed.authentication.delay.ms to slow down password guessing.
 */
export function failAuthentication<Response>(
  { node, connection }: RequestContext<Response>,
  response: Response,
  later: DeferredResponse<Response>,
): DeferredResponse<Response> {
  afterDelay(node, () => {
    later.respond(response)
    connection.stop()
  })
  return later
}

/**
 * Returns a substitute handler that rejects a request sent during SASL authentication. Some clients
 * mistake the challenge that rejects their token for success, and learn only from this response
 * that they are not authenticated.
 */
export function rejectDuringAuthentication({ api, encoding, min, max }: Handler): Handler {
  const serve: Handler['serve'] = (context, request) => {
    const { node, connection, version } = context
    const reason = `the client sent a ${api.name} request before SASL authentication was complete`
    connection.session!.fail(reason)
    const later = context.defer()
    if ((request as { readonly acks?: number }).acks === 0) {
      afterDelay(node, () => later.close(reason, 'authentication'))
      return later
    }
    const errorMessage = `Unexpected ${api.name} request: the client has not completed SASL authentication.`
    const why = { errorCode: errors.ILLEGAL_SASL_STATE, errorMessage }
    return failAuthentication(context, errorResponseFor(api, version, request, why), later)
  }
  return { api, encoding, min, max, orderIsFixed: false, serve }
}

/**
 * Handles one raw SASL token (SaslHandshake version 0). Responds with a raw token, or closes the
 * connection if authentication fails.
 */
export function handleRawSaslToken(
  node: Node,
  slot: ResponseSlot<Connection>,
  token: Uint8Array,
): StartResult {
  const { connection } = slot
  let hasResponse = false
  authenticate(node, connection, Uint8Array.from(token), (outcome) => {
    hasResponse = true
    if (outcome.kind === 'rejected') {
      hasResponse = false
      afterDelay(node, () => slot.closeConnection(outcome.message, 'authentication'))
      return
    }
    const frame = Buffer.alloc(4 + outcome.token.length)
    frame.writeInt32BE(outcome.token.length)
    frame.set(outcome.token, 4)
    slot.fill([frame])
    node.scheduler.schedule()
  })
  return hasResponse ? 'responded' : 'pending'
}

function afterDelay({ parked, config, scheduler }: Node, run: () => void): void {
  parked.delay(config.get('connection.failed.authentication.delay.ms'), () => {
    run()
    scheduler.schedule()
  })
}
