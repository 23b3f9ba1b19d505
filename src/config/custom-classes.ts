// Rejects custom Java classes in keys that control authentication or trust. Samsa implements the
// behavior of Apache Kafka's own classes. Any other class fails startup, because ignoring it could
// leave the cluster unprotected.
import { withoutListenerPrefix } from './keys/index.ts'
import type { BrokerConfig } from './load.ts'
import { usageFailure } from '../../base/start-failure.ts'

const SECURITY_CLASS_KEYS = [
  'principal.builder.class',
  'ssl.engine.factory.class',
  'sasl.oauthbearer.jwt.validator.class',
]

/**
 * Throws StartFailure if one of SECURITY_CLASS_KEYS, with or without a listener prefix, names a
 * custom class.
 */
export function rejectCustomClasses({ explicit }: BrokerConfig): void {
  for (const [key, text] of explicit) {
    const name = text.trim()
    if (!SECURITY_CLASS_KEYS.includes(withoutListenerPrefix(key))) continue
    if (name === '' || name.startsWith('org.apache.kafka.')) continue
    throw usageFailure(
      `${key} is set to ${name}, a custom Java class that controls authentication. Samsa ` +
        'cannot run Java classes. Remove this setting.',
    )
  }
}
