// Uses the environments and mounted files of Compose files written for the Apache, Confluent and
// Bitnami images. The broker must start with them unchanged and authenticate the users that they
// define.
import { readFileSync } from 'node:fs'
import { afterEach, describe, expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import { writeClientFiles } from '../../src/cli/start/image-clients.ts'
import { bitnamiClientFiles, withImageSecurity } from '../../src/config/image-security.ts'
import { loadConfig } from '../../src/config/load.ts'
import { parseProperties } from '../../base/properties.ts'
import { rejectUnsupported } from '../../src/config/supported.ts'
import { clientSecurity } from '../../src/security/client-security.ts'
import { ownCertificates } from '../../src/security/local-ca.ts'
import { securedNetwork } from '../../src/security/secured-network.ts'
import { createDirectory } from '../../storage/fs/durable-directory.ts'
import { parentOf } from '../../storage/fs/path.ts'
import { readFile, writeFile } from '../../storage/fs/whole-file.ts'
import { fakeContext } from '../cli/fake-context.ts'
import { BrokerHarness, DATA } from '../support/broker-harness.ts'

const store = (name) => readFileSync(new URL(`../security/stores/${name}`, import.meta.url))
const SECRETS = {
  '/etc/kafka/secrets/broker.keystore.jks': store('broker.jks'),
  '/etc/kafka/secrets/broker.truststore.jks': store('trust.JKS'),
  '/etc/kafka/secrets/store_creds': 'changeit\r\n',
  '/etc/kafka/secrets/key_creds': 'keypass\n',
  '/etc/kafka/secrets/broker_jaas.conf': `KafkaServer {
   org.apache.kafka.common.security.plain.PlainLoginModule required
   username="admin"
   password="admin-secret"
   user_admin="admin-secret"
   user_client="client-secret";
};
Client {
   org.apache.zookeeper.server.auth.DigestLoginModule required
   username="admin"
   password="admin-secret";
};`,
}
const STORES = {
  KAFKA_SSL_KEYSTORE_FILENAME: 'broker.keystore.jks',
  KAFKA_SSL_KEYSTORE_CREDENTIALS: 'store_creds',
  KAFKA_SSL_KEY_CREDENTIALS: 'key_creds',
  KAFKA_SSL_TRUSTSTORE_FILENAME: 'broker.truststore.jks',
  KAFKA_SSL_TRUSTSTORE_CREDENTIALS: 'store_creds',
}
let bench

afterEach(async () => {
  await bench?.stop()
  bench = undefined
})

async function start(environment, files: Record<string, string | Buffer> = {}) {
  const contents = new Map(Object.entries(files).map(([path, bytes]) => [path, Buffer.from(bytes)]))
  const read = (path) => contents.get(path)?.toString('latin1')
  const config = loadConfig({
    environment: { SAMSA_CONTAINER: 'true', ...withImageSecurity(environment, read) },
  })
  rejectUnsupported(config)
  const set = [...config.explicit].filter(([name]) => !/^(log\.dir|samsa\.container)/.test(name))
  bench = await BrokerHarness.start({
    set: [...set.map(([name, value]) => `${name}=${value}`), `log.dirs=${DATA}`],
    prepare(fs) {
      for (const [path, bytes] of contents) {
        createDirectory(fs, parentOf(path))
        writeFile(fs, path, bytes)
      }
    },
  })
  return config
}

function logsIn(port, user, password, mechanism = 'PLAIN') {
  const around = { clock: bench.clock, random: seededRandom(5) }
  const login = { mechanism, user, password, isToken: false }
  const network = securedNetwork(bench.network, { tls: undefined, login }, around)
  const events = { bytes: () => {}, drained: () => {}, closed: () => {} }
  let isIn = false
  network.connect({ host: 'localhost', port }, events, (result) => {
    isIn = !(result instanceof Error)
  })
  bench.advance(300)
  return isIn
}

test('Confluent: SASL_SSL in ZooKeeper mode, with key stores, a JAAS file and ACLs', async () => {
  const config = await start(
    {
      KAFKA_BROKER_ID: '1',
      KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
      KAFKA_LISTENERS: 'PLAINTEXT://:9092,SASL_SSL://:9093',
      KAFKA_ADVERTISED_LISTENERS: 'SASL_SSL://localhost:9093,PLAINTEXT://kafka:9092',
      KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'PLAIN',
      KAFKA_SECURITY_INTER_BROKER_PROTOCOL: 'SASL_SSL',
      KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: ' ',
      KAFKA_AUTHORIZER_CLASS_NAME: 'kafka.security.authorizer.AclAuthorizer',
      KAFKA_SUPER_USERS: 'User:admin;User:ANONYMOUS',
      KAFKA_OPTS: '-Djava.security.auth.login.config=/etc/kafka/secrets/broker_jaas.conf',
      ...STORES,
    },
    SECRETS,
  )
  expect(config.get('ssl.key.password')).toBe('keypass')
  expect(config.warnings.join()).not.toMatch(/CREDENTIALS|FILENAME/)
  expect(logsIn(9093, 'client', 'client-secret')).toBe(true)
  expect(logsIn(9093, 'client', 'admin-secret')).toBe(false)
})

test('Apache: SSL in KRaft mode, with client certificates', async () => {
  const config = await start(
    {
      KAFKA_NODE_ID: '1',
      KAFKA_PROCESS_ROLES: 'broker,controller',
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'CONTROLLER:PLAINTEXT,SSL:SSL,SSL-INTERNAL:SSL',
      KAFKA_LISTENERS: 'SSL-INTERNAL://:19093,CONTROLLER://:29093,SSL://:9093',
      KAFKA_ADVERTISED_LISTENERS: 'SSL-INTERNAL://broker:19093,SSL://localhost:9093',
      KAFKA_INTER_BROKER_LISTENER_NAME: 'SSL-INTERNAL',
      KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
      KAFKA_CONTROLLER_QUORUM_VOTERS: '1@broker:29093',
      KAFKA_SSL_CLIENT_AUTH: 'required',
      ...STORES,
    },
    SECRETS,
  )
  expect(config.get('ssl.truststore.location')).toBe('/etc/kafka/secrets/broker.truststore.jks')
})

describe('Bitnami', () => {
  const KRAFT = {
    KAFKA_CFG_NODE_ID: '0',
    KAFKA_CFG_PROCESS_ROLES: 'controller,broker',
    KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: '0@kafka:9093',
    KAFKA_CFG_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
    KAFKA_CFG_LISTENERS: 'SASL_PLAINTEXT://:9092,CONTROLLER://:9093',
    KAFKA_CFG_ADVERTISED_LISTENERS: 'SASL_PLAINTEXT://localhost:9092',
    KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP:
      'CONTROLLER:SASL_PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT',
    KAFKA_CFG_INTER_BROKER_LISTENER_NAME: 'SASL_PLAINTEXT',
    KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL: 'PLAIN',
    KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'PLAIN',
    KAFKA_INTER_BROKER_USER: 'node',
    KAFKA_INTER_BROKER_PASSWORD: 'node "secret"',
    KAFKA_CONTROLLER_USER: 'boss',
    KAFKA_CONTROLLER_PASSWORD: 'boss-secret',
  }

  test('authenticates the listed users with PLAIN and SCRAM', async () => {
    const users = {
      KAFKA_CLIENT_USERS: 'ann,bob',
      KAFKA_CLIENT_PASSWORDS: 'a-secret,b-secret',
    }
    // The directory belongs to the Samsa package, which ships this file.
    const brought = { '/opt/bitnami/kafka/config/server.properties': 'num.partitions=1\n' }
    await start({ ...KRAFT, ...users }, brought)
    expect(logsIn(9092, 'bob', 'b-secret')).toBe(true)
    expect(logsIn(9092, 'ann', 'a-secret', 'SCRAM-SHA-512')).toBe(true)
    expect(logsIn(9092, 'node', 'node "secret"')).toBe(true)
    expect(logsIn(9092, 'ann', 'b-secret')).toBe(false)
    expect(logsIn(9093, 'boss', 'boss-secret')).toBe(true)
    expect(logsIn(9093, 'ann', 'a-secret')).toBe(false)
    expect(bench.lines.join('\n')).not.toMatch(/[ab]-secret/)
  })

  test('uses the default user if none is listed, and reads passwords from files', async () => {
    const variables = { ...KRAFT, KAFKA_CLIENT_PASSWORDS_FILE: '/run/secrets/kafka' }
    await start(variables, { '/run/secrets/kafka': 'of-a-file\n' })
    expect(logsIn(9092, 'user', 'of-a-file')).toBe(true)
    expect(logsIn(9092, 'user', 'bitnami')).toBe(false)
  })

  const PRODUCER = '/opt/bitnami/kafka/config/producer.properties'
  const CONSUMER = '/opt/bitnami/kafka/config/consumer.properties'
  const brought = (name) => readFileSync(new URL(`../../config/${name}`, import.meta.url), 'utf8')
  const BROUGHT = {
    [PRODUCER]: brought('producer.properties'),
    [CONSUMER]: brought('consumer.properties'),
  }
  const propertiesOf = (text) => new Map(parseProperties(text).map((one) => [one.name, one.value]))
  const filesOf = (variables, files = {}) =>
    bitnamiClientFiles(variables, (path) => ({ ...BROUGHT, ...files })[path])

  test('the client properties files authenticate the first user, even after a password change', async () => {
    const users = (password) => ({
      KAFKA_CLIENT_USERS: 'ann,bob',
      KAFKA_CLIENT_PASSWORDS: `${password},b`,
    })
    const around = fakeContext()
    for (const [path, text] of Object.entries(BROUGHT)) around.addFile(path, text)
    const password = 'a\\"ä'
    for (const one of ['outdated', password]) {
      const environment = { SAMSA_CONTAINER: 'true', ...KRAFT, ...users(one) }
      writeClientFiles({ ...around, environment }, { warn: expect.unreachable })
    }
    await start({ ...KRAFT, ...users(password) })
    for (const path of [PRODUCER, CONSUMER]) {
      const text = readFile(around.fs, path).toString()
      expect(text).not.toContain('outdated')
      const { login } = await clientSecurity(propertiesOf(text), () => undefined)
      expect(login).toMatchObject({ mechanism: 'SCRAM-SHA-512', user: 'ann', password })
      expect(logsIn(9092, login.user, login.password, login.mechanism)).toBe(true)
    }
  })

  test('client files use the client listener, extend mounted files, and never replace user files', () => {
    const variables = {
      ...KRAFT,
      KAFKA_CFG_LISTENERS: 'INTERNAL://:9092,OUTSIDE://:9094',
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: 'INTERNAL:PLAINTEXT,OUTSIDE:SASL_SSL',
      KAFKA_CLIENT_SASL_MECHANISM: 'PLAIN',
      KAFKA_CERTIFICATE_PASSWORD: 'changeit',
    }
    expect(filesOf(variables).get(PRODUCER)).not.toContain('security.protocol')
    const files = filesOf(
      { ...variables, KAFKA_CLIENT_LISTENER_NAME: 'OUTSIDE' },
      { '/bitnami/kafka/config/producer.properties': 'acks=1', [CONSUMER]: 'group.id=mine' },
    )
    expect([...files.keys()]).toEqual([PRODUCER])
    expect(Object.fromEntries(propertiesOf(files.get(PRODUCER)))).toMatchObject({
      acks: '1',
      'security.protocol': 'SASL_SSL',
      'ssl.keystore.location': '/bitnami/kafka/config/certs/kafka.keystore.jks',
      'ssl.truststore.password': 'changeit',
      'sasl.jaas.config': expect.stringMatching(/PlainLoginModule .*"user" password="bitnami";$/),
    })
  })

  test('KAFKA_CLUSTER_ID sets the cluster ID', () => {
    const environment = { KAFKA_CLUSTER_ID: 'MkU3OEVBNTcwNTJENDM2Qk' }
    expect(loadConfig({ environment }).get('samsa.cluster.id')).toBe('MkU3OEVBNTcwNTJENDM2Qk')
  })

  test('reads a JAAS file and PEM files from the image’s directories', async () => {
    const listeners = {
      KAFKA_CFG_LISTENERS: 'CLIENT://:9092',
      KAFKA_CFG_ADVERTISED_LISTENERS: 'CLIENT://localhost:9092',
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: 'CLIENT:SASL_SSL',
      KAFKA_CFG_INTER_BROKER_LISTENER_NAME: 'CLIENT',
      KAFKA_CFG_SASL_ENABLED_MECHANISMS: 'PLAIN',
      KAFKA_TLS_TYPE: 'PEM',
      KAFKA_TLS_CLIENT_AUTH: 'none',
    }
    const { broker, caCertificate } = ownCertificates(['localhost'], 1_700_000_000_000)
    const [chain, key] = [/-----BEGIN CERT/, /-----BEGIN .*KEY/].map((begin) =>
      broker
        .split(/(?=-----BEGIN)/)
        .filter((block) => begin.test(block))
        .join(''),
    )
    const config = await start(listeners, {
      '/opt/bitnami/kafka/config/certs/kafka.keystore.pem': chain,
      '/opt/bitnami/kafka/config/certs/kafka.keystore.key': key,
      '/opt/bitnami/kafka/config/certs/kafka.truststore.pem': caCertificate,
      '/opt/bitnami/kafka/config/kafka_jaas.conf': SECRETS['/etc/kafka/secrets/broker_jaas.conf'],
    })
    expect(config.get('ssl.client.auth')).toBe('none')
    expect(logsIn(9092, 'client', 'client-secret')).toBe(true)
  })
})

test('reports invalid settings without revealing the secret', () => {
  const tls = { KAFKA_ADVERTISED_LISTENERS: 'SSL://localhost:9093' }
  const missing = { ...tls, KAFKA_SSL_KEYSTORE_CREDENTIALS: 'hidden' }
  const nothing = () => undefined
  expect(() => withImageSecurity(missing, nothing)).toThrow(
    /KAFKA_SSL_KEYSTORE_CREDENTIALS must name a password file .* or set KAFKA_SSL_KEYSTORE_PASSWORD/,
  )
  expect(() => withImageSecurity(missing, nothing)).not.toThrow(/hidden/)
  const users = { KAFKA_CFG_NODE_ID: '1', KAFKA_CLIENT_USERS: 'a,b', KAFKA_CLIENT_PASSWORDS: 'x' }
  expect(() => withImageSecurity(users, nothing)).toThrow(/lists 2 users, .* lists 1 passwords/)
})

test("derives a key from Bitnami's variables, even if the user's own variable is ignored", () => {
  const own = {
    KAFKA_CFG_LISTENERS: 'SASL_PLAINTEXT://:9092',
    KAFKA_SASL_ENABLED_MECHANISMS: 'GSSAPI',
    VARIABLES_IGNORED_BY_SAMSA: 'KAFKA_SASL_ENABLED_MECHANISMS',
  }
  const config = loadConfig({ environment: withImageSecurity(own, () => undefined) })
  expect(config.text('sasl.enabled.mechanisms')).toBe('PLAIN,SCRAM-SHA-256,SCRAM-SHA-512')
})

test.each([
  [{ KAFKA_CFG_LISTENERS: 'SSL://:9092', KAFKA_TLS_TYPE: 'PEM' }, 'kafka.keystore.key'],
  [{ KAFKA_CFG_LISTENERS: 'SSL://:9092' }, 'kafka.keystore.jks'],
  [{ KAFKA_SSL_KEY_CREDENTIALS: 'key_creds' }, 'key_creds'],
  [
    { KAFKA_LISTENERS: 'SASL_SSL://:9092', KAFKA_OPTS: '-Djava.security.auth.login.config=/jaas' },
    'jaas',
  ],
])('says what to do if %j cannot read %s', (environment, file) => {
  for (const [code, remedy] of [
    ['EACCES', 'user: "1001"'],
    ['EISDIR', 'source of a mount'],
  ]) {
    const read = (path: string) => {
      if (path.endsWith(file)) throw Object.assign(new Error(code), { code })
      return undefined
    }
    expect(() => withImageSecurity(environment, read)).toThrow(
      new RegExp(`^Cannot read \\S*${file}: .*${remedy}`),
    )
  }
})
