// `samsa mqtt` bridges messages between an MQTT broker and Kafka until it is stopped.
import { type BridgeOptions, startBridge } from '../../addons/mqtt/bridge/bridge.ts'
import type { WebSocketTarget } from '../../addons/mqtt/protocol/web-handshake.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { Address } from '../../net/network.ts'
import { tlsNetwork } from '../../net/tls-network.ts'
import { createLogger } from '../../../base/logger.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { withCommandConfig } from '../shared/command-config.ts'
import { bootstrapOf, CONNECTION_OPTIONS } from '../shared/connection.ts'
import type { CommandContext } from '../shared/context.ts'
import { ROUTE_OPTIONS } from '../../project/options.ts'
import { deadLetterTopicOf, routesOf } from '../shared/servers/mqtt-routes.ts'
import { stopSignalWithHint } from '../shared/signal-exit.ts'
import { certificateAdvice, tlsOptionsOf } from './tls-files.ts'

export const mqttDeclaration = {
  name: 'mqtt',
  summary: 'Bridge messages between an MQTT broker and Kafka',
  operands: [],
  options: {
    connect: {
      type: 'string',
      short: 'c',
      value: 'URL',
      doc:
        'Connect to the MQTT broker at mqtt://[USER:PASSWORD@]HOST[:PORT]. Use mqtts:// for ' +
        'TLS, and ws:// or wss:// with a path for WebSocket (default: mqtt://localhost)',
    },
    'ca-file': {
      type: 'string',
      value: 'FILE',
      doc:
        'Trust the CA certificates in this PEM file for mqtts:// and wss://, instead of the ' +
        'default CAs',
    },
    'cert-file': {
      type: 'string',
      value: 'FILE',
      doc: 'Present the client certificate in this PEM file to the MQTT broker',
    },
    'key-file': {
      type: 'string',
      value: 'FILE',
      doc: "Read the client certificate's private key from this PEM file (default: --cert-file)",
    },
    ...ROUTE_OPTIONS,
    ...CONNECTION_OPTIONS,
    'client-id': {
      type: 'string',
      value: 'ID',
      doc: 'Use ID as the MQTT client ID and as the Kafka consumer group (default: samsa-mqtt)',
    },
    'mqtt-version': {
      type: 'string',
      value: 'VERSION',
      doc: 'Use MQTT 3.1.1 or 5 (default: 5 if the MQTT broker supports it)',
    },
    json: { type: 'boolean', doc: 'Print the log as JSON lines' },
  },
  examples: [
    "samsa mqtt --connect mqtt://localhost --route 'vehicles/+/obd => obd key={1}'",
    "samsa mqtt --route 'devices/{key}/cmd <= commands'",
    'MQTT_PASSWORD=secret samsa mqtt -c mqtt://ann@broker:1883 --routes routes.txt',
  ],
} as const satisfies CommandDeclaration

export async function mqtt(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options } = parseArguments(mqttDeclaration, words)
  const { isSecure, place, ...remote } = parseMqttUrl(
    options.connect ?? 'mqtt://localhost',
    context.environment,
  )
  const tls = tlsOptionsOf(context, options, isSecure)
  const version = versionOf(options['mqtt-version'])
  const routes = routesOf(context, options)
  const deadLetterTopic = deadLetterTopicOf(options)
  const bootstrap = bootstrapOf(options['bootstrap-server'])
  const secured = withCommandConfig(context, options['command-config'])
  const format = options.json ? 'json' : 'text'
  const log = createLogger({ level: 'info', format, clock: context.clock, write: context.out })
  const network = await context.network()
  const toKafka = await secured.network()
  const stopSignal = stopSignalWithHint(context)
  for (const { text } of routes) log.info(`Route ${text}`)
  let fail: (message: string) => void
  const failure = new Promise<StartFailure>((resolve) => {
    fail = (message) => resolve(new StartFailure(message, EXIT_FAILURE))
  })
  const bridge = startBridge({
    network: toKafka,
    clock: context.clock,
    bootstrap,
    target: { bootstrap, commandConfig: secured.commandConfig },
    routes,
    deadLetterTopic,
    log: (level, message, facts) => log[level](message, facts),
    mqtt: {
      network: isSecure ? tlsNetwork(tls) : network,
      certificateAdvice: isSecure ? certificateAdvice(options) : undefined,
      clientId: options['client-id'] ?? 'samsa-mqtt',
      isDefaultId: options['client-id'] === undefined,
      version,
      webSocket: place && { ...place, random: context.random },
      ...remote,
    },
    failed: (message) => fail(message),
  })
  const end = await Promise.race([stopSignal, failure])
  await bridge.stop()
  if (end instanceof StartFailure) throw end
  return 0
}

function versionOf(text: string | undefined): BridgeOptions['mqtt']['version'] {
  if (text === undefined) return undefined
  if (text === '3.1.1' || text === '5') return text === '5' ? 5 : 4
  throw usageFailure(`Invalid value '${text}' for --mqtt-version: expected 3.1.1 or 5.`)
}

const SECURE: readonly string[] = ['mqtts:', 'ssl:', 'tls:', 'wss:']
const DEFAULT_PORTS: Readonly<Record<string, number>> = {
  'mqtt:': 1883,
  'tcp:': 1883,
  'mqtts:': 8883,
  'ssl:': 8883,
  'tls:': 8883,
  'ws:': 80,
  'wss:': 443,
}

interface Remote {
  readonly address: Address
  readonly isSecure: boolean
  /** The host and path of a WebSocket URL. */
  readonly place: WebSocketTarget | undefined
  readonly username?: string
  readonly password?: string
}

/**
 * Parses the value of --connect. Error messages never include the URL, because it may contain a
 * password.
 */
function parseMqttUrl(text: string, environment: CommandContext['environment']): Remote {
  const allowed =
    'Expected mqtt://[USER:PASSWORD@]HOST[:PORT], mqtts:// for TLS, or ws:// or wss:// for ' +
    'WebSocket.'
  let url: URL
  try {
    url = new URL(text.includes('://') ? text : `mqtt://${text}`)
  } catch {
    throw usageFailure(`The value of --connect is not a valid URL. ${allowed}`)
  }
  const isSecure = SECURE.includes(url.protocol)
  const isWeb = url.protocol.startsWith('ws')
  const defaultPort = DEFAULT_PORTS[url.protocol]
  if (defaultPort === undefined) {
    throw usageFailure(`Unsupported scheme ${url.protocol}// in --connect. ${allowed}`)
  }
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1')
  if (host === '' || (!isWeb && !/^\/?$/.test(url.pathname)) || url.port === '0') {
    throw usageFailure(`The URL in --connect has an invalid host, port or path. ${allowed}`)
  }
  // The variable may be meant for another broker, so it applies only to a URL with a user.
  const fallback = url.username === '' ? undefined : environment['MQTT_PASSWORD']
  const password = url.password === '' ? fallback : decode(url.password)
  return {
    address: { host, port: Number(url.port || defaultPort) },
    isSecure,
    place: isWeb ? { host: url.host, path: url.pathname + url.search } : undefined,
    ...(url.username === '' ? {} : { username: decode(url.username) }),
    ...(password === undefined ? {} : { password }),
  }
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
