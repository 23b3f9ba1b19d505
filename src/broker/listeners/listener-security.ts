// Sets up TLS and SASL for incoming connections on each listener, and for this node's outgoing
// connections to other nodes.
import { type ConfigLayers, staticLayers } from '../../config/layers.ts'
import { textOf } from '../../../base/file-text.ts'
import type { Listener as ListenerConfig } from '../../config/listeners.ts'
import {
  controllerListener,
  interBrokerListener,
  isStandalone,
  isSelfContained,
} from '../../config/inter-broker.ts'
import { listenerPrefix, listenerValues } from '../../config/listener-values.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { scramKey } from '../controller/access.ts'
import type { MetadataImage } from '../controller/image.ts'
import type { Connection } from '../../net/connection.ts'
import type { Network } from '../../net/network.ts'
import type { TlsListening } from '../../net/tls-server.ts'
import {
  distinguishedName,
  type PrincipalMapper,
  principalMapping,
} from '../../security/certificate-principal.ts'
import { type ReadFile, storeReader } from '../../security/configured-stores.ts'
import { serverTls, startupTls } from '../../security/listener-tls.ts'
import { withRejectionLog } from '../../security/rejection-log.ts'
import {
  checkSecrets,
  expectsUnsignedTokens,
  loginModule,
  MECHANISMS,
  SaslError,
  saslListener,
} from '../../security/sasl-listener.ts'
import { type SaslListener, SaslSession } from '../../security/sasl-session.ts'
import { type FindCredential, SCRAM_TYPES, type ScramMechanism } from '../../security/scram.ts'
import { type ClientLogin, loginOf } from '../../security/client-security.ts'
import { loadKeys, withJvmTruststore } from '../../security/identity-provider.ts'
import { securedNetwork } from '../../security/secured-network.ts'
import { type ScramUser, scramUsers } from '../../security/scram-user.ts'
import { StoreError } from '../../security/stores.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import type { Inspection } from '../lifecycle/inspect-directory.ts'
import { isBroker } from '../lifecycle/cluster.ts'
import type { NodeCertificates } from './node-certificates.ts'
import type { BrokerEnvironment } from '../lifecycle/environment.ts'
import { type TokenCredentials, tokenCredentials } from './token-credentials.ts'
import { isWrittenForKafka } from '../../config/kafka-problems.ts'
import type { CheckedListener } from '../../security/kafka-problems.ts'
import type { Node } from '../handlers/dispatch/node.ts'
import type { CloseCause } from '../../net/close-cause.ts'

export { listenerProblems, ownLogin } from '../../security/kafka-problems.ts'
export { NodeCertificates } from './node-certificates.ts'

/** The TLS and SASL setup of one listener. */
export interface ListenerSecurity {
  readonly tls: TlsListening | undefined
  /** Called for each new connection before any of its data is read. */
  admit(connection: Connection): void
}

/**
 * Returns the TLS and SASL setup by listener name. Plaintext listeners have no entry. `image` is
 * called whenever a client authenticates. Throws StartFailure.
 */
export function createListenerSecurity(
  env: BrokerEnvironment,
  certificates: NodeCertificates,
  image: () => MetadataImage | undefined,
): ReadonlyMap<string, ListenerSecurity> {
  const securityByListener = new Map<string, ListenerSecurity>()
  for (const listener of env.config.listeners) {
    if (listener.protocol === 'PLAINTEXT') continue
    securityByListener.set(
      listener.name,
      withListenerErrors(listener, () => securityForListener(env, listener, certificates, image)),
    )
  }
  return securityByListener
}

/**
 * Reads the key stores and SASL settings of all listeners as the broker does at startup, but
 * without opening a port. Throws StartFailure.
 */
export function checkListeners(
  { fs, clock, random }: Pick<BrokerEnvironment, 'fs' | 'clock' | 'random'>,
  layers: ConfigLayers,
): void {
  const config = layers.broker
  for (const listener of config.listeners) {
    const { name, protocol } = listener
    withListenerErrors(listener, () => {
      if (protocol.endsWith('SSL')) serverTls(startupTls(layers, name, storeReader(fs)).tls)
      if (!protocol.startsWith('SASL')) return
      saslListener(name, listenerValues(staticLayers(config), name), {
        clock,
        random,
        jaasFile: jaasFileOf({ fs, config }),
        find: () => () => undefined,
        load: () => Promise.resolve(''),
        warn: () => undefined,
      })
    })
  }
}

