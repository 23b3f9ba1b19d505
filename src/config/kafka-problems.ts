// Finds settings that Samsa accepts, but with which Apache Kafka does not start. The checks that
// read key stores and login modules are in src/security/kafka-problems.ts.
import { interBrokerListener, isStandalone } from './inter-broker.ts'
import type { BrokerConfig } from './load.ts'

/**
 * Whether the configuration looks like one for Apache Kafka. Otherwise it may omit what only Apache
 * Kafka needs, as the configurations do that Samsa writes for its own clusters.
 */
export function isWrittenForKafka(config: BrokerConfig): boolean {
  const source = config.sourceOf('samsa.cluster.id')
  return !isStandalone(config) && source !== 'file' && source !== 'command line'
}

export function interBrokerProblem(config: BrokerConfig): string | undefined {
  const keys = ['inter.broker.listener.name', 'security.inter.broker.protocol']
  const given = keys.filter((key) => config.explicit.has(key))
  if (given.length === 2) return `only one of ${keys.join(' and ')} may be set`
  const names = config.listeners.filter((one) => !one.isController).map(({ name }) => name)
  const name = interBrokerListener(config)
  if (names.length === 0 || names.includes(name)) return undefined
  if (given.length === 0 && !isWrittenForKafka(config)) return undefined
  return `the inter-broker listener is ${name}, but ${keys[0]} must be one of ${names.join(', ')}`
}

const SIGNED_TOKENS =
  /^(listener\.name\.[^.]+\.)oauthbearer\.sasl\.server\.callback\.handler\.class$/

/**
 * Reports listeners that accept signed OAuth tokens from any issuer or for any audience. Apache
 * Kafka 4.4 and later do not start with them, unless that is allowed explicitly.
 */
export function unverifiedClaims(settings: ReadonlyMap<string, string>): string[] {
  const missing = [...settings].flatMap(([name, handler]) => {
    const listener = SIGNED_TOKENS.exec(name)?.[1]
    if (listener === undefined || !handler.trim().endsWith('.OAuthBearerValidatorCallbackHandler'))
      return []
    const valueOf = (key: string): string =>
      (
        settings.get(`${listener}oauthbearer.${key}`) ??
        settings.get(listener + key) ??
        settings.get(key) ??
        ''
      ).trim()
    return ['audience', 'issuer'].filter(
      (claim) =>
        valueOf(`sasl.oauthbearer.expected.${claim}`) === '' &&
        valueOf(`sasl.oauthbearer.allow.unverified.${claim}`).toLowerCase() !== 'true',
    )
  })
  return [...new Set(missing)].map(
    (claim) =>
      `Apache Kafka 4.4 and later do not start without sasl.oauthbearer.expected.${claim} or ` +
      `sasl.oauthbearer.allow.unverified.${claim}=true.`,
  )
}
