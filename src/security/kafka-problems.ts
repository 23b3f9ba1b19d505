// Finds TLS and SASL settings that Samsa accepts, but Apache Kafka does not. The rules are those of
// Kafka's DefaultSslEngineFactory and JaasContext. No message contains a secret.
//
// Two causes of a failure in Apache Kafka are not checked: the host name in the node's own
// certificate, and whether Java can read a PKCS12 trust store that keytool did not write.
import { X509Certificate } from 'node:crypto'
import type { ListenerValue } from '../config/listener-values.ts'
import { handshakeError, ownCertificate } from './certificate-change.ts'
import { distinguishedName, principalMapping } from './certificate-principal.ts'
import type { ReadFile } from './configured-stores.ts'
import { unquotedPosition } from './jaas.ts'
import { isJks } from './jks.ts'
import type { ListenerTls } from './listener-tls.ts'
import { plainUsers } from './plain.ts'
import { keyOf, loginModule, sectionOf } from './sasl-listener.ts'
import { type FindCredential, isPasswordOf, type ScramMechanism } from './scram.ts'

export interface CheckedListener {
  readonly name: string
  readonly value: ListenerValue
  readonly tls: ListenerTls | undefined
  readonly hasSasl: boolean
  readonly jaasFile: string | undefined
  /**
   * If false, settings that only Apache Kafka needs, such as ssl.keystore.type, may be missing.
   * They are checked only if the user has configured a controller listener.
   */
  readonly isForKafka: boolean
  readonly read: ReadFile
  readonly find: (mechanism: ScramMechanism) => FindCredential
  readonly now: number
}

export function* listenerProblems(listener: CheckedListener): Iterable<string> {
  const { name, value, jaasFile } = listener
  if (listener.tls !== undefined) {
    yield* storeProblems(listener, 'keystore', value('ssl.keystore.key'))
    yield* storeProblems(listener, 'truststore', value('ssl.truststore.certificates'))
  }
  for (const mechanism of listener.hasSasl ? value('sasl.enabled.mechanisms') : []) {
    const own = value('sasl.jaas.config', mechanism)
    const key = keyOf(name, mechanism)
    const position = unquotedPosition(own ?? jaasFile ?? '', own === null)
    if (position) yield `the text ${position} of ${own ? key : 'the JAAS file'} needs double quotes`
    if (listener.isForKafka && own === null && sectionOf(jaasFile, name).length === 0)
      yield `sasl.jaas.config must have the prefix of its listener and mechanism: ${key}`
  }
}

function* storeProblems(
  { value, read, isForKafka }: CheckedListener,
  store: 'keystore' | 'truststore',
  inline: string | null,
): Iterable<string> {
  const path = value(`ssl.${store}.location`)
  const password = value(`ssl.${store}.password`)
  const bytes = inline === null ? (path === null ? undefined : read(path)) : Buffer.from(inline)
  const isPem = bytes?.includes('-BEGIN') === true
  if (password !== null && (isPem || bytes === undefined))
    yield `ssl.${store}.password is allowed only with a PKCS12 or JKS file`
  if (bytes === undefined) return
  if (isForKafka && !(isPem ? /^PEM$/ : /^(JKS|JCEKS|PKCS12)$/i).test(value(`ssl.${store}.type`)))
    yield `ssl.${store}.type must be ${isPem ? 'PEM' : 'PKCS12 or JKS'} for this ${store}`
  if (store === 'truststore') return
  if (isForKafka && inline !== null && value('ssl.keystore.certificate.chain') === null)
    yield 'ssl.keystore.key also needs ssl.keystore.certificate.chain'
  if (isForKafka && isPem && !/-BEGIN\s*(ENCRYPTED\s+)?PRIVATE/.test(bytes.toString()))
    yield "the private key must be in PKCS#8 format, as written by 'openssl pkcs8 -topk8'"
  // Samsa has opened the key of a PKCS12 store with the store's password.
  if (!isPem && !isJks(bytes) && (value('ssl.key.password') ?? password) !== password)
    yield 'ssl.key.password is wrong: expected the same value as ssl.keystore.password'
}

/** The result of a node's connection to its own listener, which Samsa does not need to make. */
export interface OwnLogin {
  /** Unknown for OAUTHBEARER. */
  readonly user?: string | undefined
  readonly problem?: string
  /** Whether Apache Kafka finds the problem before it connects. */
  readonly isStatic?: boolean
}

export function ownLogin(
  listener: CheckedListener,
  mechanismKey: 'sasl.mechanism.controller.protocol' | 'sasl.mechanism.inter.broker.protocol',
): OwnLogin {
  const { name, value, tls } = listener
  // Java does not check the dates of a certificate that is itself in the truststore.
  const isAnchor = tls?.trusted?.some((pem) =>
    ownCertificate(tls)?.raw.equals(new X509Certificate(pem).raw),
  )
  const untrusted = tls && !isAnchor && handshakeError(tls, tls, listener.now)
  if (untrusted) return { problem: untrusted, isStatic: true }
  if (!listener.hasSasl) {
    const certificate = tls?.clientCertificate === 'none' ? undefined : tls && ownCertificate(tls)
    const map = principalMapping(value('ssl.principal.mapping.rules'))
    return { user: certificate ? map(distinguishedName(certificate.raw)) : 'ANONYMOUS' }
  }
  const mechanism = value(mechanismKey)
  if (!value('sasl.enabled.mechanisms').includes(mechanism)) {
    const problem = `${mechanismKey} is ${mechanism}, which is not in sasl.enabled.mechanisms`
    return { problem, isStatic: true }
  }
  if (mechanism === 'OAUTHBEARER') return {}
  const { options } = loginModule(name, mechanism, value, listener.jaasFile)
  const user = options.get('username') ?? ''
  const password = options.get('password') ?? ''
  const scram = mechanism as ScramMechanism
  const credential = mechanism === 'PLAIN' ? undefined : listener.find(scram)(user, false)
  const isValid = credential
    ? isPasswordOf(scram, password, credential)
    : mechanism === 'PLAIN' && plainUsers(options).get(user) === password
  if (isValid) return { user }
  return { problem: `its JAAS options username and password match no ${mechanism} user` }
}
