// Builds the warning for a configuration that relies on ZooKeeper to join its brokers into one
// cluster. Samsa never contacts ZooKeeper, so each such broker forms a separate cluster. A broker
// cannot be sure that other brokers exist, so it exits only if it is new and needs replicas.
import { variableOf } from './environment.ts'
import { isStandalone } from './inter-broker.ts'
import { mayTrustStandIn } from './kafka-layout.ts'
import type { BrokerKeyName } from './keys/index.ts'
import type { BrokerConfig } from './load.ts'

export interface ZooKeeperNotice {
  /** 'error' if the configuration implies other brokers. */
  readonly level: 'warn' | 'error'
  readonly lines: readonly string[]
  /** True if topics are to have several replicas, which one broker cannot give them. */
  readonly needsOthers?: boolean
}

const REPLICATION_KEYS: readonly BrokerKeyName[] = [
  'offsets.topic.replication.factor',
  'default.replication.factor',
]
/** A value above 1 for any of these keys implies other brokers. */
const CLUSTER_KEYS: readonly BrokerKeyName[] = [
  ...REPLICATION_KEYS,
  'transaction.state.log.replication.factor',
  'min.insync.replicas',
  'broker.id',
]
const CONTROLLER_PORT = 29_093

/** Returns undefined unless the configuration seems to expect other brokers that it cannot find. */
export function zooKeeperNotice(config: BrokerConfig): ZooKeeperNotice | undefined {
  const { zooKeeperSetting: setting, explicit } = config
  const quorum = ['controller.quorum.voters', 'controller.quorum.bootstrap.servers']
  if (quorum.some((key) => explicit.get(key)?.trim())) return undefined
  if (setting === undefined) return copiedFileNotice(config)
  const spell = spellingOf(setting)
  const problem = `${setting} is ignored, so this broker runs as a separate single-node cluster`
  if (config.get('samsa.kafka.layout') === '3' && !mayTrustStandIn(config)) {
    const why =
      'A broker with TLS, SASL or ACLs does not trust the unauthenticated controller that ' +
      'replaces ZooKeeper. For a secure cluster, use the files in config/kraft.'
    return { level: 'warn', lines: [`${problem}. ${why}`] }
  }
  const evidence = CLUSTER_KEYS.find((key) => Number(explicit.get(key)) > 1)
  if (evidence === undefined) {
    const voters = spell('controller.quorum.voters')
    return {
      level: 'warn',
      lines: [`${problem}. To form a cluster of several brokers, set ${voters}.`],
    }
  }
  const lines = [
    `NOT ONE CLUSTER: ${problem}.`,
    `${spell(evidence)}=${explicit.get(evidence)!.trim()} suggests that there are other brokers. ` +
      'They do not share topics, records or groups with this one.',
    "To join the brokers into one cluster, run 'samsa compose' in a Compose project. Otherwise " +
      'give each an empty data directory and the KRaft ' +
      'settings below. Edit the list of quorum voters so that it has one ID@HOST:PORT entry ' +
      'for each broker:',
    ...kraftSettings(config).map(([key, value]) => `    ${spell(key)}=${value}`),
    `If this is your only broker, remove ${setting}. Samsa does not use ZooKeeper.`,
  ]
  return { level: 'error', lines, needsOthers: REPLICATION_KEYS.includes(evidence) }
}

/** Recognizes a copy of Samsa's server.properties, which sets samsa.profile, with another ID. */
function copiedFileNotice(config: BrokerConfig): ZooKeeperNotice | undefined {
  const isCopy = config.sourceOf('samsa.profile') === 'file' && config.nodeId !== 1
  if (!isCopy || !isStandalone(config)) return undefined
  const line =
    `Broker ${config.nodeId} runs as a separate single-node cluster. For a tutorial in which ` +
    "copies of server.properties form one cluster, run 'samsa kafka-home DIR --layout 3'."
  return { level: 'warn', lines: [line] }
}

/** Returns the configuration's warnings, except the one that `zooKeeperNotice` would repeat. */
export function warningsExceptNotice(config: BrokerConfig): readonly string[] {
  const { warnings, zooKeeperSetting } = config
  if (zooKeeperNotice(config) === undefined) return warnings
  return warnings.filter((warning) => !warning.startsWith(`Ignoring ${zooKeeperSetting} (`))
}

/**
 * Returns a function that spells a key in the same style as `setting`: as a property name or as an
 * environment variable.
 */
function spellingOf(setting: string): (key: string) => string {
  const prefix = /^KAFKA_(CFG_)?/.exec(setting)?.[0]
  return (key) => (prefix === undefined ? key : variableOf(key).replace('KAFKA_', prefix))
}

function kraftSettings(config: BrokerConfig): (readonly [BrokerKeyName, string])[] {
  const { nodeId, listeners } = config
  const ids = nodeId > 3 ? [1, 2, nodeId] : nodeId === 0 ? [0, 1, 2] : [1, 2, 3]
  // The ports differ, because the brokers may share a host.
  const portOf = (id: number): number => CONTROLLER_PORT + ids.indexOf(id)
  const addresses = listeners.map(({ name, host, port }) => {
    return `${name}://${host.includes(':') ? `[${host}]` : host}:${port}`
  })
  const protocols = listeners.map(({ name, protocol }) => `${name}:${protocol}`)
  return [
    ['process.roles', 'broker,controller'],
    ['controller.quorum.voters', ids.map((id) => `${id}@HOST${id}:${portOf(id)}`).join(',')],
    ['controller.listener.names', 'CONTROLLER'],
    ['listeners', [...addresses, `CONTROLLER://:${portOf(nodeId)}`].join(',')],
    ['listener.security.protocol.map', [...protocols, 'CONTROLLER:PLAINTEXT'].join(',')],
  ]
}
