// Converts Redpanda's listeners, and finds the rpk commands that need Redpanda itself.
//
// If several addresses are advertised and none is bound, each gets a listener on its own port.
import path from 'node:path'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { checkValue } from '../../config/load.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { EQUIVALENT_KEYS } from '../../docker-api/redpanda/broker-keys.ts'
import { StartFlags } from '../../docker-api/redpanda/flags.ts'
import {
  addressText,
  APIS,
  type Endpoint,
  kafkaListenersOf,
  listenerKeys,
  listenersOf,
  unmatchedSecurityOf,
} from '../../docker-api/redpanda/listeners.ts'
import {
  isEnabled,
  mergeSettings,
  type Section,
  textAt,
} from '../../docker-api/redpanda/settings.ts'
import { BOOTSTRAP_FILE, NODE_FILE } from '../../docker-api/redpanda/start-command.ts'
import { commandLineOf, type Service } from './project.ts'
import type { Replacement } from './replacement.ts'

const HTTP_SERVERS = [
  { api: APIS.registry, option: '--schema-registry-port' },
  { api: APIS.proxy, option: '--rest-port' },
]
const SECURITY_SWITCHES = ['enable_sasl', 'kafka_enable_authorization']
const ENABLES_SECURITY = new RegExp(
  `\\bconfig set \\S*(${SECURITY_SWITCHES.join('|')})[= ]+['"]?true`,
)
const LOST_SECURITY =
  "Samsa cannot take over Redpanda's TLS, SASL or ACLs, so its ports would be open."
const ADMIN_COMMANDS = [
  /\bcluster (health|config|license|maintenance|partitions|self-test)\b/g,
  /\b(acl|security) (user|role)\b/g,
  /\b(redpanda admin|transform (deploy|list)|debug bundle)\b/g,
]

export function applyRedpandaFlags(node: Replacement, fs: FileSystem): void {
  const flags = flagsOf(node.service)
  const settings = settingsOf(node, flags, fs)
  const listeners = kafkaListenersOf(settings, flags)
  const advertised = listeners.advertised.map((address) => withKnownHost(node, address))
  const keys = listenerKeys({ ...listeners, advertised }, () => 'PLAINTEXT')
  for (const [key, value] of Object.entries(keys)) node.set(key, value)
  for (const address of listeners.unmatched) {
    node.warnings.push(
      `Samsa does not advertise ${addressText(address)}, because no listener has that name. Add ` +
        'it to --kafka-addr.',
    )
  }
  const [id] = flags.values('node-id')
  if (id !== undefined) node.set('node.id', id)
  applyClusterProperties(node, settings)
  serveHttp(node, settings, flags)
  warnOfIgnoredSettings(node)
  if (isProtected(settings, flags)) node.exposures.push(LOST_SECURITY)
}

/** Call this with all services, because a job can enable SASL after Redpanda has started. */
export function checkRedpandaJobs(node: Replacement, services: readonly Service[]): void {
  const job = services.find((service) => ENABLES_SECURITY.test(commandLineOf(service)))
  if (job !== undefined)
    node.exposures.push(
      `${job.name} enables SASL or ACLs with rpk, which needs Redpanda's Admin API.`,
    )
}

function isProtected(settings: Section, flags: StartFlags): boolean {
  const listeners = [APIS.kafka, APIS.registry, APIS.proxy].flatMap((api) =>
    listenersOf(api, settings, flags),
  )
  return (
    SECURITY_SWITCHES.some((name) => isEnabled(settings, `redpanda.${name}`)) ||
    listeners.some(
      ({ tls, authentication = 'none' }) => tls !== undefined || authentication !== 'none',
    ) ||
    unmatchedSecurityOf(settings, flags).some(({ path }) => !path.includes('admin'))
  )
}

/** Returns the comma-separated values of every use of a flag. */
export function flagValues(service: Service, flag: string): string[] {
  return flagsOf(service).values(flag)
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

function flagsOf(service: Service): StartFlags {
  const { environment = {}, hostname, name } = service
  return new StartFlags(commandLineOf(service), environment, hostname ?? name)
}

/** Includes the configuration files that are mounted from the host. */
function settingsOf(
  { service, warnings, exposures }: Replacement,
  flags: StartFlags,
  fs: FileSystem,
): Section {
  const texts = [commandLineOf(service)]
  const read = (file: string): string | undefined => {
    const mount = service.volumes?.findLast(
      ({ type, target }) => type === 'bind' && !path.posix.relative(target, file).startsWith('..'),
    )
    if (!mount?.source) return undefined
    const text = readFile(
      fs,
      path.join(mount.source, path.posix.relative(mount.target, file)),
    )?.toString()
    texts.push(text ?? '')
    return text
  }
  try {
    return mergeSettings({ node: read(NODE_FILE), bootstrap: read(BOOTSTRAP_FILE) }, flags)
  } catch (error) {
    if (!(error instanceof StartFailure) && codeOf(error) === '') throw error
    const { message } = error as Error
    if (/sasl|_tls|authentication_method|authorization/.test(texts.join())) {
      exposures.push(`Its settings mention TLS or SASL. ${message}`)
    } else warnings.push(`Only its flags set the listeners. ${message}`)
    return new Map()
  }
}

function applyClusterProperties(node: Replacement, settings: Section): void {
  for (const [property, key] of Object.entries(EQUIVALENT_KEYS)) {
    try {
      const value = textAt(settings, `redpanda.${property}`)
      if (value === undefined) continue
      checkValue(key, value, property)
      node.set(key, value)
    } catch (error) {
      if (!(error instanceof StartFailure)) throw error
      node.warnings.push(`Samsa ignores ${property}. ${error.message}`)
    }
  }
}

/** The override has no shell that could compute a host name. */
function withKnownHost({ name, warnings }: Replacement, address: Endpoint): Endpoint {
  if (!address.host.includes('$')) return address
  warnings.push(
    `Samsa advertises ${name}:${address.port} instead of ${address.host}, which needs a shell.`,
  )
  return { ...address, host: name }
}

/** Each of Samsa's servers has one port, so the other published ports are redirected to it. */
function serveHttp(node: Replacement, settings: Section, flags: StartFlags): void {
  for (const { api, option } of HTTP_SERVERS) {
    const numbers = listenersOf(api, settings, flags).map(({ port }) => Number(port) || api.port)
    const [target = api.port, ...others] = numbers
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
      "Samsa takes only the listeners' addresses and the topic and group defaults from --set " +
        "and Redpanda's configuration files.",
    )
  }
  if (/\brpk\s+(?!(redpanda\s+)?start\b)\w/.test(line)) {
    warnings.push('Its command is replaced, so the rpk commands in it do not run.')
  }
  warnings.push(
    "Samsa has no rpk and no Admin API on port 9644. Use 'samsa topics' or kafka-topics instead.",
  )
}
