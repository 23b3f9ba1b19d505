// The MQTT port of a broker lets devices in as one of the broker's listeners does: with its TLS,
// its users and the names that it makes of certificates, with the broker's ACLs, quotas and limits
// of connections.
import { CreateTopics } from '../../protocol/api/19-create-topics.ts'
import { errors } from '../../protocol/errors.ts'
import { readFile } from '../../storage/fs/whole-file.ts'
import { ALL_RIGHTS, type Guard } from '../mqtt/guard.ts'
import type { BrokerParts } from '../broker/broker.ts'
import { KafkaError } from '../client/index.ts'
import { staticLayers } from '../config/layers.ts'
import type { Listener } from '../config/listeners.ts'
import { listenerValues } from '../config/listener-values.ts'
import type { BrokerConfig } from '../config/load.ts'
import { usageFailure } from '../config/start-failure.ts'
import { scramKey } from '../broker/controller/access.ts'
import type { Answer } from '../broker/controller/active-controller.ts'
import { CLUSTER_NAME } from '../broker/controller/authorizer.ts'
import type { ReplyTo } from '../broker/controller/calls.ts'
import type { Client } from '../broker/controller/envelope.ts'
import { askerOf } from '../broker/handlers/ask-controller.ts'
import { javaAddress } from '../net/java-address.ts'
import { ANONYMOUS } from '../net/session.ts'
import type { TlsListening } from '../net/tls-server.ts'
import { distinguishedName, principalMapping } from '../security/certificate-principal.ts'
import { PasswordLogin } from '../security/password-login.ts'
import { plainUsers } from '../security/plain.ts'
import { loginModule, SaslError } from '../security/sasl-listener.ts'
import { type FindCredential, SCRAM_TYPES, type ScramMechanism } from '../security/scram.ts'
import { StoreError } from '../security/stores.ts'
import type { CommandContext } from './context.ts'
import { storedTls } from './stored-tls.ts'

/** In the log, and in keys such as listener.name.mqtt.max.connections. */
const LISTENER_NAME = 'MQTT'

export interface GuardSurroundings {
  readonly context: CommandContext
  readonly config: BrokerConfig
  readonly refused: TlsListening['refused']
  /** Of the broker; undefined before it starts. */
  readonly parts: () => BrokerParts | undefined
}

/** The one whose interface, TLS and users the MQTT port has: where some listeners are open and
 * others are not, devices come in by the door that is locked. */
export function listenerOfDevices(config: BrokerConfig): Listener | undefined {
  const all = config.listeners.filter(({ isController }) => !isController)
  return all.find(({ protocol }) => protocol !== 'PLAINTEXT') ?? all[0]
}

/** Rejects with StartFailure. */
export async function mqttGuard(listener: Listener, around: GuardSurroundings): Promise<Guard> {
  // The port asks these when the broker has started.
  const broker = (): BrokerParts => around.parts()!
  return {
    ...(await entrance(listener, around)),
    ...loginTime(listener, around.config),
    rightsOf: rightsBy(around),
    creatorOf: (principal, host, clientId) => (topic) =>
      controllerLetsCreate(broker(), { principal, host: javaAddress(host), clientId }, topic),
    meterOf: ({ name }, clientId) => broker().quotas.meterMessages({ user: name, clientId }),
    partitionsToCreate: (topic) =>
      broker().metadata.image().topicsByName.has(topic) ? 0 : around.config.get('num.partitions'),
    gate: () => broker().gateOptions(LISTENER_NAME),
  }
}

/** MQTT 3.1.1 has no second login on a connection: the device has to connect again. */
function loginTime({ name, protocol }: Listener, config: BrokerConfig): Pick<Guard, 'loginMs'> {
  if (!protocol.startsWith('SASL')) return {}
  const value = listenerValues(staticLayers(config), name)
  const times = value('sasl.enabled.mechanisms')
    .filter((mechanism) => mechanism === 'PLAIN' || Object.hasOwn(SCRAM_TYPES, mechanism))
    .map((mechanism) => value('connections.max.reauth.ms', mechanism))
    .filter((ms) => ms > 0)
  return times.length === 0 ? {} : { loginMs: Math.min(...times) }
}

