// Configures TLS and SASL for a test cluster and its clients. Clients in child processes get their
// settings from the same environment variables that `samsa run` sets.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { systemClock } from '../../../base/clock.ts'
import { systemRandom } from '../../../base/random.ts'
import type { Network } from '../../../src/net/network.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { clientSecurity } from '../../../src/security/client-security.ts'
import { ownCertificates } from '../../../src/security/local-ca.ts'
import { securedNetwork } from '../../../src/security/secured-network.ts'

const MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const CLIENT = 'username="alice" password="secret"'

export interface Login {
  /** Node settings that enable SASL_SSL on every listener, including those between nodes. */
  readonly set: readonly string[]
  /** The authenticating `Network` for clients in this process. */
  readonly network: Network
  /** The client properties for librdkafka. */
  readonly properties: Readonly<Record<string, string>>
}

export async function securedLogin(directory: string): Promise<Login> {
  const clock = systemClock()
  const { caCertificate, broker } = ownCertificates(['localhost', '127.0.0.1'], clock.now())
  const at = (name: string): string => path.join(directory, name)
  writeFileSync(at('broker.pem'), broker)
  writeFileSync(at('ca.pem'), caCertificate)
  const properties = {
    'security.protocol': 'SASL_SSL',
    'sasl.mechanism': 'PLAIN',
    'sasl.jaas.config': `${MODULE} ${CLIENT};`,
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': at('ca.pem'),
  }
  const lines = Object.entries(properties).map(([name, value]) => `${name}=${value}\n`)
  writeFileSync(at('client.properties'), lines.join(''))
  Object.assign(process.env, {
    KAFKA_SECURITY_PROTOCOL: 'SASL_SSL',
    KAFKA_SASL_MECHANISM: 'PLAIN',
    KAFKA_SASL_USERNAME: 'alice',
    KAFKA_SASL_PASSWORD: 'secret',
    KAFKA_SSL_CA_LOCATION: at('ca.pem'),
    KAFKA_CLIENT_PROPERTIES: at('client.properties'),
  })
  const security = await clientSecurity(new Map(Object.entries(properties)), () =>
    Buffer.from(caCertificate),
  )
  const users = 'username="node" password="between" user_node="between" user_alice="secret"'
  return {
    set: [
      'listener.security.protocol.map=PLAINTEXT:SASL_SSL,CONTROLLER:SASL_SSL',
      'sasl.enabled.mechanisms=PLAIN',
      'sasl.mechanism.inter.broker.protocol=PLAIN',
      'sasl.mechanism.controller.protocol=PLAIN',
      `listener.name.plaintext.plain.sasl.jaas.config=${MODULE} ${users};`,
      `listener.name.controller.plain.sasl.jaas.config=${MODULE} ${users};`,
      `ssl.keystore.location=${at('broker.pem')}`,
      `ssl.truststore.location=${at('ca.pem')}`,
    ],
    network: securedNetwork(tcpNetwork(), security, { clock, random: systemRandom() }),
    properties: {
      'security.protocol': 'SASL_SSL',
      'sasl.mechanisms': 'PLAIN',
      'sasl.username': 'alice',
      'sasl.password': 'secret',
      'ssl.ca.location': at('ca.pem'),
    },
  }
}
