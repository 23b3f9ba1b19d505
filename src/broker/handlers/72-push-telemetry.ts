// PushTelemetry: receives a client's metrics and keeps the latest push without decoding it
// (KIP-714).
import { ZERO_UUID } from '../../../base/uuid.ts'
import { PushTelemetry } from '../../../protocol/api/72-push-telemetry.ts'
import { errors } from '../../../protocol/errors.ts'
import { softwareOf } from '../../telemetry/telemetry.ts'
import { subscriptionOf } from './configs/client-subscription.ts'
import { handle } from './dispatch/handler.ts'

const MAX_COMPRESSION_TYPE = 4

export const pushTelemetry = handle(PushTelemetry, '0', (context, request) => {
  const { node, connection, clientId } = context
  const { clientInstanceId: instanceId, subscriptionId, terminating, compressionType } = request
  const { metrics } = request
  const respond = (errorCode: number) => ({ throttleTimeMs: 0, errorCode })
  if (instanceId === ZERO_UUID) return respond(errors.INVALID_REQUEST)
  const { id } = subscriptionOf(node.metadata.image(), instanceId, connection)
  if (subscriptionId !== id) return respond(errors.UNKNOWN_SUBSCRIPTION_ID)
  if (compressionType < 0 || compressionType > MAX_COMPRESSION_TYPE) {
    return respond(errors.UNSUPPORTED_COMPRESSION_TYPE)
  }
  if (metrics.length > node.config.get('telemetry.max.bytes')) {
    return respond(errors.TELEMETRY_TOO_LARGE)
  }
  const kept = node.telemetry?.clientMetrics
  if (terminating) kept?.forget(instanceId)
  else {
    const client = { clientId, host: connection.socket.remote.host, ...softwareOf(connection) }
    const at = node.clock.now()
    // Copy the metrics, because the connection reuses the request's buffer.
    kept?.add({ instanceId, ...client, at, compressionType, metrics: Uint8Array.from(metrics) })
  }
  return respond(errors.NONE)
})
