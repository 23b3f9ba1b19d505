// Determines which metrics a client should push: those of the subscriptions whose patterns match
// the client (KIP-714). If no subscription exists, the telemetry APIs are not advertised, and a
// client that asks anyway pushes all metrics.
import { GetTelemetrySubscriptions } from '../../../../protocol/api/71-get-telemetry-subscriptions.ts'
import { PushTelemetry } from '../../../../protocol/api/72-push-telemetry.ts'
import { minOf } from '../../../../base/arrays.ts'
import { crc32c } from '../../../../protocol/records/crc32c.ts'
import { matchesClient } from '../../../config/client-metrics.ts'
import { describeClientMetricsConfigs } from '../../../config/describe.ts'
import { type MetadataImage, RESOURCE_CLIENT_METRICS } from '../../controller/image.ts'
import type { Connection } from '../../../net/connection.ts'
import { javaAddress } from '../../../net/java-address.ts'
import type { Handler } from '../dispatch/handler.ts'

export interface Subscription {
  readonly id: number
  /** Metric name prefixes. '*' selects all metrics. */
  readonly metrics: readonly string[]
  readonly intervalMs: number
}

const ALL = '*'
const DEFAULT_INTERVAL_MS = 10_000
/**
 * The upper bound for the push interval. It is also the interval for a client that matches none of
 * the subscriptions, if there are any.
 */
const MAX_INTERVAL_MS = 300_000

/** Returns the handlers to advertise. The telemetry APIs are left out until a subscription exists,
 * because librdkafka prints a line on standard error in every client that finds them. */
export function withoutIdleTelemetry(
  handlers: readonly Handler[],
  image: MetadataImage,
): readonly Handler[] {
  if ([...image.configNames(RESOURCE_CLIENT_METRICS)].length > 0) return handlers
  const keys: readonly number[] = [GetTelemetrySubscriptions.key, PushTelemetry.key]
  return handlers.filter(({ api }) => !keys.includes(api.key))
}

export function subscriptionOf(
  image: MetadataImage,
  instanceId: string,
  client: Pick<Connection, 'clientId' | 'softwareName' | 'softwareVersion' | 'socket'>,
): Subscription {
  const names = [...image.configNames(RESOURCE_CLIENT_METRICS)]
  const fitting = names
    .map((name) => valuesOf(image, name))
    .filter(({ match }) => matchesPatterns(match, instanceId, client))
  const wanted = new Set(fitting.flatMap(({ metrics }) => metrics))
  const metrics = names.length === 0 || wanted.has(ALL) ? [ALL] : [...wanted].toSorted()
  const intervalMs =
    names.length === 0
      ? DEFAULT_INTERVAL_MS
      : minOf(
          fitting.map((each) => each.intervalMs),
          MAX_INTERVAL_MS,
        )
  // The ID changes with the subscription, which is how a client notices that it must fetch the
  // subscription again.
  const text = Buffer.from(`${metrics.join()} ${intervalMs} ${instanceId}`)
  const id = crc32c(text, 0, text.length) | 0
  return { id, metrics, intervalMs }
}

interface Values {
  readonly metrics: readonly string[]
  readonly match: readonly string[]
  readonly intervalMs: number
}

function valuesOf(image: MetadataImage, name: string): Values {
  const set = image.config(RESOURCE_CLIENT_METRICS, name)
  const described = new Map(describeClientMetricsConfigs(set).map((one) => [one.name, one.value]))
  const list = (key: string): string[] => {
    return (described.get(key) ?? '').split(',').filter((each) => each !== '')
  }
  const intervalMs = Number(described.get('interval.ms'))
  return { metrics: list('metrics'), match: list('match'), intervalMs }
}

function matchesPatterns(
  patterns: readonly string[],
  instanceId: string,
  { clientId, softwareName, softwareVersion, socket }: Parameters<typeof subscriptionOf>[2],
): boolean {
  return matchesClient(patterns, {
    client_instance_id: instanceId,
    client_id: clientId ?? '',
    client_software_name: softwareName,
    client_software_version: softwareVersion,
    client_source_address: javaAddress(socket.remote.host),
    client_source_port: `${socket.remote.port}`,
  })
}
