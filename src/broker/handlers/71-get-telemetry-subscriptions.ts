// GetTelemetrySubscriptions: which of its own metrics a client should push (KIP-714). Served where
// somebody looks at them.
import { randomUuid, ZERO_UUID } from '../../../base/uuid.ts'
import { GetTelemetrySubscriptions } from '../../../protocol/api/71-get-telemetry-subscriptions.ts'
import { errors } from '../../../protocol/errors.ts'
import { subscriptionOf } from './client-subscription.ts'
import { handle } from './handler.ts'

/** zstd, lz4, gzip, snappy: the client takes the first that it has. */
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
      // Sums since the start of the client: the newest push says all.
      deltaTemporality: false,
      requestedMetrics: metrics,
    }
  },
)
