// The Java client's keys for TLS and SASL, and the similar keys of librdkafka.
import { STORE_KEYS } from './configured-stores.ts'

/** The type of a store is detected from its content, so that key needs no warning. */
const OTHER_KEYS = new Set([
  'security.protocol',
  'ssl.keystore.type',
  'ssl.truststore.type',
  'sasl.mechanism',
  'sasl.jaas.config',
  'sasl.login.callback.handler.class',
  'sasl.oauthbearer.token.endpoint.url',
  'sasl.oauthbearer.client.credentials.client.id',
  'sasl.oauthbearer.client.credentials.client.secret',
  'sasl.oauthbearer.scope',
  'sasl.oauthbearer.header.urlencode',
])

/** Maps librdkafka's keys to the Java client's keys for the same purpose. */
export const LIBRDKAFKA_KEYS: ReadonlyMap<string, string> = new Map([
  ['sasl.mechanisms', 'sasl.mechanism'],
  ['sasl.username', 'sasl.jaas.config'],
  ['sasl.password', 'sasl.jaas.config'],
  ['sasl.oauthbearer.client.id', 'sasl.jaas.config'],
  ['sasl.oauthbearer.client.secret', 'sasl.jaas.config'],
  ['ssl.ca.location', 'ssl.truststore.location'],
  ['ssl.ca.pem', 'ssl.truststore.certificates'],
  ['ssl.certificate.location', 'ssl.keystore.location'],
  ['ssl.certificate.pem', 'ssl.keystore.certificate.chain'],
  ['ssl.key.location', 'ssl.keystore.location'],
  ['ssl.key.pem', 'ssl.keystore.key'],
])

export function isSecurityKey(name: string): boolean {
  return OTHER_KEYS.has(name) || STORE_KEYS.some((key) => key === name)
}
