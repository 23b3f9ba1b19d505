// Converts Redpanda's listeners and cluster properties into the keys of a Kafka broker.
import { createPrivateKey } from 'node:crypto'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { checkValue } from '../../config/load.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { SCRAM_TYPES } from '../../security/scram.ts'
import type { StartFlags } from './flags.ts'
import { type Endpoint, type KafkaListeners, listenerKeys } from './listeners.ts'
import { isEnabled, isSection, itemsAt, type Section, settingAt, textAt } from './settings.ts'
import { textOf, USE_REAL_REDPANDA } from './start-command.ts'

/** The cluster properties that mean the same as one of Kafka's keys. */
export const EQUIVALENT_KEYS: Readonly<Record<string, string>> = {
  auto_create_topics_enabled: 'auto.create.topics.enable',
  default_topic_partitions: 'num.partitions',
  group_initial_rebalance_delay: 'group.initial.rebalance.delay.ms',
  group_max_session_timeout_ms: 'group.max.session.timeout.ms',
  group_min_session_timeout_ms: 'group.min.session.timeout.ms',
  kafka_batch_max_bytes: 'message.max.bytes',
  log_cleanup_policy: 'log.cleanup.policy',
  log_message_timestamp_type: 'log.message.timestamp.type',
  log_retention_ms: 'log.retention.ms',
  retention_bytes: 'log.retention.bytes',
}

/** The other properties that Samsa applies, or that mean nothing for one broker in memory. */
const HANDLED_PROPERTIES = [
  /^(admin|admin_api_tls|admin_api_require_auth|(advertised_)?kafka_api|kafka_api_tls|node_id)$/,
  /^(enable_sasl|kafka_enable_authorization|sasl_mechanisms|superusers)$/,
  /^(advertised_rpc_api|data_directory|developer_mode|rpc_server|seed_servers)$/,
]
const HTTP_SECTIONS = [
  'schema_registry',
  'schema_registry_client',
  'pandaproxy',
  'pandaproxy_client',
]
/** In those sections, Samsa applies the listeners, and needs no address to reach its broker. */
const HANDLED_HTTP_PROPERTY = /^(brokers|(advertised_)?(schema_registry|pandaproxy)_api(_tls)?)$/
/** Kafka cannot turn these features off. */
const ALWAYS_ENABLED = ['enable_idempotence', 'enable_transactions']

const AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
const SCRAM_MODULE = 'org.apache.kafka.common.security.scram.ScramLoginModule required;'

/** `files` has the container's certificates. Throws StartFailure. */
export function brokerKeysOf(
  listeners: KafkaListeners,
  settings: Section,
  flags: StartFlags,
  files: FileSystem,
): Record<string, string> {
  const hasSaslByDefault = isEnabled(settings, 'redpanda.enable_sasl')
  const hasSasl = ({ authentication }: Endpoint): boolean =>
    authentication === undefined ? hasSaslByDefault : authentication === 'sasl'
  const keys = listenerKeys(listeners, (listener) => {
    const transport = listener.tls === undefined ? 'PLAINTEXT' : 'SSL'
    return hasSasl(listener) ? `SASL_${transport}` : transport
  })
  keys['node.id'] = flags.values('node-id')[0] ?? textAt(settings, 'redpanda.node_id') ?? '0'
  checkValue('node.id', keys['node.id'], '--node-id or node_id')
  for (const [property, key] of Object.entries(EQUIVALENT_KEYS)) {
    const value = textAt(settings, `redpanda.${property}`)
    if (value === undefined) continue
    checkValue(key, value, property)
    keys[key] = value
  }
  for (const listener of listeners.bound) {
    requireAuthentication(listener, ['none', 'sasl'])
    const own = { ...(hasSasl(listener) && saslKeys(settings)), ...tlsKeys(listener, files) }
    for (const [key, value] of Object.entries(own)) {
      keys[`listener.name.${listener.name.toLowerCase()}.${key}`] = value
    }
  }
  const path = 'redpanda.kafka_enable_authorization'
  if (textAt(settings, path) === undefined ? hasSaslByDefault : isEnabled(settings, path)) {
    keys['authorizer.class.name'] = AUTHORIZER
    keys['super.users'] = superusersOf(settings)
      .map((name) => `User:${name}`)
      .join(';')
  }
  if (listeners.bound.some(hasSasl)) keys['sasl.mechanism.inter.broker.protocol'] = 'SCRAM-SHA-256'
  return keys
}

