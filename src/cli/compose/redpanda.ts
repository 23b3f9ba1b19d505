// Converts the flags of `redpanda start`, and finds the rpk commands that need Redpanda itself.
import { commandLineOf, expandedCommandLineOf, listOf, type Service } from './project.ts'
import type { Replacement } from './replacement.ts'

const HTTP_SERVERS = [
  { flag: 'schema-registry-addr', option: '--schema-registry-port', defaultPort: 8081 },
  { flag: 'pandaproxy-addr', option: '--rest-port', defaultPort: 8082 },
]
const ADMIN_COMMANDS = [
  /\bcluster (health|config|license|maintenance|partitions|self-test)\b/g,
  /\b(acl|security) (user|role)\b/g,
  /\b(redpanda admin|transform (deploy|list)|debug bundle)\b/g,
]

export function applyRedpandaFlags(node: Replacement): void {
  const { service } = node
  const bound = flagValues(service, 'kafka-addr')
  const listeners = (bound.length > 0 ? bound : ['0.0.0.0:9092']).map(namedListener)
  const advertised = flagValues(service, 'advertise-kafka-addr').map(namedListener)
  const names = listeners.map((listener) => listener.split(':')[0]!)
  const internal = advertised.find((listener) => !/\/\/(localhost|127\.[\d.]+):/.test(listener))
  node.set('listeners', listeners.join())
  if (advertised.length > 0) node.set('advertised.listeners', advertised.join())
  node.set('listener.security.protocol.map', names.map((name) => `${name}:PLAINTEXT`).join())
  node.set('inter.broker.listener.name', internal?.split(':')[0] ?? names[0]!)
  const [id] = flagValues(service, 'node-id')
  if (id !== undefined) node.set('node.id', id)
  serveHttp(node)
  warnOfIgnoredSettings(node)
}

/** Returns the comma-separated values of every use of a flag. */
export function flagValues(service: Service, flag: string): string[] {
  const pattern = new RegExp(`--${flag}[\\s=\\\\]+((?:,\\s*|[^\\s;&\\\\])+)`, 'g')
  const line = expandedCommandLineOf(service).replaceAll(/["']/g, '')
  return [...line.matchAll(pattern)].flatMap((match) => listOf(match[1]))
}

/** Returns a warning if a service that keeps its image may need Redpanda's Admin API. */
export function adminApiWarning(service: Service, hasRpk: boolean): string | undefined {
  const line = commandLineOf(service)
  const reason = "Samsa does not serve Redpanda's Admin API"
  const found = ADMIN_COMMANDS.flatMap((pattern) => line.match(pattern) ?? [])
  const commands = new Set(hasRpk || /\brpk\b/.test(line) ? found : [])
  if (commands.size > 0) {
    return `${[...commands].map((words) => `'rpk ${words}'`).join(', ')} may fail: ${reason}.`
  }
  if (hasRpk && !/\b(topic|group|cluster (info|metadata))\s/.test(`${line} `)) {
    return `This job may fail if it runs commands such as 'rpk cluster health': ${reason}.`
  }
  const usesPort = /:9644\b/.test([line, ...Object.values(service.environment ?? {})].join())
  return usesPort ? `Requests to port 9644 will fail: ${reason}.` : undefined
}

function namedListener(address: string, index: number): string {
  if (address.includes('://')) return address.replace(/^[^:]+/, (name) => name.toUpperCase())
  return `PLAINTEXT${index || ''}://${/:\d+$/.test(address) ? address : `${address}:9092`}`
}

/** Each of Samsa's servers has one port, so the other published ports are redirected to it. */
function serveHttp(node: Replacement): void {
  for (const { flag, option, defaultPort } of HTTP_SERVERS) {
    const [target = defaultPort, ...others] = flagValues(node.service, flag).map((address) =>
      Number(/:(\d+)$/.exec(address)?.[1] ?? defaultPort),
    )
    node.startOptions.push(`${option}=${target}`)
    const ports = node.ports ?? node.service.ports ?? []
    if (!ports.some((port) => others.includes(port.target))) continue
    node.ports = ports.map((port) => (others.includes(port.target) ? { ...port, target } : port))
  }
}

function warnOfIgnoredSettings({ service, warnings }: Replacement): void {
  const line = commandLineOf(service)
  if (
    /--(set|config)\b/.test(line) ||
    service.volumes?.some(({ target }) => target.startsWith('/etc/redpanda'))
  ) {
    warnings.push(
      "Samsa ignores --set and Redpanda's configuration files. Its listeners use no TLS or SASL.",
    )
  }
  if (/\brpk\s+(?!(redpanda\s+)?start\b)\w/.test(line)) {
    warnings.push('Its command is replaced, so the rpk commands in it do not run.')
  }
}
