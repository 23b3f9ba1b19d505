// TLS and SASL for the brokers of a test: the configuration of their client listener, and the
// matching settings for kafkajs, librdkafka and Java clients.
import { systemRandom } from '../../../base/random.ts'
import type { Client } from '../../client/client.ts'
import { placeholderProblem } from '../../config/placeholder.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { type KafkaJsSasl, kafkaJsSasl } from '../../security/kafkajs-sasl.ts'
import type { OwnCertificates } from '../../security/local-ca.ts'
import { checkFields, rejectValue } from '../arguments/arguments.ts'
import type { Users } from '../arguments/start-options.ts'

export interface AccessOptions {
  readonly users?: Users
  readonly tls?: boolean
}

const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const
type LoginMechanism = (typeof MECHANISMS)[number]

/** Selects the SASL user and mechanism for `clientSettings`. */
export interface LoginChoice {
  /** The user to authenticate as. Default: the first entry of the `users` option. */
  readonly user?: string
  /** The SASL mechanism. Default: 'PLAIN'. */
  readonly mechanism?: 'PLAIN' | 'SCRAM-SHA-256' | 'SCRAM-SHA-512'
}

/** The settings that a client needs to connect, for three families of client libraries. */
export interface ClientSettings {
  /** Options for kafkajs, as in `new Kafka({ ...settings.kafkajs, clientId: 'billing' })`. */
  readonly kafkajs: {
    readonly brokers: string[]
    readonly ssl?: { readonly ca: string[] }
    readonly sasl?: KafkaJsSasl
  }
  /** Properties for librdkafka and the clients that are built on it. */
  readonly librdkafka: Readonly<Record<string, string>>
  /** Properties for Apache Kafka's Java clients. */
  readonly java: Readonly<Record<string, string>>
}

export const CLIENTS = 'CLIENTS'
const MODULES = 'org.apache.kafka.common.security.'

/**
 * The host names in the brokers' certificate, including the one that containers use for the host.
 */
const NAMES = ['localhost', '127.0.0.1', '::1', 'host.docker.internal']
/** Generating certificates takes some milliseconds, so all brokers of the process share them. */
let certificates: Promise<OwnCertificates> | undefined

export class Access {
  readonly #users: Users
  /** The certificates, or undefined without TLS. */
  readonly #tls: OwnCertificates | undefined

  private constructor(users: Users, tls: OwnCertificates | undefined) {
    this.#users = users
    this.#tls = tls
  }

  /**
   * Returns undefined if neither TLS nor SASL is requested. `now` is the wall-clock time in
   * milliseconds.
   */
  static async of({ users = {}, tls = false }: AccessOptions, now: number) {
    if (!tls) return Object.keys(users).length === 0 ? undefined : new Access(users, undefined)
    certificates ??= import('../../security/local-ca.ts').then(({ ownCertificates }) =>
      ownCertificates(NAMES, now),
    )
    return new Access(users, await certificates)
  }

  get users(): Users {
    return this.#users
  }

