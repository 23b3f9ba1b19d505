// Security set-ups of a single node, each with what Apache Kafka does: `works`, `no start`, or
// `no transactions`. Samsa must start with all of them, and its warning must predict that outcome.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { issue } from '../../support/test-ca.ts'

const JAAS = 'listener.name.own.plain.sasl.jaas.config'
const login = (options) =>
  `org.apache.kafka.common.security.plain.PlainLoginModule required ${options};`
const OWN_USER = 'username="node" password="pw" user_node="pw"'
const protocols = (own, controller = 'PLAINTEXT') => ({
  'listener.security.protocol.map': `CLIENT:PLAINTEXT,OWN:${own},CONTROLLER:${controller}`,
})
const SASL = {
  ...protocols('SASL_PLAINTEXT'),
  'sasl.enabled.mechanisms': 'PLAIN',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  [JAAS]: login(OWN_USER),
}
const acls = (users) => ({
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': users,
})

/** Writes the key stores into `folder`, and returns [name, outcome, settings] for each set-up. */
export function setups(folder): [string, string, object][] {
  const file = (name, text) => (
    writeFileSync(path.join(folder, name), text),
    path.join(folder, name)
  )
  const ca = issue('ca')
  const pem = {
    ...protocols('SSL'),
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': file('node.pem', issue('node', { by: ca }).store),
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': file('ca.pem', ca.certificate),
  }
  const p12 = {
    ...protocols('SSL'),
    'inter.broker.listener.name': 'CLIENT',
    'ssl.keystore.location': path.resolve('test/security/stores/new.p12'),
    'ssl.keystore.password': 'changeit',
  }
  const mutual = { ...pem, 'ssl.client.auth': 'required' }
  const withUser = (text) => ({ ...SASL, [JAAS]: login(`${OWN_USER} ${text}`) })
  const wrongPassword = login('username="node" password="other" user_node="pw"')
  return [
    [
      'SASL with ACLs',
      'works',
      { ...withUser('user_a-1=b$.2'), ...acls('User:node;User:ANONYMOUS') },
    ],
    ['mutual TLS with ACLs', 'works', { ...mutual, ...acls('User:CN=node;User:ANONYMOUS') }],
    ['a PKCS12 store', 'works', { ...p12, 'ssl.key.password': 'changeit' }],
    [
      'an authorizer that allows all',
      'works',
      { ...acls('User:a'), 'allow.everyone.if.no.acl.found': 'true' },
    ],
    ['no super user for the controller', 'no start', acls('User:a')],
    ['no super user for the SASL user', 'no transactions', { ...SASL, ...acls('User:ANONYMOUS') }],
    [
      'no super user for the certificate',
      'no transactions',
      { ...mutual, ...acls('User:ANONYMOUS') },
    ],
    ['a wrong inter-broker password', 'no transactions', { ...SASL, [JAAS]: wrongPassword }],
    [
      'a wrong controller password',
      'no start',
      {
        ...protocols('PLAINTEXT', 'SASL_PLAINTEXT'),
        'sasl.enabled.mechanisms': 'PLAIN',
        'sasl.mechanism.controller.protocol': 'PLAIN',
        'listener.name.controller.plain.sasl.jaas.config': wrongPassword,
      },
    ],
    ['no inter-broker listener', 'no start', { 'inter.broker.listener.name': undefined }],
    ['a misspelled inter-broker listener', 'no start', { 'inter.broker.listener.name': 'ONW' }],
    ['both inter-broker keys', 'no start', { 'security.inter.broker.protocol': 'PLAINTEXT' }],
    [
      'a disabled mechanism',
      'no start',
      { ...SASL, 'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256' },
    ],
    [
      'an untrusted certificate',
      'no start',
      { ...pem, 'ssl.truststore.location': file('other.pem', issue('other').certificate) },
    ],
    ['an unquoted address', 'no start', withUser('user_ann@example.com="x"')],
    ['an unquoted number', 'no start', withUser('user_a=123456')],
    ['an unquoted sign', 'no start', withUser('user_a=s3cret!')],
    [
      'JAAS without a prefix',
      'no start',
      { ...SASL, [JAAS]: undefined, 'sasl.jaas.config': login(OWN_USER) },
    ],
    ['a wrong key password', 'no start', { ...p12, 'ssl.key.password': 's3cret' }],
    ['a PEM store with a password', 'no start', { ...pem, 'ssl.keystore.password': 's3cret' }],
    ['a PEM store without its type', 'no start', { ...pem, 'ssl.truststore.type': undefined }],
  ]
}

/** Returns the lines of server.properties. */
export function propertiesOf(settings, [client, own, controller]: number[]) {
  const all = {
    'process.roles': 'broker,controller',
    'node.id': 1,
    'controller.quorum.voters': `1@127.0.0.1:${controller}`,
    'controller.listener.names': 'CONTROLLER',
    listeners: `CLIENT://127.0.0.1:${client},OWN://127.0.0.1:${own},CONTROLLER://127.0.0.1:${controller}`,
    'inter.broker.listener.name': 'OWN',
    'transaction.state.log.num.partitions': 1,
    'transaction.state.log.replication.factor': 1,
    'transaction.state.log.min.isr': 1,
    ...protocols('PLAINTEXT'),
    ...settings,
  }
  return Object.entries(all).flatMap(([key, value]) =>
    value === undefined ? [] : `${key}=${value}`,
  )
}

/** Returns the outcome that Samsa's log predicts. */
export function predictedBy(log) {
  if (log.includes('Apache Kafka would not start')) return 'no start'
  if (log.includes('or commit transactions')) return 'no transactions'
  return log.includes('WARN') ? log : 'works'
}
