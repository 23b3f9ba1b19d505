// Turns a Kafka container's variables into a broker configuration, with the mapping of Samsa's own
// image. The variables come from a request, so their keys must be on an allowlist.
import type { FileSystem } from '../../storage/fs/fs.ts'
import { type Environment, environmentEntries } from '../config/environment.ts'
import { imageFiles, withImageSecurity } from '../config/image-security.ts'
import { type BrokerKeyName, brokerKey, withoutListenerPrefix } from '../config/keys/index.ts'
import type { Kind } from '../config/keys/key.ts'
import { type BrokerConfig, loadConfig } from '../config/load.ts'
import { usageFailure } from '../../base/start-failure.ts'
import { rejectUnsupported } from '../config/supported.ts'

/** Values of these kinds cannot name a file or a server. Samsa never loads a Java class. */
const ALLOWED_KINDS: readonly Kind[] = ['boolean', 'int', 'short', 'long', 'double', 'class']

/** The allowed keys of the other kinds, in addition to those that Samsa does not act on. */
const ALLOWED_KEYS: readonly string[] = [
  'advertised.listeners',
  'authorizer.class.name',
  'broker.rack',
  'compression.type',
  'controller.listener.names',
  'delegation.token.secret.key',
  'early.start.listeners',
  'errors.deadletterqueue.topic.name.prefix',
  'group.consumer.assignors',
  'group.consumer.migration.policy',
  'group.coordinator.rebalance.protocols',
  'group.share.assignors',
  'group.streams.assignors',
  'group.streams.rack.aware.assignment.tags',
  'inter.broker.listener.name',
  'listener.security.protocol.map',
  'listeners',
  'log.cleanup.policy',
  'log.message.timestamp.type',
  'replica.selector.class',
  'samsa.cluster.id',
  'samsa.findings.ignore',
  'samsa.group.ghost.eviction',
  'samsa.like',
  'samsa.profile',
  'samsa.record.age',
  'samsa.record.validation',
  'samsa.scram.users',
  'sasl.enabled.mechanisms',
  'sasl.jaas.config',
  'sasl.mechanism.controller.protocol',
  'sasl.mechanism.inter.broker.protocol',
  'security.inter.broker.protocol',
  'ssl.cipher.suites',
  'ssl.client.auth',
  'ssl.enabled.protocols',
  'ssl.endpoint.identification.algorithm',
  'ssl.key.password',
  'ssl.keystore.certificate.chain',
  'ssl.keystore.key',
  'ssl.keystore.password',
  'ssl.keystore.type',
  'ssl.principal.mapping.rules',
  'ssl.protocol',
  'ssl.truststore.certificates',
  'ssl.truststore.password',
  'ssl.truststore.type',
  'super.users',
  // The broker looks for these files only among the container's uploads.
  'samsa.jaas.file',
  'ssl.keystore.location',
  'ssl.truststore.location',
] satisfies BrokerKeyName[]

/** These keys do not apply to a single broker that keeps its data in memory. */
const DROPPED_KEYS: readonly string[] = [
  'controller.quorum.bootstrap.servers',
  'controller.quorum.voters',
  'log.dir',
  'log.dirs',
  'metadata.log.dir',
  'process.roles',
] satisfies BrokerKeyName[]

/**
 * Before 4.2, Apache Kafka accepts a trailing comma in these lists. The Kafka module for .NET
 * writes one.
 */
const LENIENT_LISTS: readonly string[] = [
  'advertised.listeners',
  'controller.listener.names',
  'listeners',
] satisfies BrokerKeyName[]
const RELEASES_WITH_TRAILING_COMMA = /^(3\.|4\.[01]\b)/

interface ConfigSources {
  readonly environment: Environment
  readonly files: FileSystem
  /** The value of samsa.like that the image's tag selects. */
  readonly like: string | undefined
  /** The values of --set and --like, which override the container's variables. */
  readonly overrides: Readonly<Record<string, string>>
}

/** Throws StartFailure for an invalid value, or for a key that a container may not set. */
export function brokerConfigOf(sources: ConfigSources): BrokerConfig {
  const variables = withImageSecurity(sources.environment, imageFiles(sources.files))
  const environment: Record<string, string | undefined> = {
    SAMSA_LIKE: sources.like,
    ...variables,
  }
  const like = sources.overrides['samsa.like'] ?? environment['SAMSA_LIKE'] ?? ''
  for (const { variable, name, value } of environmentEntries(variables)) {
    rejectCluster(variable, name, value)
    if (LENIENT_LISTS.includes(name) && RELEASES_WITH_TRAILING_COMMA.test(like)) {
      environment[variable] = value.trimEnd().replace(/,$/, '')
    }
    if (DROPPED_KEYS.includes(name)) delete environment[variable]
    else if (!isAllowed(withoutListenerPrefix(name))) {
      throw usageFailure(
        `A container may not set ${name} (from ${variable}), which is not on Samsa's ` +
          "allowlist. Remove the variable, or pass the key with 'samsa run --set'.",
      )
    }
  }
  const overrides = Object.entries(sources.overrides).map(([name, value]) => `${name}=${value}`)
  const config = loadConfig({
    environment,
    set: ['samsa.container=true', ...overrides],
    scopes: ['testcontainers'],
  })
  rejectUnsupported(config)
  return config
}

function isAllowed(name: string): boolean {
  const key = brokerKey(name)
  // An unknown key has no effect. As in the image, the broker's log has a warning about it.
  if (key === undefined || !key.used) return true
  return ALLOWED_KINDS.includes(key.kind) || ALLOWED_KEYS.includes(name)
}

function rejectCluster(variable: string, name: string, value: string): void {
  const hasOtherNodes =
    name === 'process.roles'
      ? value.trim() !== '' && !value.includes(',')
      : /^controller\.quorum\.(voters|bootstrap\.servers)$/.test(name) && /,\s*\S/.test(value)
  if (!hasOtherNodes) return
  throw usageFailure(
    `${variable} describes a cluster of several containers, but Samsa runs each container as a ` +
      "separate broker. Use one container, or start a cluster with 'samsa run --brokers N'.",
  )
}