/** Collects what the comparison with Apache Kafka's rules needs to know about a listener. */
export function checkedListener(
  env: BrokerEnvironment,
  node: Node,
  { name, protocol }: ListenerConfig,
): CheckedListener {
  const read = storeReader(env.configFiles ?? env.fs)
  const hasSasl = protocol.startsWith('SASL')
  return {
    name,
    hasSasl,
    value: listenerValues(node.configLayers(), name),
    tls: protocol.endsWith('SSL') ? startupTls(node.configLayers(), name, read).tls : undefined,
    jaasFile: hasSasl ? jaasFileOf(env) : undefined,
    isForKafka: isWrittenForKafka(env.config),
    read,
    find: (mechanism) => credentials(env, mechanism, () => node.metadata.image(), undefined),
    now: env.clock.now(),
  }
}

/** Turns the TLS and SASL errors of `build` into a StartFailure that names the listener. */
function withListenerErrors<Value>({ name, protocol }: ListenerConfig, build: () => Value): Value {
  try {
    return build()
  } catch (error) {
    const isExpected = error instanceof StoreError || error instanceof SaslError
    if (!isExpected) throw error
    const what = `The listener ${name} uses ${protocol}`
    throw usageFailure(`${what}: ${error.message}${error.message.endsWith('.') ? '' : '.'}`)
  }
}

function securityForListener(
  env: BrokerEnvironment,
  { name, protocol }: ListenerConfig,
  certificates: NodeCertificates,
  image: () => MetadataImage | undefined,
): ListenerSecurity {
  const value = listenerValues(staticLayers(env.config), name)
  const needs =
    `Each client needs security.protocol=${protocol}` +
    (protocol.endsWith('SSL') ? ' and a truststore with the CA certificate' : '') +
    (protocol.startsWith('SASL') ? ', and sasl.mechanism and its credentials' : '')
  const line = (host: string, why: string, cause?: CloseCause): void =>
    env.peers.reportRejected(
      { host, clientId: null, software: null, reason: why, cause },
      `connection from ${host} on ${name} rejected: ${why}. ${needs}`,
    )
  const hasTls = protocol === 'SSL' || protocol === 'SASL_SSL'
  const tls = hasTls ? { tls: serverTls(certificates.of(name)()), rejected: line } : undefined
  if (protocol === 'SASL_SSL') warnOfUnusedClientAuth(env, name)
  if (protocol === 'SSL') {
    const map = principalMapping(value('ssl.principal.mapping.rules'))
    return { tls, admit: (connection) => setCertificatePrincipal(connection, map) }
  }
  const secretKey = env.config.get('delegation.token.secret.key')
  const ofTokens = secretKey ? tokenCredentials(secretKey, env.random) : undefined
  const sasl = saslListener(name, value, {
    clock: env.clock,
    random: env.random,
    jaasFile: jaasFileOf(env),
    find: (mechanism) => credentials(env, mechanism, image, ofTokens),
    load: (url, options) => loadKeys(env, url, options, storeReader(env.configFiles ?? env.fs)),
    warn: (warning) => env.log.warn(warning),
  })
  return { tls, admit: (connection) => requireAuthentication(env, connection, sasl, line) }
}

function warnOfUnusedClientAuth({ config, log }: BrokerEnvironment, listener: string): void {
  const clientAuth = config.explicit.get('ssl.client.auth')?.trim() ?? 'none'
  const own = `${listenerPrefix(listener)}ssl.client.auth`
  if (clientAuth === 'none' || config.explicit.has(own)) return
  log.warn(
    `ssl.client.auth=${clientAuth} applies only to SSL listeners. ${listener} uses SASL_SSL and ` +
      `does not request a client certificate unless you set ${own}=${clientAuth}`,
  )
}

