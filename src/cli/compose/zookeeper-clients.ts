// Handles the services that find Kafka through ZooKeeper, where Samsa's brokers do not register.
import { hostOf, zooKeeperKeys } from './cluster-members.ts'
import { DEFAULT_LISTENERS } from './clusters.ts'
import { listOf, type Project, type Service, serviceNameOf } from './project.ts'
import type { Replacement } from './replacement.ts'

/** Gives a registry or proxy the addresses of the brokers that used its ZooKeeper. */
export function setBootstrapServers(
  project: Project,
  client: Replacement,
  nodes: readonly Replacement[],
): void {
  const { bootstrap, zooKeeper, protocol } = client.family.cluster!
  const { service, variables } = client
  if (variables[bootstrap] || !variables[zooKeeper]) return
  const wanted = variables[protocol] || 'PLAINTEXT'
  const addresses = brokersOf(project, service, variables[zooKeeper], nodes).flatMap(
    (node) => addressFor(project, service, node, wanted) ?? [],
  )
  if (addresses.length > 0) client.environment[bootstrap] = addresses.join()
  else {
    client.errors.push(
      `Samsa cannot find Kafka through ZooKeeper (${zooKeeper}), and no replaced broker on that ` +
        `ZooKeeper has a ${wanted} listener. Set ${bootstrap}.`,
    )
  }
}

/** Returns a warning for a service that keeps its image. `commands` is the text of its scripts. */
export function zooKeeperWarning(
  project: Project,
  service: Service,
  commands: string,
  nodes: readonly Replacement[],
): string | undefined {
  if (nodes.length > 0 && /--zookeeper\b|\/brokers\/ids|kafka-ready.* -z\b/.test(commands)) {
    return 'Its command uses ZooKeeper, which Samsa never contacts. Use --bootstrap-server.'
  }
  const entries = Object.entries(service.environment ?? {})
  if (entries.some(([name]) => /BOOTSTRAP|BROKERS$|BROKER_?(CONNECT|LIST)/.test(name)))
    return undefined
  const [variable] =
    entries.find(
      ([name, value]) =>
        /ZOOKEEPER_?CONNECT$|ZK_HOSTS$|KAFKASTORE_CONNECTION_URL$/.test(name) &&
        brokersOf(project, service, value, nodes).length > 0,
    ) ?? []
  return (
    variable &&
    `It cannot find Samsa's brokers through ZooKeeper (${variable}). Give it their addresses.`
  )
}

function brokersOf(
  project: Project,
  client: Service,
  connect: string,
  nodes: readonly Replacement[],
): Replacement[] {
  const keys = zooKeeperKeys(project, client, connect)
  return nodes.filter((node) => {
    const own = node.get('zookeeper.connect') ?? node.variables['ZOOKEEPER_CONNECT'] ?? ''
    return zooKeeperKeys(project, node.service, own).some((key) => keys.includes(key))
  })
}

/** Prefers the broker's own name, because other hosts may be reachable only from outside. */
function addressFor(
  project: Project,
  client: Service,
  node: Replacement,
  protocol: string,
): string | undefined {
  const map = listOf(node.get('listener.security.protocol.map')).map((pair) => pair.split(':'))
  const own = hostOf(node.service)
  const listeners = listOf(
    node.get('advertised.listeners') ?? node.get('listeners') ?? DEFAULT_LISTENERS,
  )
    .map((entry) => entry.split(/:(?:\/\/)?/))
    .filter(([name]) => (map.find(([mapped]) => mapped === name)?.[1] ?? name) === protocol)
    .map(([, host = '', port]) => ({ host: /^(0\.0\.0\.0)?$/.test(host) ? own : host, port }))
    .filter(({ host }) => hostOf(client) === own || !/^(localhost|127\..*)$/.test(host))
  const best = listeners.find(({ host }) => serviceNameOf(project, host) === own) ?? listeners[0]
  return best && `${best.host}:${best.port}`
}
