// Passes TLS and SASL settings to the command of `samsa run`, in environment variables and
// temporary files.
import type { ClientSettings } from '../../testing/brokers/access.ts'
import type { CommandContext } from '../shared/context.ts'
import { propertyValue } from '../../../base/properties.ts'

export interface LoginVariables {
  readonly variables: Readonly<Record<string, string>>
  /** Removes the files. */
  forget(): void
}

/** The environment variable for each librdkafka property. */
const NAMES = {
  'security.protocol': 'KAFKA_SECURITY_PROTOCOL',
  'sasl.mechanisms': 'KAFKA_SASL_MECHANISM',
  'sasl.username': 'KAFKA_SASL_USERNAME',
  'sasl.password': 'KAFKA_SASL_PASSWORD',
} as const

export function loginVariables(
  { machine }: CommandContext,
  { librdkafka, java }: ClientSettings,
): LoginVariables {
  const found = Object.entries(NAMES).flatMap(([property, name]): [string, string][] => {
    const value = librdkafka[property]
    return value === undefined ? [] : [[name, value]]
  })
  if (found.length === 0) return { variables: {}, forget: () => undefined }
  const folder = machine.temporary()
  const forget = (): void => folder.remove()
  const properties = `${folder.path}/client.properties`
  const lines = Object.entries(java).map(([key, value]) => `${key}=${propertyValue(value)}\n`)
  machine.writePrivateFile(properties, lines.join(''))
  const variables = { ...Object.fromEntries(found), KAFKA_CLIENT_PROPERTIES: properties }
  const caCertificate = librdkafka['ssl.ca.pem']
  if (caCertificate === undefined) return { variables, forget }
  const file = `${folder.path}/ca.pem`
  machine.writePrivateFile(file, caCertificate)
  return { variables: { ...variables, KAFKA_SSL_CA_LOCATION: file }, forget }
}
