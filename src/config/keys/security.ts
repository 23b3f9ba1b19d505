// Broker keys for authentication, authorization and TLS.
import { boolean, double, int, javaClass, list, long, password, short, string } from './key.ts'

export const securityKeys = {
  'authorizer.class.name': string('', {
    doc:
      'Set to `org.apache.kafka.metadata.authorizer.StandardAuthorizer` to enforce ACLs (if ' +
      'empty, all requests are allowed).',
  }),
  'connection.failed.authentication.delay.ms': int(100, {
    min: 0,
    doc:
      'Delay before a connection is closed after failed authentication, to slow down password ' +
      'guessing.',
  }),
  'connections.max.reauth.ms': long(0, {
    doc: 'Time after which a SASL client must re-authenticate (0 means never).',
  }),
  'delegation.token.expiry.check.interval.ms': long(3600000, {
    min: 1,
    doc: 'Interval between checks for expired delegation tokens.',
  }),
  'delegation.token.expiry.time.ms': long(86400000, {
    min: 1,
    doc: 'Time after which a delegation token expires unless it is renewed.',
  }),
  'delegation.token.max.lifetime.ms': long(604800000, {
    min: 1,
    doc: 'Maximum lifetime of a delegation token, beyond which it cannot be renewed.',
  }),
  'delegation.token.secret.key': password({
    doc: 'Secret key used to sign and verify delegation tokens.',
  }),
  'early.start.listeners': list(null, {
    distinct: true,
    used: false,
    doc:
      'Listeners that can start before the authorizer is ready (in Samsa, the authorizer is ' +
      'ready before any listener starts).',
  }),
  'principal.builder.class': javaClass(
    'org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder',
    {
      dynamic: 'per-broker',
      doc:
        "Java class that builds a client's principal (Samsa always behaves like Apache " +
        "Kafka's default class, and fails to start with a class outside `org.apache.kafka`).",
    },
  ),
  'sasl.client.callback.handler.class': javaClass(null, {
    used: false,
    doc: 'Java class that handles SASL callbacks on the client side.',
  }),
  'sasl.enabled.mechanisms': list('GSSAPI', {
    distinct: true,
    dynamic: 'per-broker',
    doc: 'SASL mechanisms that the broker accepts.',
  }),
  'sasl.jaas.config': password({
    holds: 'jaas',
    dynamic: 'per-broker',
    doc: 'JAAS login module and its options for SASL.',
  }),
  'sasl.kerberos.kinit.cmd': string('/usr/bin/kinit', {
    dynamic: 'per-broker',
    used: false,
    doc: 'Path of the Kerberos kinit command.',
  }),
  'sasl.kerberos.min.time.before.relogin': long(60000, {
    dynamic: 'per-broker',
    used: false,
    doc: 'Minimum time between Kerberos logins.',
  }),
  'sasl.kerberos.principal.to.local.rules': list('DEFAULT', {
    distinct: true,
    dynamic: 'per-broker',
    used: false,
    doc: 'Rules that map Kerberos principals to short names.',
  }),
  'sasl.kerberos.service.name': string(null, {
    dynamic: 'per-broker',
    used: false,
    doc: 'Kerberos service name of the brokers.',
  }),
  'sasl.kerberos.ticket.renew.jitter': double(0.05, {
    dynamic: 'per-broker',
    used: false,
    doc: 'Random jitter added to the Kerberos ticket renewal time.',
  }),
  'sasl.kerberos.ticket.renew.window.factor': double(0.8, {
    dynamic: 'per-broker',
    used: false,
    doc: "Fraction of a Kerberos ticket's lifetime after which it is renewed.",
  }),
  'sasl.login.callback.handler.class': javaClass(null, {
    doc: 'Set to `OAuthBearerLoginCallbackHandler` to get tokens from the OAuth token endpoint.',
  }),
  'sasl.login.class': javaClass(null, {
    used: false,
    doc: 'Java class that performs the SASL login.',
  }),
  'sasl.login.connect.timeout.ms': int(null, {
    used: false,
    doc: 'Timeout for connecting to the OAuth token endpoint.',
  }),
  'sasl.login.read.timeout.ms': int(null, {
    used: false,
    doc: 'Timeout for reading from the OAuth token endpoint.',
  }),
  'sasl.login.refresh.buffer.seconds': short(300, {
    dynamic: 'per-broker',
    used: false,
    doc: 'Minimum remaining lifetime at which an OAuth token is refreshed.',
  }),
  'sasl.login.refresh.min.period.seconds': short(60, {
    dynamic: 'per-broker',
    used: false,
    doc: 'Minimum time between refreshes of an OAuth token.',
  }),
  'sasl.login.refresh.window.factor': double(0.8, {
    dynamic: 'per-broker',
    used: false,
    doc: "Fraction of an OAuth token's lifetime after which it is refreshed.",
  }),
  'sasl.login.refresh.window.jitter': double(0.05, {
    dynamic: 'per-broker',
    used: false,
    doc: 'Random jitter added to the OAuth token refresh time.',
  }),
  'sasl.login.retry.backoff.max.ms': long(10000, {
    used: false,
    doc: 'Maximum backoff before a failed OAuth token request is retried.',
  }),
  'sasl.login.retry.backoff.ms': long(100, {
    used: false,
    doc: 'Initial backoff before a failed OAuth token request is retried.',
  }),
  'sasl.mechanism.controller.protocol': string('GSSAPI', {
    doc: 'SASL mechanism for connections to controllers.',
  }),
  'sasl.mechanism.inter.broker.protocol': string('GSSAPI', {
    dynamic: 'per-broker',
    doc: 'SASL mechanism for connections between brokers.',
  }),
  'sasl.oauthbearer.allow.unverified.audience': boolean(false, {
    doc:
      'Whether to accept tokens for any audience if `sasl.oauthbearer.expected.audience` is ' +
      'not set.',
  }),
  'sasl.oauthbearer.allow.unverified.issuer': boolean(false, {
    doc: 'Whether to suppress the warning that `sasl.oauthbearer.expected.issuer` is not set.',
  }),
  'sasl.oauthbearer.assertion.algorithm': string('RS256', {
    anyCaseOf: ['ES256', 'RS256'],
    used: false,
    doc: 'Algorithm used to sign the OAuth client assertion.',
  }),
  'sasl.oauthbearer.assertion.claim.aud': string(null, {
    used: false,
    doc: 'Audience (`aud`) claim of the OAuth client assertion.',
  }),
  'sasl.oauthbearer.assertion.claim.exp.seconds': int(300, {
    min: 0,
    max: 86400,
    used: false,
    doc: 'Lifetime of the OAuth client assertion.',
  }),
  'sasl.oauthbearer.assertion.claim.iss': string(null, {
    used: false,
    doc: 'Issuer (`iss`) claim of the OAuth client assertion.',
  }),
  'sasl.oauthbearer.assertion.claim.jti.include': boolean(false, {
    used: false,
    doc: 'Whether the OAuth client assertion includes a unique id (`jti`) claim.',
  }),
  'sasl.oauthbearer.assertion.claim.nbf.seconds': int(60, {
    min: 0,
    max: 3600,
    used: false,
    doc:
      'Number of seconds in the past at which the OAuth client assertion becomes valid (`nbf` ' +
      'claim).',
  }),
  'sasl.oauthbearer.assertion.claim.sub': string(null, {
    used: false,
    doc: 'Subject (`sub`) claim of the OAuth client assertion.',
  }),
  'sasl.oauthbearer.assertion.file': string(null, {
    holds: 'path',
    used: false,
    doc: 'File that contains a pre-generated OAuth client assertion.',
  }),
  'sasl.oauthbearer.assertion.private.key.file': string(null, {
    holds: 'path',
    used: false,
    doc: 'File that contains the private key for signing OAuth client assertions.',
  }),
  'sasl.oauthbearer.assertion.private.key.passphrase': password({
    used: false,
    doc: 'Passphrase of the private key for signing OAuth client assertions.',
  }),
  'sasl.oauthbearer.assertion.template.file': string(null, {
    holds: 'path',
    used: false,
    doc: 'Template file that contains claims for OAuth client assertions.',
  }),
  'sasl.oauthbearer.client.credentials.client.id': string(null, {
    doc: 'Client id sent to the OAuth token endpoint.',
  }),
  'sasl.oauthbearer.client.credentials.client.secret': password({
    doc: 'Client secret sent to the OAuth token endpoint.',
  }),
  'sasl.oauthbearer.clock.skew.seconds': int(30, {
    doc: 'Clock skew tolerated when the timestamps in a token are validated.',
  }),
  'sasl.oauthbearer.expected.audience': list('', {
    distinct: true,
    doc:
      "Audiences of which a token's `aud` claim must contain at least one (if empty, tokens " +
      'with an `aud` claim are rejected).',
  }),
  'sasl.oauthbearer.expected.issuer': string(null, {
    doc: "Required value of a token's issuer (`iss`) claim.",
  }),
  'sasl.oauthbearer.jwks.endpoint.refresh.ms': long(3600000, {
    doc: 'Interval at which the token signing keys (JWKS) are reloaded.',
  }),
  'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms': long(10000, {
    used: false,
    doc: 'Maximum backoff before a failed JWKS request is retried.',
  }),
  'sasl.oauthbearer.jwks.endpoint.retry.backoff.ms': long(100, {
    doc: 'Initial backoff before a failed JWKS request is retried.',
  }),
  'sasl.oauthbearer.jwks.endpoint.url': string(null, {
    holds: 'url',
    doc: 'URL of the JSON Web Key Set (JWKS) used to verify token signatures.',
  }),
  'sasl.oauthbearer.jwt.retriever.class': javaClass(
    'org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever',
    { used: false, doc: 'Java class that fetches OAuth tokens.' },
  ),
  'sasl.oauthbearer.jwt.validator.class': javaClass(
    'org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator',
    {
      doc:
        'Java class that validates OAuth tokens (Samsa fails to start with a class outside ' +
        '`org.apache.kafka`).',
    },
  ),
  'sasl.oauthbearer.scope': string(null, {
    doc: 'Scope requested from the OAuth token endpoint.',
  }),
  'sasl.oauthbearer.scope.claim.name': string('scope', {
    doc: 'Name of the token claim that contains the scope.',
  }),
  'sasl.oauthbearer.sub.claim.name': string('sub', {
    doc: 'Name of the token claim that contains the principal.',
  }),
  'sasl.oauthbearer.token.endpoint.url': string(null, {
    holds: 'url',
    notInFile: true,
    doc: 'URL of the OAuth token endpoint.',
  }),
  'sasl.server.callback.handler.class': javaClass(null, {
    doc:
      "One of Apache Kafka's built-in SASL callback handlers, such as the validator for " +
      'signed OAuth tokens (Samsa fails to start with any other class).',
  }),
  'sasl.server.max.receive.size': int(524288, {
    doc: 'Maximum size of a SASL message before authentication completes.',
  }),
  'security.inter.broker.protocol': string('PLAINTEXT', {
    inTests: 'none',
    oneOf: ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'],
    doc:
      'Security protocol for connections between brokers, used if ' +
      '`inter.broker.listener.name` is not set.',
  }),
  'security.providers': string(null, { used: false, doc: 'Java security providers.' }),
  'ssl.allow.dn.changes': boolean(false, {
    doc: "Whether a dynamic key store update can change the certificate's distinguished name.",
  }),
  'ssl.allow.san.changes': boolean(false, {
    doc:
      'Whether a dynamic key store update can remove subject alternative names from the ' +
      'certificate.',
  }),
  'ssl.cipher.suites': list('', {
    distinct: true,
    dynamic: 'per-broker',
    doc: "Enabled TLS cipher suites (empty means the runtime's defaults).",
  }),
  'ssl.client.auth': string('none', {
    oneOf: ['required', 'requested', 'none'],
    dynamic: 'per-broker',
    doc:
      'Whether a client certificate is `required`, `requested` or not used (`none`); a ' +
      'SASL_SSL listener reads this key only with its `listener.name.NAME.` prefix.',
  }),
  'ssl.enabled.protocols': list('TLSv1.2,TLSv1.3', {
    distinct: true,
    dynamic: 'per-broker',
    doc: 'Enabled TLS versions.',
  }),
  'ssl.endpoint.identification.algorithm': string('https', {
    dynamic: 'per-broker',
    doc:
      "Algorithm for verifying the host name in a server's certificate (empty disables the " +
      'check).',
  }),
  'ssl.engine.factory.class': javaClass(null, {
    dynamic: 'per-broker',
    doc:
      'Java class that provides TLS (Samsa always uses Node.js TLS, and fails to start with a ' +
      'class outside `org.apache.kafka`).',
  }),
  'ssl.key.password': password({
    dynamic: 'per-broker',
    doc: 'Password of the private key.',
  }),
  'ssl.keymanager.algorithm': string('SunX509', {
    dynamic: 'per-broker',
    used: false,
    doc: 'Algorithm of the Java key manager.',
  }),
  'ssl.keystore.certificate.chain': password({
    dynamic: 'per-broker',
    doc: "The broker's certificate chain, in PEM format.",
  }),
  'ssl.keystore.key': password({
    dynamic: 'per-broker',
    doc: "The broker's private key, in PEM format.",
  }),
  'ssl.keystore.location': string(null, {
    holds: 'path',
    dynamic: 'per-broker',
    doc: "Path of the key store that contains the broker's private key and certificates.",
  }),
  'ssl.keystore.password': password({
    dynamic: 'per-broker',
    doc: 'Password of the key store.',
  }),
  'ssl.keystore.type': string('JKS', {
    dynamic: 'per-broker',
    used: false,
    doc: 'Format of the key store: JKS, PKCS12 or PEM.',
  }),
  'ssl.principal.mapping.rules': string('DEFAULT', {
    doc: 'Rules that map the distinguished name of a client certificate to a principal name.',
  }),
  'ssl.protocol': string('TLSv1.3', {
    dynamic: 'per-broker',
    used: false,
    doc: 'TLS version for new connections.',
  }),
  'ssl.provider': string(null, {
    dynamic: 'per-broker',
    used: false,
    doc: 'Java security provider for TLS.',
  }),
  'ssl.secure.random.implementation': string(null, {
    dynamic: 'per-broker',
    used: false,
    doc: 'Java SecureRandom implementation for TLS.',
  }),
  'ssl.trustmanager.algorithm': string('PKIX', {
    dynamic: 'per-broker',
    used: false,
    doc: 'Algorithm of the Java trust manager.',
  }),
  'ssl.truststore.certificates': password({
    dynamic: 'per-broker',
    doc: 'Trusted CA certificates, in PEM format.',
  }),
  'ssl.truststore.location': string(null, {
    holds: 'path',
    dynamic: 'per-broker',
    doc: 'Path of the trust store that contains the trusted CA certificates.',
  }),
  'ssl.truststore.password': password({
    dynamic: 'per-broker',
    doc: 'Password of the trust store.',
  }),
  'ssl.truststore.type': string('JKS', {
    dynamic: 'per-broker',
    used: false,
    doc: 'Format of the trust store: JKS, PKCS12 or PEM.',
  }),
} as const

/**
 * Keys of Kafka's StandardAuthorizer. They are not part of Kafka's broker configuration, so
 * DescribeConfigs lists them only if they are set.
 */
export const authorizerKeys = {
  'allow.everyone.if.no.acl.found': boolean(false, {
    doc: 'Whether everyone can access a resource that has no ACLs.',
  }),
  'super.users': string(null, {
    doc: 'Semicolon-separated principals that are allowed to perform every operation.',
  }),
} as const
