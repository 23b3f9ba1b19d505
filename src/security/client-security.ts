// How a client logs in, as the properties of Java's clients say it: `security.protocol`,
// `sasl.jaas.config`, key and trust stores. Files are read by the caller's function.
import type { ClientTls } from '../net/tls-network.ts'
import { parseJaasConfig } from './jaas.ts'
import { clientTls, type ReadFile, stampOf, type StoreValue } from './configured-stores.ts'
import { StoreError } from './stores.ts'
import type { TokenSource } from './token-source.ts'

export interface ClientLogin {
  readonly mechanism: string
  /** User name, or the id of a delegation token. */
  readonly user: string
  readonly password: string
  readonly isToken: boolean
  /** For OAUTHBEARER. Without it, and without a source, the client writes an unsecured token. */
  readonly token?: string
  readonly tokenSource?: TokenSource
}

export interface ClientSecurity {
  /** Asked for each new connection. undefined: not encrypted. */
  readonly tls: (() => ClientTls) | undefined
  /** undefined: nobody logs in. */
  readonly login: ClientLogin | undefined
}

export type ClientProperties = ReadonlyMap<string, string>

const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL']
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER']
const TOKEN_URL = 'sasl.oauthbearer.token.endpoint.url'
const TOKEN_HANDLER = '.OAuthBearerLoginCallbackHandler'

/** `latest` gives the properties as they are later, for the stores of new connections. Throws
 * StoreError or JaasError with a sentence for people, without secrets. */
export async function clientSecurity(
  properties: ClientProperties,
  read: ReadFile,
  latest = (): ClientProperties => properties,
): Promise<ClientSecurity> {
  const protocol = properties.get('security.protocol')?.trim().toUpperCase() ?? 'PLAINTEXT'
  if (!PROTOCOLS.includes(protocol)) {
    throw new StoreError(`security.protocol is ${protocol}: allowed are ${PROTOCOLS.join(', ')}.`)
  }
  return {
    tls: protocol.endsWith('SSL') ? renewedTls(latest, read) : undefined,
    login: protocol.startsWith('SASL') ? await clientLogin(properties, read) : undefined,
  }
}

/** Java's clients read their stores once. Ours may run for months, longer than a certificate lasts.
 * Stores that cannot be read, perhaps because they are being written, leave the last good ones. */
function renewedTls(properties: () => ClientProperties, read: ReadFile): () => ClientTls {
  const first = valuesOf(properties())
  let stamp = stampOf(first, read)
  let tls = clientTls(first, read)
  return () => {
    const value = valuesOf(properties())
    const found = stampOf(value, read)
    if (found === stamp) return tls
    stamp = found
    try {
      tls = clientTls(value, read)
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
    }
    return tls
  }
}

function valuesOf(properties: ClientProperties): StoreValue {
  return (name) => properties.get(name) ?? null
}

async function clientLogin(properties: ClientProperties, read: ReadFile): Promise<ClientLogin> {
  const mechanism = properties.get('sasl.mechanism')?.trim() ?? 'GSSAPI'
  if (!MECHANISMS.includes(mechanism)) {
    throw new StoreError(`sasl.mechanism is ${mechanism}: allowed are ${MECHANISMS.join(', ')}.`)
  }
  const text = properties.get('sasl.jaas.config')
  if (text === undefined) {
    throw new StoreError('sasl.jaas.config is not set: it names user and password.')
  }
  const { options } = parseJaasConfig(text)
  const login = loginOf(mechanism, options)
  if (mechanism !== 'OAUTHBEARER') return login
  const hasHandler = properties.get('sasl.login.callback.handler.class')?.includes(TOKEN_HANDLER)
  if (login.user !== '' && !(hasHandler && properties.has(TOKEN_URL))) return login
  if (!properties.has(TOKEN_URL)) {
    throw new StoreError(
      `OAUTHBEARER needs ${TOKEN_URL}, or for an unsecured token the option ` +
        'unsecuredLoginStringClaim_sub in sasl.jaas.config.',
    )
  }
  const { tokenSource } = await import('./token-source.ts')
  return { ...login, tokenSource: tokenSource(properties, options, read) }
}

/** The options of a login module, as a client means them. */
export function loginOf(mechanism: string, options: ReadonlyMap<string, string>): ClientLogin {
  const subject = options.get('unsecuredLoginStringClaim_sub')
  return {
    mechanism,
    user: options.get('username') ?? subject ?? '',
    password: options.get('password') ?? '',
    isToken: options.get('tokenauth') === 'true',
  }
}
