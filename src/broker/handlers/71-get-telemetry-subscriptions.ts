// GetTelemetrySubscriptions: tells a client which metrics to push (KIP-714). The API is served only
// if telemetry is on and samsa.profile is not 'kafka'.
import { randomUuid, ZERO_UUID } from '../../../base/uuid.ts'
import { GetTelemetrySubscriptions } from '../../../protocol/api/71-get-telemetry-subscriptions.ts'
import { errors } from '../../../protocol/errors.ts'
import { subscriptionOf } from './configs/client-subscription.ts'
import { handle } from './dispatch/handler.ts'

/**
 * The IDs of zstd, lz4, gzip and snappy, in order of preference. The client uses the first that it
 * supports.
 */
const COMPRESSION_TYPES = [4, 3, 1, 2]

export const getTelemetrySubscriptions = handle(
  GetTelemetrySubscriptions,
  '0',
  ({ node, connection }, { clientInstanceId: known }) => {
    const clientInstanceId = known === ZERO_UUID ? randomUuid(node.random) : known
    const image = node.metadata.image()
    const { id, metrics, intervalMs } = subscriptionOf(image, clientInstanceId, connection)
    return {
      throttleTimeMs: 0,
      errorCode: errors.NONE,
      clientInstanceId,
      subscriptionId: id,
      acceptedCompressionTypes: COMPRESSION_TYPES,
      pushIntervalMs: intervalMs,
      telemetryMaxBytes: node.config.get('telemetry.max.bytes'),
      // Request cumulative values, so that only the latest push needs to be kept.
      deltaTemporality: false,
      requestedMetrics: metrics,
    }
  },
)
