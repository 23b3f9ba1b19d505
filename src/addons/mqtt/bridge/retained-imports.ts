// Warns if the retained messages of a new subscription may be in Kafka already. MQTT 5 does not say
// whether a subscription is new, and live messages have the retain flag too, so none is dropped.
//
// There is no warning if a long queue delays the retained messages.
import type { KafkaSideOptions } from '../kafka-side.ts'
import { overlap } from '../protocol/topic-filter.ts'
import { type AnyRoute, findRoutes, inboundRoutes, outboundRoutes } from '../routes.ts'

/** Returns a function to call for each such message. `used` are the routes that have records. */
export function watchRetainedImports(
  { routes, log }: KafkaSideOptions,
  used: readonly AnyRoute[],
): (topic: string) => void {
  const retaining = outboundRoutes(routes).filter(({ retain }) => retain)
  const warned = new Set<AnyRoute>()
  return (topic) => {
    const own = retaining.find(({ filter }) => overlap(filter, topic))
    for (const { route } of findRoutes(inboundRoutes(routes), topic)) {
      if (warned.has(route) || (own === undefined && !used.includes(route))) continue
      warned.add(route)
      const origin = own ? `'${own.text}' may have published` : 'an earlier run may have written'
      log(
        'warn',
        `Route '${route.text}' may be importing retained messages that ${origin}, such as ` +
          `${topic}. With unchanged routes, they are probably new messages instead. If an ` +
          'old value now follows a newer one in Kafka, produce the newer one again',
      )
    }
  }
}