/** By the ACLs of Kafka's topics. */
function rightsBy({ parts }: GuardSurroundings): Guard['rightsOf'] {
  return (principal, host) => {
    const rights = parts()?.authorizer?.rightsOf(principal, javaAddress(host))
    if (rights === undefined) return ALL_RIGHTS
    return {
      mayWrite: (topic) => rights.may('WRITE', 'TOPIC', topic),
      mayRead: (topic) => rights.may('READ', 'TOPIC', topic),
      mayCreate: (topic) =>
        rights.has('CREATE', 'CLUSTER', CLUSTER_NAME) || rights.may('CREATE', 'TOPIC', topic),
    }
  }
}

/** Answers of the controller to a client that has the right. */
const PERMITTED: ReadonlySet<number> = new Set([
  errors.NONE,
  errors.TOPIC_ALREADY_EXISTS,
  // The device's own meter slows it down.
  errors.THROTTLING_QUOTA_EXCEEDED,
])
const CONTROLLER_PATIENCE_MS = 30_000

/** The port creates topics with the rights of its process. The active controller may have an
 * authorizer where this broker has none, so it is asked first, in the name of the device. */
async function controllerLetsCreate(
  { authorizer, metadata }: BrokerParts,
  client: Client,
  name: string,
): Promise<boolean> {
  const rights = authorizer?.rightsOf(client.principal, client.host) ?? null
  const by = askerOf({ client, rights, version: CreateTopics.versions.max })
  const topic = { name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }
  const request = { topics: [topic], timeoutMs: CONTROLLER_PATIENCE_MS, validateOnly: true }
  const errorCode = await new Promise<number>((resolve) => {
    const answer: Answer<ReplyTo<'createTopics'>> = (reply) =>
      resolve('refused' in reply ? errors.REQUEST_TIMED_OUT : reply.topics[0]!.errorCode)
    metadata.call('createTopics', request, answer, by)
  })
  if (errorCode === errors.TOPIC_AUTHORIZATION_FAILED) return false
  if (PERMITTED.has(errorCode)) return true
  throw new KafkaError(errorCode, `create ${name}`)
}

async function entrance(
  { name, protocol }: Listener,
  around: GuardSurroundings,
): Promise<Pick<Guard, 'tls' | 'identify'>> {
  if (protocol === 'PLAINTEXT') return { tls: undefined, identify: () => ANONYMOUS }
  const { context, config, refused } = around
  const value = listenerValues(staticLayers(config), name)
  const read = (path: string): Buffer | undefined => readFile(context.fs, path)
  try {
    const hasTls = protocol.endsWith('SSL')
    const tls = hasTls ? { tls: storedTls(context, config, name), refused } : undefined
    if (protocol === 'SSL') {
      const map = principalMapping(value('ssl.principal.mapping.rules'))
      return { tls, identify: ({ peerCertificate }) => certified(peerCertificate, map) }
    }
    const path = config.get('samsa.jaas.file')
    const jaasFile = path === null ? undefined : read(path)?.toString('utf8')
    const mechanisms = value('sasl.enabled.mechanisms')
    const plain = mechanisms.includes('PLAIN')
      ? plainUsers(loginModule(name, 'PLAIN', value, jaasFile).options)
      : new Map<string, string>()
    const scram = Object.keys(SCRAM_TYPES).filter((mechanism) => mechanisms.includes(mechanism))
    if (plain.size === 0 && scram.length === 0) {
      throw new SaslError('devices log in with a password: it needs PLAIN or SCRAM.')
    }
    const find = scram.map((mechanism) => {
      return [
        mechanism as ScramMechanism,
        credentials(mechanism as ScramMechanism, around),
      ] as const
    })
    const login = new PasswordLogin({ plain, scram: new Map(find) }, context.random)
    return {
      tls,
      identify({ username, password }) {
        if (username === undefined || password === undefined) return undefined
        return login.isRight(username, password) ? { type: 'User', name: username } : undefined
      },
    }
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof SaslError)) throw error
    throw usageFailure(`--mqtt-port lets devices in as ${name} (${protocol}): ${error.message}`)
  }
}

function certified(
  peerCertificate: Uint8Array | undefined,
  map: (name: string) => string,
): ReturnType<Guard['identify']> {
  if (peerCertificate === undefined) return ANONYMOUS
  try {
    return { type: 'User', name: map(distinguishedName(peerCertificate)) }
  } catch {
    // No rule names this certificate.
    return undefined
  }
}

function credentials(mechanism: ScramMechanism, { parts }: GuardSurroundings): FindCredential {
  return (name) =>
    parts()?.metadata.image().scramCredentials.get(scramKey(name, SCRAM_TYPES[mechanism]))
}
