// Combines all key tables. Key names are types, so a misspelled key does not compile.
import { ownValue } from '../../../base/own-value.ts'
import { processKeys } from './broker.ts'
import { coordinatorKeys, groupKeys } from './group.ts'
import type { InTests, Key, ValueOf } from './key.ts'
import { logKeys } from './log.ts'
import { quotaKeys, throttleKeys } from './quota.ts'
import { replicationKeys } from './replication.ts'
import { samsaKeys } from './samsa.ts'
import { authorizerKeys, securityKeys } from './security.ts'
import { topicKeys } from './topic.ts'

/**
 * The broker keys that DescribeConfigs lists even if they are not set, except for those marked
 * internal.
 */
const listedKeys = {
  ...processKeys,
  ...logKeys,
  ...replicationKeys,
  ...coordinatorKeys,
  ...quotaKeys,
  ...securityKeys,
} as const

export const brokerKeys = {
  ...listedKeys,
  ...throttleKeys,
  ...authorizerKeys,
  ...samsaKeys,
} as const

export type BrokerKeyName = keyof typeof brokerKeys
export type BrokerValue<Name extends BrokerKeyName> = ValueOf<(typeof brokerKeys)[Name]>
export type TopicKeyName = keyof typeof topicKeys
export type TopicValue<Name extends TopicKeyName> = ValueOf<(typeof topicKeys)[Name]>
export type GroupKeyName = keyof typeof groupKeys
export type GroupValue<Name extends GroupKeyName> = ValueOf<(typeof groupKeys)[Name]>

export { groupKeys, topicKeys }

export function brokerKey(name: string): Key | undefined {
  return ownValue<Key>(brokerKeys, name)
}

/** Returns the broker keys that set the same default of topics as this one, in any unit. */
export function synonymsOf(name: string): string[] {
  const lists = Object.values<Key>(topicKeys).map(({ from = [] }) => from.map((one) => one.name))
  return lists.find((names) => names.includes(name)) ?? []
}

/** Returns which temporary brokers take a broker key from samsa.yaml. */
export function inTestsOf(name: string): InTests {
  const key = brokerKey(name)
  // The keys of one listener are left out with the listeners.
  if (key === undefined) return 'none'
  const isSecurity = Object.hasOwn(securityKeys, name) || Object.hasOwn(authorizerKeys, name)
  return key.inTests ?? (isSecurity ? 'run' : 'all')
}

export function topicKey(name: string): Key | undefined {
  return ownValue<Key>(topicKeys, name)
}

export function groupKey(name: string): Key | undefined {
  return ownValue<Key>(groupKeys, name)
}

/** Returns the names of all broker keys in alphabetical order. */
export function brokerKeyNames(): BrokerKeyName[] {
  return Object.keys(brokerKeys).sort() as BrokerKeyName[]
}

/**
 * Returns the names of the broker keys that DescribeConfigs always lists, in alphabetical order.
 */
export function listedBrokerKeyNames(): BrokerKeyName[] {
  const names = Object.keys(listedKeys) as (keyof typeof listedKeys)[]
  return names.filter((name) => !(listedKeys[name] as Key).internal).sort()
}

/**
 * Strips the `listener.name.<listener>.` prefix from a key, and for SASL keys also the
 * `<mechanism>.` prefix.
 */
export function withoutListenerPrefix(name: string): string {
  const match = /^listener\.name\.[^.]+\.(.+)$/.exec(name)
  if (match === null) return name
  const rest = match[1]!
  const mechanism = /^[^.]+\.(sasl\..+|connections\.max\.reauth\.ms)$/.exec(rest)
  return mechanism !== null && brokerKey(rest) === undefined ? mechanism[1]! : rest
}