function setCertificatePrincipal(connection: Connection, map: PrincipalMapper): void {
  const { peerCertificate } = connection.socket
  if (peerCertificate === undefined) return
  try {
    connection.principal = { type: 'User', name: map(distinguishedName(peerCertificate)) }
  } catch (error) {
    connection.reject((error as Error).message, 'tls-settings')
  }
}

/**
 * Requires SASL authentication on a connection. Until the client has authenticated, its request
 * size is limited and a timeout applies.
 */
function requireAuthentication(
  { clock, deadlines, config }: BrokerEnvironment,
  connection: Connection,
  listener: SaslListener,
  line: (host: string, why: string, cause: CloseCause) => void,
): void {
  const { host } = connection.socket.remote
  const patienceMs = config.get('samsa.login.timeout.ms')
  const timeout = deadlines.set(clock.monotonic() + patienceMs, () =>
    connection.reject(
      `the client did not authenticate within ${patienceMs} ms (samsa.login.timeout.ms)`,
      'authentication',
    ),
  )
  connection.whenClosed(() => deadlines.cancel(timeout))
  connection.limitFrames(listener.maxReceiveBytes)
  connection.session = new SaslSession({
    listener,
    clock,
    opened(principal) {
      deadlines.cancel(timeout)
      connection.principal = principal
      connection.limitFrames(config.get('socket.request.max.bytes'))
    },
    // Some reasons are Apache Kafka's error messages, which already start with "Authentication
    // failed".
    rejected: (reason) =>
      line(
        host,
        `authentication failed: ${reason.replace(/^Authentication failed: /, '')}`,
        'authentication',
      ),
  })
}

function credentials(
  { notices }: BrokerEnvironment,
  mechanism: ScramMechanism,
  image: () => MetadataImage | undefined,
  ofTokens: TokenCredentials | undefined,
): FindCredential {
  return (name, ofToken) => {
    if (!ofToken) {
      const found = image()?.scramCredentials.get(scramKey(name, SCRAM_TYPES[mechanism]))
      if (found !== undefined && /\P{ASCII}/u.test(name))
        notices.logOnce(`Apache Kafka would reject the SCRAM user ${name}, whose name is not ASCII`)
      return found
    }
    const token = image()?.delegationTokens.get(name)
    return token && ofTokens?.(token, mechanism)
  }
}

function jaasFileOf(
  env: Pick<BrokerEnvironment, 'fs' | 'configFiles' | 'config'>,
): string | undefined {
  const path = env.config.get('samsa.jaas.file')
  if (path === null) return undefined
  let bytes: ReturnType<ReadFile>
  try {
    bytes = readFile(env.configFiles ?? env.fs, path)
  } catch (error) {
    const code = codeOf(error)
    if (code === '') throw error
    const why = code === 'EACCES' ? 'permission denied' : code
    throw new SaslError(`The JAAS file ${path} cannot be read (${why}).`)
  }
  if (bytes === undefined) throw new SaslError(`The JAAS file ${path} does not exist.`)
  const text = textOf(bytes)
  if (text === undefined) throw new SaslError(`The JAAS file ${path} is not a text file.`)
  return text
}

/**
 * Returns the networks for connecting to controllers and to other brokers. Each uses the security
 * protocol and login module of the corresponding listener. A standalone node makes no such
 * connections. Throws StartFailure, unless the node is the only voter and so needs no other node.
 */
export function createOutgoingNetworks(
  env: BrokerEnvironment & { readonly isSoleVoter: boolean },
  certificates: NodeCertificates,
): { readonly toControllers: Network; readonly toBrokers: Network } {
  const { config } = env
  const ofBrokers = isBroker(config) ? interBrokerListener(config) : undefined
  const ofControllers = controllerListener(config)
  return {
    toControllers: createOutgoingNetwork(
      env,
      certificates,
      ofControllers,
      'sasl.mechanism.controller.protocol',
    ),
    toBrokers: createOutgoingNetwork(
      env,
      certificates,
      ofBrokers,
      'sasl.mechanism.inter.broker.protocol',
    ),
  }
}

