// Decides which services are brokers, schema registries and REST proxies.
//
// A service named in --replace becomes a broker, unless its image or its bootstrap variable is that
// of a registry or proxy.
import { usageFailure } from '../../../base/start-failure.ts'
import { FAMILIES, type Family, familyOf, partsOf, UNKNOWN_BROKER } from './families.ts'
import {
  commandLineOf,
  hostsIn,
  type Project,
  type Service,
  serviceNameOf,
  settingOf,
} from './project.ts'

/** The service names of --replace and --keep. */
export interface Selection {
  readonly replace: readonly string[]
  readonly keep: readonly string[]
}

const BROKER_NAME = /(kafka|broker)(-(native|server|kraft))?[-_]?\d*$/
const ZOOKEEPER_IMAGE = /(^|\/)(cp-)?zookeeper$/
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

/** Returns the services to replace. Throws StartFailure if the selection is invalid. */
export function findServers(project: Project, selection: Selection): Map<Service, Family> {
  checkSelection(project, selection)
  const servers = new Map<Service, Family>()
  for (const service of project.services) {
    if (selection.keep.includes(service.name)) continue
    const known = familyOf(service.image)
    if (selection.replace.includes(service.name)) {
      servers.set(service, known ?? familyByVariables(service))
    } else if (known ?? isUnknownBroker(project, service)) {
      const family = known ?? UNKNOWN_BROKER
      if (runsServer(project, service, family)) servers.set(service, family)
    }
  }
  return servers
}

function checkSelection({ services }: Project, selection: Selection): void {
  const names = services.map(({ name }) => name)
  for (const option of ['replace', 'keep'] as const) {
    const unknown = selection[option].find((name) => !names.includes(name))
    if (unknown === undefined) continue
    throw usageFailure(
      `Invalid value '${unknown}' for --${option}: expected one of ${names.join(', ')}.`,
    )
  }
  const both = selection.replace.find((name) => selection.keep.includes(name))
  if (both !== undefined) throw usageFailure(`Pass ${both} to --replace or to --keep, not to both.`)
}

function familyByVariables({ environment = {} }: Service): Family {
  const client = FAMILIES.find(
    ({ cluster }) => cluster && (environment[cluster.bootstrap] ?? environment[cluster.zooKeeper]),
  )
  return client ?? UNKNOWN_BROKER
}

/** Applications often share a broker's variables, so the addresses in them decide before names. */
function isUnknownBroker(project: Project, service: Service): boolean {
  if (!hasBrokerKeys(service)) return false
  const { repository, tag } = partsOf(service.image ?? '')
  const isNamed =
    [repository, service.name].some((name) => BROKER_NAME.test(name)) || /\bkafka\b/.test(tag)
  // Some images run both servers, so a broker's name outweighs its use as ZooKeeper.
  if (ZOOKEEPER_IMAGE.test(repository) || (!isNamed && servesZooKeeper(project, service)))
    return false
  const named = hostsOf(service).map((host) => serviceNameOf(project, host))
  if (named.includes(service.name)) return true
  const isClient = project.services.some((other) => {
    const isKnown = familyOf(other.image)?.server === 'broker'
    if (other === service || !(isKnown || hasBrokerKeys(other))) return false
    const isOriginal = isKnown || service.depends_on?.[other.name] !== undefined
    return named.includes(other.name) || (isOriginal && hasSameIdentity(service, other))
  })
  return !isClient && isNamed
}

function servesZooKeeper(project: Project, service: Service): boolean {
  return project.services.some(
    (other) =>
      other !== service &&
      familyOf(other.image)?.server === 'broker' &&
      hostsIn(settingOf(other, 'zookeeper.connect')).some(
        (host) => serviceNameOf(project, host) === service.name,
      ),
  )
}

function hostsOf(service: Service): string[] {
  const addresses = ['listeners', 'advertised.listeners'].map((key) => settingOf(service, key))
  const hosts = addresses.join().match(/(?<=\/\/|^|,)[\w.-]+(?=:\d)/g) ?? []
  return [...hosts, settingOf(service, 'advertised.host.name') ?? []].flat()
}

/** Returns false if the service runs something else, such as a job that creates topics. */
function runsServer({ services }: Project, service: Service, family: Family): boolean {
  const isAwaited = services.some(
    (other) => other.depends_on?.[service.name]?.condition === 'service_completed_successfully',
  )
  if (isAwaited) return false
  const line = commandLineOf(service)
  if (line === '') return true
  if (family.usesRpk) return /(^|\b(redpanda|rpk)\s+)start\b/.test(line)
  if (SERVER_COMMANDS.some((pattern) => pattern.test(line))) return true
  if (TOOL_COMMANDS.some((pattern) => pattern.test(line))) return false
  // The command is the user's own script.
  if (services.some((other) => isJobOf(other, service))) return false
  return hasBrokerKeys(service) || (service.ports ?? []).length > 0
}

function hasBrokerKeys(service: Service): boolean {
  return BROKER_KEYS.some((key) => settingOf(service, key) !== undefined)
}

/** A job that extends a broker has the broker's ID and address, but another command. */
function isJobOf(broker: Service, service: Service): boolean {
  return (
    service.depends_on?.[broker.name] !== undefined &&
    commandLineOf(service) !== commandLineOf(broker) &&
    hasSameIdentity(service, broker)
  )
}

function hasSameIdentity(one: Service, other: Service): boolean {
  return (
    IDENTITY_KEYS.some((key) => settingOf(one, key) !== undefined) &&
    IDENTITY_KEYS.every((key) => settingOf(one, key) === settingOf(other, key))
  )
}
