// Between an MQTT broker that is there already and any Kafka: joins the two sides and stops them in
// order.
import type { Address, Network } from '../net/network.ts'
import type { Traffic } from './forwarder.ts'
import { KafkaSide, type KafkaSideOptions, type Say } from './kafka-side.ts'
import { Outflow } from './outflow.ts'
import { loadPacketFormat } from './packets.ts'
import { RemoteBroker, type RemoteBrokerOptions } from './remote-broker.ts'
import { inward, outward, type Route } from './routes.ts'
import { covers, overlap } from './topic-filter.ts'

export interface BridgeOptions extends KafkaSideOptions {
  readonly mqtt: {
    readonly network: Network
    readonly address: Address
    readonly clientId: string
    readonly username?: string
    readonly password?: string
  }
  /** The MQTT broker refuses what trying again does not change. Told once. */
  readonly failed: (sentence: string) => void
}

export interface RunningBridge {
  traffic(): Traffic
  /** Acknowledges what was read, then disconnects. Ends the waiting for Kafka, too. */
  stop(): Promise<void>
}

const STOP_PATIENCE_MS = 5000

/** Connects to the MQTT broker when Kafka answers. Throws MissingPackage. */
export function startBridge(options: BridgeOptions): RunningBridge {
  const { clock, say, routes, mqtt, failed } = options
  const format = loadPacketFormat()
  const { host, port } = mqtt.address
  let said: string | null = null
  let isStopped = false
  let remote: RemoteBroker | undefined
  let outflow: Outflow | undefined
  const unrouted = (topic: string): void => remote?.unrouted(topic)
  const kafka = new KafkaSide({
    ...options,
    unrouted,
    facts: () => (outflow === undefined ? {} : { sent: outflow.sentCount }),
  })
  const { client, forwarder } = kafka
  const routesOut = outward(routes)
  const remoteOptions: RemoteBrokerOptions = {
    ...mqtt,
    clock,
    format,
    filters: filtersOf(inward(routes), say),
    echoes: routesOut.map(({ filter }) => filter),
    forwarder,
    say,
    failed,
    changed: (reason) => {
      if (reason === null) say('info', `Connected to the MQTT broker at ${host}:${port}`)
      else if (reason !== said)
        say('warn', `No MQTT broker at ${host}:${port}, trying again: ${reason}`)
      said = reason
    },
  }
  void kafka.reachable().then((isReached) => {
    if (!isReached || isStopped) return
    if (routesOut.length > 0) {
      outflow = new Outflow({ client, groupId: mqtt.clientId, routes: routesOut, forwarder, say })
    }
    remote = new RemoteBroker({ ...remoteOptions, outflow })
  })
  return {
    traffic: () => kafka.forwarder.traffic(),
    async stop() {
      isStopped = true
      await outflow?.stop(STOP_PATIENCE_MS)
      await remote?.close(STOP_PATIENCE_MS)
      await kafka.close()
    },
  }
}

/** What to subscribe to. A broker may send a message once for each subscription that it matches, so
 * those inside others are left out. */
function filtersOf(routes: readonly Route[], say: Say): string[] {
  const all = [...new Set(routes.map(({ filter }) => filter))]
  const filters = all.filter((one) => !all.some((other) => other !== one && covers(other, one)))
  for (const [index, one] of filters.entries()) {
    const twin = filters.slice(index + 1).find((other) => overlap(one, other))
    if (twin === undefined) continue
    say('warn', `Messages that match both ${one} and ${twin} may come twice from the MQTT broker`)
  }
  return filters
}