function createOutgoingNetwork(
  env: BrokerEnvironment & { readonly isSoleVoter: boolean },
  certificates: NodeCertificates,
  listener: string | undefined,
  mechanismKey: 'sasl.mechanism.controller.protocol' | 'sasl.mechanism.inter.broker.protocol',
): Network {
  const { config, network } = env
  const protocol = config.protocols.get(listener ?? '') ?? 'PLAINTEXT'
  if (listener === undefined || protocol === 'PLAINTEXT' || isStandalone(config)) return network
  try {
    const tls = protocol.endsWith('SSL') ? certificates.of(listener) : undefined
    const mechanism = config.get(mechanismKey)
    if (protocol.startsWith('SASL') && !MECHANISMS.includes(mechanism)) {
      throw new SaslError(
        `Invalid value '${mechanism}' for ${mechanismKey}: expected one of ` +
          `${MECHANISMS.join(', ')}.`,
      )
    }
    const login = protocol.startsWith('SASL') ? nodeLogin(env, listener, mechanism) : undefined
    return withRejectionLog(
      securedNetwork(network, { tls, login }, env),
      env.clock,
      (address, why) =>
        env.log.warn(`cannot connect to the node at ${address} (${listener}, ${protocol}): ${why}`),
    )
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof SaslError)) throw error
    const why =
      `Cannot set up ${protocol} connections to other nodes on listener ${listener}: ` +
      error.message
    if (!isSelfContained(config) || !env.isSoleVoter) throw usageFailure(why)
    env.log.warn(`This node can run alone, but cannot form a cluster with other nodes. ${why}`)
    return network
  }
}

/** Invalid OAuth settings do not fail startup, because the node may never need a token. */
function nodeLogin(env: BrokerEnvironment, listener: string, mechanism: string): ClientLogin {
  const value = listenerValues(staticLayers(env.config), listener)
  const { options } = loginModule(listener, mechanism, value, jaasFileOf(env))
  checkSecrets(options, /^(password|clientSecret)$/)
  const properties = new Map<string, string>()
  for (const key of [
    // Prefer the module's unsigned token if the other nodes would reject a signed one.
    ...(expectsUnsignedTokens(value) ? [] : (['sasl.login.callback.handler.class'] as const)),
    'sasl.oauthbearer.token.endpoint.url',
    'sasl.oauthbearer.client.credentials.client.id',
    'sasl.oauthbearer.client.credentials.client.secret',
    'sasl.oauthbearer.scope',
  ] as const) {
    const text = value(key, mechanism)
    if (text !== null) properties.set(key, text)
  }
  const read = storeReader(env.configFiles ?? env.fs)
  try {
    return loginOf(mechanism, withJvmTruststore(options, env.webAccess?.()), properties, read)
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    env.log.warn(`This node cannot authenticate to other nodes on ${listener}: ${error.message}`)
    const tokenSource = (): Promise<string> => Promise.reject(error)
    return { mechanism, user: '', password: '', isToken: false, tokenSource }
  }
}

/**
 * Parses samsa.scram.users, the users to create when the directory is formatted. Warns of entries
 * that come too late for that. Throws StartFailure.
 */
export function initialScramUsers(env: BrokerEnvironment, inspection: Inspection): ScramUser[] {
  const users = parseScramUsers(env)
  const records = users.length === 0 ? [] : inspection.records()
  if (records.length === 0) return users
  const stored = records.flatMap(({ record }) =>
    record.name === 'UserScramCredentialRecord' ? [record.value] : [],
  )
  for (const [i, { name, mechanism }] of users.entries()) {
    if (stored.some((one) => one.name === name && one.mechanism === mechanism)) continue
    // The name is not logged, because after a mistyped separator it may include the password.
    env.log.warn(
      `Ignoring entry ${i + 1} of samsa.scram.users, because the data directory is already ` +
        'formatted. Create the user with kafka-configs.sh',
    )
  }
  return users
}

function parseScramUsers({ config, random }: BrokerEnvironment): ScramUser[] {
  const text = config.get('samsa.scram.users')
  if (text === null || text.trim() === '') return []
  try {
    return scramUsers(text, random)
  } catch (error) {
    throw error instanceof SaslError ? usageFailure(`samsa.scram.users: ${error.message}`) : error
  }
}
