// The startup steps that `samsa schema-registry` and `samsa rest-proxy` share: waiting for the
// cluster, and setting up authentication and TLS.
import { Backoff } from '../../../../base/retry.ts'
import { parseProperties } from '../../../../base/properties.ts'
import type { Client } from '../../../client/index.ts'
import { StartFailure, usageFailure } from '../../../../base/start-failure.ts'
import type { Network } from '../../../net/network.ts'
import { PeerLog } from '../../../net/peer-log.ts'
import type { ClientTls } from '../../../net/tls-network.ts'
import type { TlsListening } from '../../../net/tls-server.ts'
import { clientSecurity, withJaasFile } from '../../../security/client-security.ts'
import { clientTls, storeReader } from '../../../security/configured-stores.ts'
import { serverTls } from '../../../security/listener-tls.ts'
import { StoreError } from '../../../security/stores.ts'
import type { Logger } from '../../../../base/logger.ts'
import type { LoginCluster } from './cluster-logins.ts'
import { bootstrapOf, withClient } from '../connection.ts'
import { type CommandContext } from '../context.ts'
import { readText } from '../../../config/text-file.ts'
import type { ServerSettings } from './server-settings.ts'

/** The keys with which Confluent's servers authenticate or authorize their callers in a plugin. */
const SECURITY_PLUGIN_KEY =
  /\.(initializor\.classes|authorizer\.class|auth\.(mechanism|propagate\.method))$/i

export const WAIT_OPTION = {
  wait: {
    type: 'string',
    short: 'w',
    value: 'SECONDS',
    doc: 'Wait up to SECONDS for the cluster to become available (default: 0)',
  },
} as const

/**
 * Waits until the cluster has a live broker. Returns false if a stop signal arrives first, and
 * rejects with StartFailure on timeout.
 */
export async function waitForCluster(
  context: CommandContext,
  servers: string | undefined,
  wait: { readonly seconds: number; readonly stopSignal: Promise<string>; readonly log: Logger },
): Promise<boolean> {
  const backoff = new Backoff(context.clock, { timeoutMs: wait.seconds * 1000, maxMs: 250 })
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await withClient(context, servers, requireBroker)
    } catch (error) {
      if (!(error instanceof StartFailure) || backoff.isOver) throw error
      if (isFirst) wait.log.info('Waiting for the cluster', { why: error.message })
    }
    const pause = context.pause(backoff.failed())
    if ((await Promise.race([pause, wait.stopSignal])) !== undefined) return false
  }
}

/** The request fails while the cluster lists no broker. */
async function requireBroker(client: Client): Promise<true> {
  await client.metadata([])
  return true
}

/**
 * Returns the cluster against which callers are authenticated, or undefined if they need no
 * password. The server must not become a way around the cluster's authentication, unless the user
 * turns the check off. `who` names the server in messages.
 */
export async function loginCluster(
  context: CommandContext,
  {
    settings,
    file,
    network,
  }: { settings: ServerSettings; file: string | undefined; network: Network },
  who: string,
): Promise<LoginCluster | undefined> {
  const ofFile = file === undefined ? [] : parseProperties(readText(context, file))
  const properties = new Map([
    ...ofFile.map(({ name, value }) => [name, value] as const),
    ...settings.client,
  ])
  const all = withJaasFile(properties, context.environment)
  const { tls, login } = await clientSecurity(all, storeReader(context.fs))
  const isKnown = login !== undefined || tls?.().key !== undefined
  const checksCertificates =
    clientCertificateOf(settings) === 'required' &&
    settings.listeners.every(({ scheme }) => scheme === 'https')
  const plugin = settings.idle.find((key) => SECURITY_PLUGIN_KEY.test(key))
  if (
    plugin !== undefined &&
    settings.requiresLogin === undefined &&
    !isKnown &&
    !checksCertificates
  ) {
    throw usageFailure(
      `Samsa does not load the security plugin of ${plugin}. Set authentication.method=NONE to ` +
        `let anyone who can reach the ${who} use it, or BASIC to require a Kafka user's password.`,
    )
  }
  if (!(settings.requiresLogin ?? (isKnown && !checksCertificates))) return undefined
  if (login === undefined || login.mechanism === 'OAUTHBEARER') {
    throw usageFailure(
      `The ${who} can check HTTP Basic credentials only if it connects to Kafka with SASL ` +
        'PLAIN or SCRAM. Configure one of these mechanisms, or set authentication.method=NONE ' +
        `to let anyone who can reach the ${who} use it without authentication.`,
    )
  }
  const bootstrap = bootstrapOf(settings.servers)
  return { network, bootstrap, security: { tls, login } }
}

export function listeningTls(
  context: CommandContext,
  settings: ServerSettings,
  log: Logger,
): TlsListening {
  const peers = new PeerLog(context.clock, (level, line) => log[level](line))
  try {
    return {
      tls: serverTls({
        ...storesOf(context, settings),
        clientCertificate: clientCertificateOf(settings),
      }),
      rejected: (host, why) => peers.line('warn', host, `Rejected a client at ${host}: ${why}`),
    }
  } catch (error) {
    throw error instanceof StoreError
      ? usageFailure(`Invalid TLS settings for the https listener: ${error.message}.`)
      : error
  }
}

/** Loads the keystore and truststore. Throws StoreError. */
export function storesOf({ fs }: CommandContext, { tls }: Pick<ServerSettings, 'tls'>): ClientTls {
  return clientTls((name) => tls.get(name) ?? null, storeReader(fs))
}

/**
 * Returns whether a client certificate is required, requested or not used. Throws StartFailure if
 * the setting is invalid.
 */
function clientCertificateOf({ tls }: ServerSettings): 'none' | 'requested' | 'required' {
  const old = tls.get('ssl.client.auth')?.toLowerCase() === 'true' ? 'required' : 'none'
  const word = tls.get('ssl.client.authentication')?.toLowerCase() ?? old
  if (word === 'none' || word === 'requested' || word === 'required') return word
  throw usageFailure(
    `Invalid value '${word}' for ssl.client.authentication: expected NONE, REQUESTED or ` +
      'REQUIRED.',
  )
}
