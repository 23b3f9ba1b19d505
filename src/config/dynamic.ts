// Which broker keys may be altered while the broker runs, and to what. KIP-226.
import { addressFault, mayAlterAddress } from './altered-address.ts'
import { type BrokerKeyName, brokerKey, withoutListenerPrefix } from './keys/index.ts'
import type { Key } from './keys/key.ts'
import { type ConfigLayers, effectiveText, effectiveValue, type Overrides } from './layers.ts'
import { brokerConfigFault, type Settings } from './rules.ts'
import { validateValue } from './topic.ts'

const CORDONED = 'cordoned.log.dirs'

/** Cluster-wide keys that stay so behind a listener prefix. */
const CLUSTER_WIDE_WITH_PREFIX = new Set([
  'max.connections',
  'max.connection.creation.rate',
  'num.network.threads',
])

/** Apache Kafka at most halves or doubles a pool of threads at a time. */
const THREAD_POOLS: readonly BrokerKeyName[] = [
  'background.threads',
  'log.cleaner.threads',
  'num.io.threads',
  'num.network.threads',
  'num.recovery.threads.per.data.dir',
  'num.replica.fetchers',
  'remote.log.manager.copier.thread.pool.size',
  'remote.log.manager.expiration.thread.pool.size',
  'remote.log.manager.follower.thread.pool.size',
  'remote.log.reader.threads',
]

/** Nobody could connect to take them back. */
const NOT_ZERO: readonly BrokerKeyName[] = ['max.connections', 'max.connection.creation.rate']

/** Its registration names them. */
const LISTENER_KEYS: readonly BrokerKeyName[] = ['listeners', 'listener.security.protocol.map']

/** undefined when the broker may have these dynamic values, its own (`isPerBroker`) or the default
 * of the cluster, otherwise one sentence. Unknown names are allowed: plug-ins have keys. */
export function validateBrokerConfigs(
  layers: ConfigLayers,
  overrides: Overrides,
  isPerBroker: boolean,
): string | undefined {
  for (const [name, value] of overrides) {
    const base = withoutListenerPrefix(name)
    const key = brokerKey(base)
    if (key === undefined) continue
    if (isPerBroker && mayAlterAddress(layers, name)) {
      const fault = addressFault(layers, value)
      if (fault !== undefined) return fault
      continue
    }
    const sentence = placeFault({ name, base, key }, isPerBroker) ?? validateValue(key, name, value)
    if (sentence !== undefined) return sentence
  }
  const after = isPerBroker
    ? { ...layers, brokerOverrides: overrides }
    : { ...layers, clusterOverrides: overrides }
  // A directory that was cordoned and then retired is in the way of no other change.
  const isCordonKept =
    effectiveValue(layers, CORDONED).join() === effectiveValue(after, CORDONED).join()
  const get: Settings = (name) =>
    name === CORDONED && isCordonKept ? layers.broker.get(name) : effectiveValue(after, name)
  return stepFault(layers, after, overrides) ?? brokerConfigFault(layers.broker, get)
}

/** As validateBrokerConfigs, for the values of another node. Rules that depend on its settings,
 * such as its log.dirs, are left out: that node has checked them before it asked the controller. */
export function validateOtherBrokerConfigs(overrides: Overrides): string | undefined {
  for (const [name, value] of overrides) {
    const base = withoutListenerPrefix(name)
    const key = brokerKey(base)
    // A node in a container may alter its address.
    if (key === undefined || name === 'advertised.listeners') continue
    const sentence = placeFault({ name, base, key }, true) ?? validateValue(key, name, value)
    if (sentence !== undefined) return sentence
  }
  return undefined
}

/** The key cannot be altered, or not here. */
function placeFault(
  { name, base, key }: { readonly name: string; readonly base: string; readonly key: Key },
  isPerBroker: boolean,
): string | undefined {
  if (key.dynamic === 'read-only') return `Cannot update these configs dynamically: ${name}`
  if (base === name && /^ssl\.(key\.|keystore\.|truststore\.)/.test(base)) {
    return `${name} can be altered only for one listener: put listener.name.<name>. before it.`
  }
  const isBound = base === name ? key.dynamic === 'per-broker' : !CLUSTER_WIDE_WITH_PREFIX.has(base)
  if (!isBound || isPerBroker) return undefined
  return `Cannot update these configs at default cluster level, broker id must be specified: ${name}`
}

/** What may be the value at a start, and cannot follow on what it is now. */
function stepFault(
  before: ConfigLayers,
  after: ConfigLayers,
  overrides: Overrides,
): string | undefined {
  for (const name of THREAD_POOLS) {
    const [now, next] = [effectiveValue(before, name), effectiveValue(after, name)] as number[]
    if (next! < Math.floor(now! / 2)) return `${name} is ${now}: it can be halved at a time.`
    if (next! > now! * 2) return `${name} is ${now}: it can be doubled at a time.`
  }
  for (const [name, text] of overrides) {
    const isLimit = NOT_ZERO.some((key) => key === withoutListenerPrefix(name))
    if (isLimit && Number(text) === 0) return `${name} cannot be 0.`
  }
  for (const name of LISTENER_KEYS) {
    if (effectiveText(before, name) !== effectiveText(after, name)) {
      return `${name} cannot be altered while the broker runs.`
    }
  }
  const local = effectiveValue(after, 'log.local.retention.ms')
  const whole = effectiveValue(after, 'log.retention.ms') ?? Infinity
  if (overrides.has('log.local.retention.ms') && local === -1 && whole !== -1) {
    return 'log.local.retention.ms cannot be longer than log.retention.ms.'
  }
  return undefined
}
