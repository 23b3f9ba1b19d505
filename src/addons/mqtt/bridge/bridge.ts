// The bridge between an existing MQTT broker and any Kafka cluster. Connects the MQTT side to the
// Kafka side and stops them in the right order.
//
// The bridge warns about a lost session, a second bridge with the same client ID, and records that
// were deleted before it published them. It cannot detect a Kafka topic that was recreated while it
// was stopped.
import type { Address, Network } from '../../../net/network.ts'
import { ConnectionLog } from './connection-log.ts'
import { checkGroup, routesWithRecords } from './earlier-runs.ts'
import { EchoFilter } from './echo-filter.ts'
import type { Traffic } from '../forwarder.ts'
import { KafkaSide, type KafkaSideOptions, type LogCallback } from '../kafka-side.ts'
import { OutboundPublisher } from './outbound-publisher.ts'
import { loadPacketFormat } from '../protocol/packets.ts'
import type { Version } from '../protocol/publish.ts'
import { RemoteBroker, type RemoteBrokerOptions } from './remote-broker.ts'
import { watchRetainedImports } from './retained-imports.ts'
import { inboundRoutes, inputsOf, outboundRoutes, type Route } from '../routes.ts'
import { covers, overlap } from '../protocol/topic-filter.ts'

export interface BridgeOptions extends KafkaSideOptions {
  readonly mqtt: {
    readonly network: Network
    readonly address: Address
    readonly webSocket?: RemoteBrokerOptions['webSocket']
    readonly certificateAdvice?: RemoteBrokerOptions['certificateAdvice']
    readonly clientId: string
    readonly username?: string
    readonly password?: string
    /** The MQTT protocol level to use. Default: 5 if the broker supports it, otherwise 3.1.1. */
    readonly version?: Version | undefined
  }
  /**
   * Called once if the bridge fails for a reason that retrying cannot fix, for example because the
   * MQTT broker rejects it or lacks a feature that the routes need.
   */
  readonly failed: (message: string) => void
}

export interface RunningBridge {
  traffic(): Traffic
  /**
   * Acknowledges the messages already received, then disconnects. Also stops waiting for Kafka to
   * become reachable.
   */
  stop(): Promise<void>
}

const STOP_TIMEOUT_MS = 5000

/** Starts the bridge. It connects to the MQTT broker only after Kafka is reachable. */
export function startBridge(options: BridgeOptions): RunningBridge {
  const { clock, log, routes, mqtt, failed } = options
  const format = loadPacketFormat()
  let isStopped = false
  let remote: RemoteBroker | undefined
  let outbound: OutboundPublisher | undefined
  const unrouted = (topic: string): void => remote?.unrouted(topic)
  const kafka = new KafkaSide({
    ...options,
    unrouted,
    logsRoutes: true,
    facts: () => (outbound === undefined ? {} : { sent: outbound.sentCount }),
  })
  const { client, forwarder, stalls, counts } = kafka
  const routesOut = outboundRoutes(routes)
  const routesIn = inboundRoutes(routes)
  if (routesOut.length > 0 && routesIn.some(({ share }) => share !== ''))
    log(
      'warn',
      `Every bridge with these routes publishes ${inputsOf(routesOut)}, despite $share. If you run ` +
        'several, move the <= routes to a bridge of their own, on MQTT topics that no $share filter matches',
    )
  const echoFilter = new EchoFilter(mqtt.clientId, routesIn, routesOut)
  const remoteOptions: RemoteBrokerOptions = {
    ...mqtt,
    clock,
    format,
    filters: filtersOf(routesIn, log),
    echoFilter,
    retains: routesOut.some(({ retain }) => retain),
    forwarder,
    logLine: log,
    failed,
    log: new ConnectionLog({ ...mqtt, routes, stalls, log }),
  }
  void kafka.reachable().then(async (isReached) => {
    if (!isReached) return
    const [used, hasRun] = await Promise.all([
      routesWithRecords(client, routesIn),
      routesOut.length > 0 && checkGroup(client, mqtt.clientId, options),
    ])
    // Kafka lacks the retained messages of these filters, even if the session has received them.
    const emptyFilters = routesIn
      .map(({ filter }) => filter)
      .filter((filter) => !used.some((one) => overlap(one.filter, filter)))
    if (isStopped) return
    if (routesOut.length > 0) {
      const markOf = echoFilter.markOf.bind(echoFilter)
      const groupId = mqtt.clientId
      const shared = { client, forwarder, stalls, counts, log }
      outbound = new OutboundPublisher({ ...shared, groupId, routes: routesOut, markOf })
    }
    const replayed = watchRetainedImports(options, used)
    remote = new RemoteBroker({ ...remoteOptions, outbound, emptyFilters, hasRun, replayed })
  })
  return {
    traffic: () => kafka.forwarder.traffic(),
    async stop() {
      isStopped = true
      stalls.close()
      await outbound?.stop(STOP_TIMEOUT_MS)
      await remote?.close(STOP_TIMEOUT_MS)
      await kafka.close()
    },
  }
}

/**
 * Returns the filters to subscribe to. Filters covered by a wider filter are omitted, because a
 * broker may send a message once for each matching subscription.
 */
function filtersOf(routes: readonly Route[], log: LogCallback): string[] {
  const all = [...new Map(routes.map((route) => [route.share + route.filter, route])).values()]
  const isInside = (one: Route, other: Route): boolean =>
    other !== one && other.share === one.share && covers(other.filter, one.filter)
  const widest = all.filter((one) => !all.some((other) => isInside(one, other)))
  for (const [index, { filter }] of widest.entries()) {
    const overlapping = widest
      .slice(index + 1)
      .find((other) => overlap(filter, other.filter))?.filter
    if (overlapping === undefined) continue
    log(
      'warn',
      'The MQTT broker may deliver messages twice if their MQTT topic matches both of the ' +
        `filters ${filter} and ${overlapping}`,
    )
  }
  return widest.map(({ share, filter }) => share + filter)
}
