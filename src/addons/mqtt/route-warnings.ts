// Finds routes that are valid but probably not what their author meant.
import type { OutwardRoute } from './outward-routes.ts'
import { type AnyRoute, inboundRoutes, type Route } from './routes.ts'
import { covers, wildcardsOf } from './protocol/topic-filter.ts'

/** Levels that are wildcards in shells, AMQP or NATS, but plain text in MQTT. */
const FOREIGN_WILDCARD = /^(\*+|>)$/

/**
 * Variables of shells, templates and other bridges, such as ${topic}, $1, %c, \1, <id> and
 * topic(2).
 */
const FOREIGN_VARIABLE = /[$#%]\{[^}]*\}|\$[\w.]+|%[a-z]+\b%?|\\\d|<\w+>|\b\w+[([]\d*[)\]]/i
/** Named wildcards of web frameworks and other bridges, such as :id and <id>. */
const NAMED_WILDCARD = /^(:[a-z]\w*|<\w+>|\(?\.[*+]\)?)$/i

/** Returns one log line for each likely mistake. */
export function routeWarnings(routes: readonly AnyRoute[]): string[] {
  const routesIn = inboundRoutes(routes)
  return routes.flatMap((route) => {
    const warnings =
      route.direction === 'out'
        ? [checkOutwardTopic(route)]
        : [
            checkFilter(route),
            checkKey(route) ?? checkKeyTemplate(route),
            checkFields(route),
            checkReachable(route, routesIn),
          ]
    return warnings.flatMap((text) => (text === undefined ? [] : `Route '${route.text}': ${text}`))
  })
}

function checkOutwardTopic({ filter, text }: OutwardRoute): string | undefined {
  // Other names that start with $ are common in MQTT topics, as in $aws/things and lamp/$state.
  const variable = /[$%]\{[^}]*\}|\$(key|\d+)\b/.exec(text)?.[0]
  if (variable?.endsWith('}') === true) return strayPrefix(variable)
  const level = variable ?? filter.split('/').find(isForeignWildcard)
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
  const level = levels.find(isForeignWildcard)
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
  if (!/^[\w.]*$/.test(name) && FOREIGN_VARIABLE.test(key)) return undefined
  if (name === key && wildcardsOf(filter) === 0) return undefined
  const field = /^$|\[/.test(name) ? 'FIELD' : name
  let advice = `key=$.${field} for a field of the payload, or key={1} for a wildcard`
  if (name === 'topic') advice = 'key={topic} for the MQTT topic'
  else if (/^\d+$/.test(name)) advice = `key={${name}} for a wildcard of the filter`
  return `every record gets the same key '${key}'. Use ${advice}`
}

function checkKeyTemplate({ key }: Route): string | undefined {
  const text = key
    .map((piece) => (typeof piece === 'string' ? piece : `{${piece || 'topic'}}`))
    .join('')
  const found = FOREIGN_VARIABLE.exec(text)?.[0] ?? /^(["']).*\1$/.exec(text)?.[1]
  // In a key such as {1}#{2}, the # is a separator.
  if (found === undefined || (found.startsWith('#') && !text.startsWith('#'))) return undefined
  if (found.endsWith('}')) return strayPrefix(found)
  return (
    `${found} is copied into the key literally. Use {topic} for the MQTT topic, {1} for a ` +
    'wildcard of the filter, or key=$.FIELD for a field of the payload'
  )
}

function checkFields({ keyField, field }: Route): string | undefined {
  const name = [...(keyField ?? []), ...(field ?? [])].find((one) =>
    /^\*$|\[(\d+|\*|['"?].*)\]|\{.*\}/.test(one),
  )
  return (
    name &&
    `'${name}' is read as the name of one field. A path has only names and dots, as in $.position.lat or $.items.0`
  )
}

function strayPrefix(variable: string): string {
  return `the '${variable[0]}' in '${variable}' is kept as text. Write ${variable.slice(1)} without it`
}

function isForeignWildcard(level: string): boolean {
  return FOREIGN_WILDCARD.test(level) || NAMED_WILDCARD.test(level)
}

function checkReachable(route: Route, all: readonly Route[]): string | undefined {
  const first = all
    .slice(0, all.indexOf(route))
    .find(({ continues, filter }) => !continues && covers(filter, route.filter))
  const advice = "Swap the two routes, or end the earlier route with 'continue' so that both apply"
  return first && `it never applies, because '${first.text}' comes first. ${advice}`
}