export function superusersOf(settings: Section): string[] {
  return textsAt(settings, 'redpanda.superusers')
}

/** Returns the names of the properties that have no effect in Samsa. */
export function ignoredProperties(settings: Section): string[] {
  const namesIn = (section: string): string[] => {
    const properties = settingAt(settings, section)
    return isSection(properties) ? [...properties.keys()] : []
  }
  const ofBroker = namesIn('redpanda').filter(
    (name) =>
      !Object.hasOwn(EQUIVALENT_KEYS, name) &&
      !HANDLED_PROPERTIES.some((pattern) => pattern.test(name)) &&
      !(ALWAYS_ENABLED.includes(name) && isEnabled(settings, `redpanda.${name}`)),
  )
  const ofHttpServers = HTTP_SECTIONS.flatMap((section) =>
    namesIn(section)
      .filter((name) => !HANDLED_HTTP_PROPERTY.test(name))
      .map((name) => `${section}.${name}`),
  )
  return [...ofBroker, ...ofHttpServers]
}

/** Throws StartFailure unless the listener authenticates its clients in one of these ways. */
export function requireAuthentication(listener: Endpoint, methods: readonly string[]): void {
  const { authentication = 'none', tls, port } = listener
  const needsCertificate = tls !== undefined && isEnabled(tls, 'require_client_auth')
  if (methods.includes(authentication) && !needsCertificate) return
  const setting = needsCertificate
    ? 'require_client_auth'
    : `authentication_method '${authentication}', only ${methods.join(' and ')}`
  throw usageFailure(`On port ${port}, it does not support ${setting}. ${USE_REAL_REDPANDA}`)
}

/** Returns the listener's private key and certificates in PEM format. Throws StartFailure. */
export function keyStoreOf({ tls, port }: Endpoint, files: FileSystem): string | undefined {
  if (tls === undefined) return undefined
  const [key, certificates] = ['key_file', 'cert_file'].map((name) => {
    const path = textAt(tls, name) ?? ''
    const text = path.startsWith('/') ? textOf(files, path) : undefined
    if (text !== undefined) return text
    throw usageFailure(
      `The ${name} of port ${port}, '${path}', does not exist. Copy it into the container.`,
    )
  })
  try {
    // Kafka reads only PKCS #8, and Redpanda also reads the older formats.
    const pkcs8 = createPrivateKey(key!).export({ type: 'pkcs8', format: 'pem' })
    return `${pkcs8}${certificates}`
  } catch {
    throw usageFailure(`The key_file of port ${port} is invalid: expected a PEM private key.`)
  }
}

function tlsKeys(listener: Endpoint, files: FileSystem): Record<string, string> {
  const keyStore = keyStoreOf(listener, files)
  return keyStore === undefined ? {} : { 'ssl.keystore.key': keyStore }
}

function saslKeys(settings: Section): Record<string, string> {
  const other = textsAt(settings, 'redpanda.sasl_mechanisms').find((name) => name !== 'SCRAM')
  if (other !== undefined) {
    throw usageFailure(
      `It does not support ${other} in sasl_mechanisms, only SCRAM. ${USE_REAL_REDPANDA}`,
    )
  }
  const mechanisms = Object.keys(SCRAM_TYPES)
  const modules = mechanisms.map((name) => [`${name.toLowerCase()}.sasl.jaas.config`, SCRAM_MODULE])
  return { 'sasl.enabled.mechanisms': mechanisms.join(), ...Object.fromEntries(modules) }
}

function textsAt(settings: Section, path: string): string[] {
  return itemsAt(settings, path).filter((item) => typeof item === 'string')
}
