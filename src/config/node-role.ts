// Debezium's Kafka image selects a built-in KRaft configuration with NODE_ROLE, and takes the node
// ID from NODE_ID or BROKER_ID. This file translates those variables to configuration keys.
import { ownValue } from '../../base/own-value.ts'
import type { Environment, EnvironmentEntry } from './environment.ts'
import type { BrokerKeyName } from './keys/index.ts'

const ROLES: Readonly<Record<string, { readonly roles: string; readonly listeners: string }>> = {
  combined: { roles: 'broker,controller', listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093' },
  broker: { roles: 'broker', listeners: 'PLAINTEXT://:9092' },
  controller: { roles: 'controller', listeners: 'CONTROLLER://:9093' },
}

/** Returns entries for the keys that have no value yet. `textOf` returns a key's current value. */
export function nodeRoleEntries(
  environment: Environment,
  textOf: (name: BrokerKeyName) => string | undefined,
): EnvironmentEntry[] {
  const { NODE_ROLE, NODE_ID, BROKER_ID, CLUSTER_ID } = environment
  const role = ownValue(ROLES, NODE_ROLE || (CLUSTER_ID ? 'combined' : ''))
  if (role === undefined || textOf('process.roles') !== undefined) return []
  const entries: EnvironmentEntry[] = []
  const add = (name: BrokerKeyName, value: string, variable = 'NODE_ROLE'): void => {
    if (textOf(name) === undefined) entries.push({ variable, name, value, strict: false })
  }
  const hasQuorum = Boolean(
    textOf('controller.quorum.voters') || textOf('controller.quorum.bootstrap.servers'),
  )
  const listeners = textOf('listeners') ?? (hasQuorum ? role.listeners : '')
  if (/\bCONTROLLER:/i.test(listeners) || (hasQuorum && role.roles === 'broker')) {
    add('controller.listener.names', 'CONTROLLER')
  }
  // A broker without a quorum keeps the default ID, with which its volume may be formatted.
  if (!hasQuorum) return entries
  add('process.roles', role.roles)
  add('listeners', listeners)
  const id = NODE_ID || BROKER_ID
  if (id && textOf('broker.id') === undefined) add('node.id', id, NODE_ID ? 'NODE_ID' : 'BROKER_ID')
  return entries
}