  get protocol(): 'SASL_SSL' | 'SASL_PLAINTEXT' | 'SSL' {
    if (Object.keys(this.#users).length === 0) return 'SSL'
    return this.#tls === undefined ? 'SASL_PLAINTEXT' : 'SASL_SSL'
  }

  /** Returns the broker settings for the CLIENTS listener, as `key=value` strings. */
  settings(): string[] {
    const set = this.#tls === undefined ? [] : [`ssl.keystore.key=${this.#tls.broker}`]
    if (this.protocol === 'SSL') return set
    const users = Object.entries(this.#users).map(([name, password]) => {
      return `${quoteJaas(`user_${name}`)}=${quoteJaas(password)}`
    })
    const modules = MECHANISMS.map((mechanism) => {
      const key = `listener.name.${CLIENTS.toLowerCase()}.${mechanism.toLowerCase()}.sasl.jaas.config`
      const options = mechanism === 'PLAIN' ? users.join(' ') : ''
      return `${key}=${moduleOf(mechanism)} required ${options};`
    })
    return [...set, `sasl.enabled.mechanisms=${MECHANISMS.join(',')}`, ...modules]
  }

  /**
   * Creates the SCRAM credentials of all users. PLAIN needs none, because its users are in the JAAS
   * configuration.
   */
  async addUsers(client: Client): Promise<void> {
    const users = Object.entries(this.#users)
    if (users.length === 0) return
    // A request may name each user only once, so each mechanism needs its own request.
    await upsertUsers(client, 'SCRAM-SHA-256', users)
    await upsertUsers(client, 'SCRAM-SHA-512', users)
  }

  /** Returns the settings for a client. Throws StartFailure if the user does not exist. */
  clientSettings(
    servers: string,
    user: string | undefined,
    mechanism: LoginMechanism,
  ): ClientSettings {
    const caCertificate = this.#tls?.caCertificate
    const login = this.#credentialsOf(user)
    const protocol = { 'security.protocol': this.protocol }
    const jaas =
      login && `username=${quoteJaas(login.username)} password=${quoteJaas(login.password)}`
    return {
      kafkajs: {
        brokers: servers.split(','),
        ...(caCertificate !== undefined && { ssl: { ca: [caCertificate] } }),
        ...(login !== undefined && {
          sasl: kafkaJsSasl(mechanism, login.username, login.password),
        }),
      },
      librdkafka: {
        'bootstrap.servers': servers,
        ...protocol,
        ...(caCertificate !== undefined && { 'ssl.ca.pem': caCertificate }),
        ...(login !== undefined && {
          'sasl.mechanisms': mechanism,
          'sasl.username': login.username,
          'sasl.password': login.password,
        }),
      },
      java: {
        'bootstrap.servers': servers,
        ...protocol,
        ...(caCertificate !== undefined && {
          'ssl.truststore.type': 'PEM',
          'ssl.truststore.certificates': caCertificate,
        }),
        ...(jaas !== undefined && {
          'sasl.mechanism': mechanism,
          'sasl.jaas.config': `${moduleOf(mechanism)} required ${jaas};`,
        }),
      },
    }
  }

  #credentialsOf(user: string | undefined) {
    const names = Object.keys(this.#users)
    const username = user ?? names[0]
    if (username === undefined) return undefined
    if (Object.hasOwn(this.#users, username)) {
      return { username, password: this.#users[username]! }
    }
    const known =
      names.length === 0
        ? 'this broker was started without users'
        : `expected one of ${names.join(', ')}`
    throw usageFailure(`Unknown user ${username}: ${known}.`)
  }
}

/** Creates or replaces SCRAM credentials. Rejects with KafkaError. */
export async function upsertUsers(
  client: Client,
  mechanism: Exclude<LoginMechanism, 'PLAIN'>,
  users: readonly (readonly [name: string, password: string])[],
): Promise<void> {
  const { setPasswords } = await import('../../client/admin/users.ts')
  await setPasswords(client, systemRandom(), mechanism, users)
}

/**
 * Returns the settings for a client. `access` is undefined if the brokers use neither TLS nor SASL.
 * Throws StartFailure if `login` is invalid.
 */
export function settingsOf(
  access: Access | undefined,
  servers: string,
  login: LoginChoice,
): ClientSettings {
  checkFields('clientSettings options', login, ['user', 'mechanism'])
  const { user, mechanism = 'PLAIN' } = login
  if (!MECHANISMS.includes(mechanism))
    rejectValue('mechanism', mechanism, `one of ${MECHANISMS.join(', ')}`)
  if (access !== undefined) return access.clientSettings(servers, user, mechanism)
  if (user !== undefined) {
    throw usageFailure(
      `Unknown user ${user}: this broker was started without users. Declare them with ` +
        'the users option.',
    )
  }
  const properties = { 'bootstrap.servers': servers }
  return { kafkajs: { brokers: servers.split(',') }, librdkafka: properties, java: properties }
}

/** Throws StartFailure if a user name or password is empty, a placeholder or not a string. */
export function checkUsers(users: Users): void {
  for (const [name, password] of Object.entries(users)) {
    if (name === '') throw usageFailure('Invalid users option: a user name is empty.')
    if (typeof password === 'string' && password !== '') {
      const problem = placeholderProblem(password, `The password of the user ${name}`)
      if (problem === undefined) continue
      throw usageFailure(problem)
    }
    // The message omits the value, because it may contain the password.
    throw usageFailure(
      `Invalid password for the user ${name}: expected a non-empty string, as in { alice: ` +
        "'secret' }.",
    )
  }
}

function moduleOf(mechanism: LoginMechanism): string {
  const [folder, name] = mechanism === 'PLAIN' ? ['plain', 'Plain'] : ['scram', 'Scram']
  return `${MODULES}${folder}.${name}LoginModule`
}

/** Quotes and escapes a value for a JAAS configuration. */
function quoteJaas(text: string): string {
  const escaped = text.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n')
  return `"${escaped}"`
}
