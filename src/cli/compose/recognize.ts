// Decides which services are brokers, schema registries and REST proxies.
import { commandLineOf, type Project, type Service, settingOf } from './project.ts'

export type Role = 'broker' | 'controller' | 'schema-registry' | 'rest-proxy'

/** Images that share their variables and paths. A registry or mirror prefix is ignored. */
const FAMILIES = [
  ['apache', /(^|\/)apache\/kafka(-native)?$/],
  ['bitnami', /(^|\/)bitnami\w*\/kafka$/],
  ['confluent', /(^|\/)cp-(kafka|server|enterprise-kafka)$/],
  ['confluent-local', /(^|\/)confluent-local$/],
  ['debezium', /(^|\/)debezium\/kafka$/],
  ['wurstmeister', /(^|\/)wurstmeister\/kafka$/],
  ['redpanda', /(^|\/)redpanda$/],
  ['schema-registry', /(^|\/)cp-schema-registry$/],
  ['rest-proxy', /(^|\/)cp-kafka-rest$/],
] as const

/** 'other' is an unknown image, or a service with only a `build`, that is named like a broker. */
export type Family = (typeof FAMILIES)[number][0] | 'other'

const BROKER_NAME = /(kafka|broker)(-(native|server|kraft))?[-_]?\d*$/
const BROKER_KEYS = ['listeners', 'advertised.listeners', 'advertised.host.name', 'process.roles']
const IDENTITY_KEYS = ['node.id', 'broker.id', 'advertised.listeners', 'advertised.host.name']
const SERVER_COMMANDS = [
  /docker\/(run|launch)\b/,
  /(^|\s|scripts\/kafka)\/run\.sh/,
  /(kafka-server|kafka-rest|schema-registry)-start/,
  /start-kafka\.sh|^start$/,
]
const TOOL_COMMANDS = [
  /\bkafka-(topics|configs|acls|storage|mirror-maker|[\w-]*(producer|consumer))\b/,
  /\bconnect-(distributed|standalone|mirror-maker)\b/,
  /\b(zookeeper-server-start|sleep infinity|tail -f)\b/,
  /^(\S*\/)?(ba)?sh$/,
]

export function familyOf({ name, image }: Service): Family | undefined {
  const repository = image?.replace(/(:[^/@]+)?(@.*)?$/, '')
  const known = FAMILIES.find(([, pattern]) => pattern.test(repository ?? ''))
  return known?.[0] ?? (BROKER_NAME.test(repository ?? name) ? 'other' : undefined)
}

/** Returns undefined if the service runs something else, such as a job that creates topics. */
export function roleOf(project: Project, service: Service, family: Family): Role | undefined {
  if (!runsServer(project, service, family)) return undefined
  if (family === 'schema-registry' || family === 'rest-proxy') return family
  const roles = settingOf(service, 'process.roles') ?? service.environment?.['NODE_ROLE']
  return roles === 'controller' ? 'controller' : 'broker'
}

function runsServer({ services }: Project, service: Service, family: Family): boolean {
  const isAwaited = services.some(
    (other) => other.depends_on?.[service.name]?.condition === 'service_completed_successfully',
  )
  const hasBrokerKeys = BROKER_KEYS.some((key) => settingOf(service, key) !== undefined)
  if (isAwaited || (family === 'other' && !hasBrokerKeys)) return false
  const line = commandLineOf(service)
  if (line === '') return true
  if (family === 'redpanda') return /(^|\b(redpanda|rpk)\s+)start\b/.test(line)
  if (SERVER_COMMANDS.some((pattern) => pattern.test(line))) return true
  if (TOOL_COMMANDS.some((pattern) => pattern.test(line))) return false
  // The command is the user's own script.
  if (services.some((other) => isJobOf(other, service))) return false
  return hasBrokerKeys || (service.ports ?? []).length > 0
}

/** A job that extends a broker has the broker's ID and address, but another command. */
function isJobOf(broker: Service, service: Service): boolean {
  return (
    service.depends_on?.[broker.name] !== undefined &&
    commandLineOf(service) !== commandLineOf(broker) &&
    IDENTITY_KEYS.some((key) => settingOf(service, key) !== undefined) &&
    IDENTITY_KEYS.every((key) => settingOf(service, key) === settingOf(broker, key))
  )
}
