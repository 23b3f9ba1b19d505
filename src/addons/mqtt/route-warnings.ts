// Finds routes that are valid but probably not what their author meant.
import type { OutwardRoute } from './outward-routes.ts'
import { type AnyRoute, inward, type Route } from './routes.ts'
import { covers, wildcardsOf } from './topic-filter.ts'

/** Levels that are wildcards in shells, AMQP or NATS, but plain text in MQTT. */
const FOREIGN_WILDCARD = /^(\*+|>)$/

/** Returns one log line for each likely mistake. */
export function routeWarnings(routes: readonly AnyRoute[]): string[] {
  const routesIn = inward(routes)
  return routes.flatMap((route) => {
    const warnings =
      route.direction === 'out'
        ? [checkOutwardTopic(route)]
        : [checkFilter(route), checkKey(route), checkReachable(route, routesIn)]
    return warnings.flatMap((text) => (text === undefined ? [] : `Route '${route.text}': ${text}`))
  })
}

function checkOutwardTopic({ filter }: OutwardRoute): string | undefined {
  const level = filter.split('/').find((one) => FOREIGN_WILDCARD.test(one))
  return level && `'${level}' is published literally. Use {key} or {header.NAME} to fill in a level`
}

function checkFilter({ filter, levels }: Route): string | undefined {
  const placeholder = /\{[^{}/]+\}/.exec(filter)?.[0]
  if (placeholder !== undefined) {
    const advice = /^\{(key|header\..+)\}$/.test(placeholder)
      ? 'To publish from Kafka to devices, use <= instead of =>, as in ' +
        "'devices/{key}/cmd <= commands'"
      : 'Use the wildcard + to match one level of an MQTT topic. To use the text that the first ' +
        "wildcard matched, write {1} after =>, as in 'devices/+/up => readings key={1}'"
    return `'${placeholder}' is matched literally. ${advice}`
  }
  const level = levels.find((one) => FOREIGN_WILDCARD.test(one))
  const advice = 'The MQTT wildcards are + for one topic level and # for all remaining levels'
  return level && `'${level}' is matched literally. ${advice}`
}

/**
 * Returns a warning if the route's key is a constant. A constant key is accepted for a filter
 * without wildcards, unless it starts with `$` or `.` and so looks like a variable.
 */
function checkKey({ key: [key, ...rest], filter }: Route): string | undefined {
  if (typeof key !== 'string' || rest.length > 0) return undefined
  const name = key.replace(/^\$?\.?/, '')
  if (name === key && wildcardsOf(filter) === 0) return undefined
  let advice = `key=$.${name || 'FIELD'} for a field of the payload, or key={1} for a wildcard`
  if (name === 'topic') advice = 'key={topic} for the MQTT topic'
  else if (/^\d+$/.test(name)) advice = `key={${name}} for a wildcard of the filter`
  return `every record gets the same key '${key}'. Use ${advice}`
}

function checkReachable(route: Route, all: readonly Route[]): string | undefined {
  const first = all
    .slice(0, all.indexOf(route))
    .find(({ continues, filter }) => !continues && covers(filter, route.filter))
  const advice = "Swap the two routes, or end the earlier route with 'continue' so that both apply"
  return first && `it never applies, because '${first.text}' comes first. ${advice}`
}
