// Parses and matches inbound routes, which map an MQTT topic to a Kafka topic, key and value. The
// syntax is:
//
//   FILTER => TOPIC [key=KEY] [value=$.FIELD] [empty=null] [continue]
//
// TOPIC and KEY may contain {1}, {2}, ... for the text that the filter's wildcards match, and
// {topic} for the whole MQTT topic. KEY may also be $.FIELD.
import { joinShortened } from '../../../base/number-text.ts'
import { type Fail, type OutwardRoute, parseOutwardRoute, wordsOf } from './outward-routes.ts'
import { RETAINED_TOPIC } from './own-topics.ts'
import {
  invalidSubscription,
  matchTopic,
  wildcardsOf,
  withoutShare,
} from './protocol/topic-filter.ts'

/**
 * One part of a template: literal text, the 1-based number of a wildcard, or 0 for the whole MQTT
 * topic.
 */
type TemplatePart = string | number

export interface Route {
  readonly direction: 'in'
  /** The route as the user wrote it. */
  readonly text: string
  readonly filter: string
  /** The `$share/NAME/` prefix of a shared subscription, or an empty string. */
  readonly share: string
  readonly levels: readonly string[]
  readonly topic: readonly TemplatePart[]
  readonly key: readonly TemplatePart[]
  /** The path of the JSON payload field to use as the key. If null, the `key` template is used. */
  readonly keyField: readonly string[] | null
  /**
   * The path of the JSON payload field to use as the value. An empty path uses the whole payload
   * and requires it to be JSON. Null uses the whole payload, which then has to be JSON only if
   * `keyField` is set.
   */
  readonly field: readonly string[] | null
  /** If true, an empty payload becomes a null value, which deletes its key in a compacted topic. */
  readonly isEmptyNull: boolean
  /** If true, the next matching route is applied as well. */
  readonly continues: boolean
}

export type AnyRoute = Route | OutwardRoute

export function inboundRoutes(routes: readonly AnyRoute[]): Route[] {
  return routes.filter((route) => route.direction === 'in')
}

export function outboundRoutes(routes: readonly AnyRoute[]): OutwardRoute[] {
  return routes.filter((route) => route.direction === 'out')
}

/**
 * Thrown for a route that cannot be parsed. The message quotes the route and gives the position of
 * the error.
 */
export class BadRoute extends Error {
  override readonly name = 'BadRoute'
}

/**
 * Without configured routes, all messages go to one topic, so that a new user can find their first
 * message.
 */
export const DEFAULT_ROUTE = '# => mqtt'

const FLAGS = ['empty=null', 'continue']
const OPTIONS = 'key=KEY, value=$.FIELD, empty=null and continue'

/** Parses an inbound or outbound route. A filter before `=>` may contain `<=`. Throws BadRoute. */
export function parseAnyRoute(text: string, where: string): AnyRoute {
  if (text.includes('=>') || !text.includes('<=')) return parseRoute(text, where)
  return parseOutwardRoute(text, invalidKafkaTopic, createFail(text, where))
}

/** Parses the routes that an earlier run has saved, and omits any that is not valid. */
export function parseStoredRoutes(texts: readonly string[]): AnyRoute[] {
  return texts.flatMap((text) => {
    try {
      return parseAnyRoute(text, 'Saved route')
    } catch (error) {
      if (error instanceof BadRoute) return []
      throw error
    }
  })
}

/**
 * Returns a function that throws BadRoute. `where` starts the error message: `--route`, or a file
 * name and line number.
 */
function createFail(text: string, where: string): Fail {
  return (at, why) => {
    throw new BadRoute(`${where} '${text}', character ${at + 1}: ${why}.`)
  }
}

/** Parses an inbound route. Throws BadRoute. */
export function parseRoute(text: string, where: string): Route {
  const fail = createFail(text, where)
  const arrow = text.indexOf('=>')
  if (arrow < 0) {
    return fail(
      text.length,
      "'=> TOPIC' is missing. A route looks like 'vehicles/+/obd => obd key={1}'",
    )
  }
  const whole = text.slice(0, arrow).trim()
  const filter = withoutShare(whole)
  const wrong = whole === '' ? 'an MQTT filter is missing before =>' : invalidSubscription(whole)
  if (wrong !== undefined) fail(text.length - text.trimStart().length, wrong)
  const wildcards = wildcardsOf(filter)
  const [target, ...options] = wordsOf(text, arrow + 2)
  if (target === undefined || /^(key|value|empty)=/.test(target.word)) {
    return fail(target?.at ?? text.length, 'a Kafka topic is missing after =>')
  }
  const topic = parseTemplate(target, wildcards, fail)
  const rejection = invalidKafkaTopic(target.word.replaceAll(/\{[^}]*\}/g, 'x'))
  if (rejection !== undefined) {
    const placeholders = /[$%]/.test(target.word) ? '. Placeholders look like {1} and {topic}' : ''
    const hint = rejection.startsWith('is not a valid')
      ? ": use only letters, digits, '.', '_' and '-'" + placeholders
      : ''
    return fail(target.at, `'${target.word}' ${rejection}${hint}`)
  }
  let key: readonly TemplatePart[] | undefined
  let keyField: readonly string[] | null = null
  let field: readonly string[] | null | undefined
  const flags = new Set<string>()
  for (const { word, at } of options) {
    if (FLAGS.includes(word) && !flags.has(word)) flags.add(word)
    else if (word.startsWith('key=') && key === undefined) {
      const isField = word.startsWith('key=$.')
      if (isField) keyField = parseField(word.slice(4), (why) => fail(at + 4, why))
      key = isField ? [0] : parseTemplate({ word: word.slice(4), at: at + 4 }, wildcards, fail)
    } else if (word.startsWith('value=') && field === undefined) {
      field = parseField(word.slice(6), (why) => fail(at + 6, why))
    } else fail(at, `unknown or repeated option '${word}': the options are ${OPTIONS}`)
  }
  if (keyField !== null && flags.has('empty=null')) {
    fail(
      text.lastIndexOf('empty=null'),
      'empty=null cannot be combined with key=$.FIELD, because an empty payload has no fields',
    )
  }
  return {
    direction: 'in',
    text: text.trim(),
    filter,
    share: whole.slice(0, -filter.length),
    levels: filter.split('/'),
    topic,
    key: key ?? [0],
    keyField,
    field: field ?? null,
    isEmptyNull: flags.has('empty=null'),
    continues: flags.has('continue'),
  }
}

/**
 * Parses a file with one route per line. Skips empty lines and lines that start with #, except for
 * a route whose filter is '#'.
 */
export function parseRouteFile(text: string, name: string): AnyRoute[] {
  return text.split(/\r\n|\r|\n/).flatMap((line, index) => {
    const trimmed = line.trim()
    if (trimmed === '' || (trimmed.startsWith('#') && !/^#\s*=>/.test(trimmed))) return []
    return [parseAnyRoute(line, `${name}, line ${index + 1}`)]
  })
}

/** A matching route and the text that each of its wildcards matched. */
export interface RouteMatch {
  readonly route: Route
  readonly found: readonly string[]
}

/**
 * Returns the first route that matches a topic. After each route with the `continue` option, the
 * next matching route is included too.
 */
export function findRoutes(routes: readonly Route[], topic: string): RouteMatch[] {
  const levels = topic.split('/')
  const matches: RouteMatch[] = []
  for (const route of routes) {
    const found = matchTopic(route.levels, levels)
    if (found === undefined) continue
    matches.push({ route, found })
    if (!route.continues) break
  }
  return matches
}

export function fillTemplate(
  template: readonly TemplatePart[],
  topic: string,
  found: readonly string[],
): string {
  let text = ''
  for (const piece of template) {
    if (typeof piece === 'string') text += piece
    else text += piece === 0 ? topic : found[piece - 1]!
  }
  return text
}

/**
 * Returns the reason why routes cannot use a Kafka topic, phrased to follow the topic name. Returns
 * undefined if they can.
 */
export function invalidKafkaTopic(name: string): string | undefined {
  if (name === RETAINED_TOPIC) return 'is reserved for retained messages'
  if (name.startsWith('__')) return "starts with '__', which is reserved for internal topics"
  return /^(?!\.{1,2}$)[a-zA-Z0-9._-]{1,249}$/.test(name)
    ? undefined
    : 'is not a valid Kafka topic name'
}

function parseTemplate(
  { word, at }: { readonly word: string; readonly at: number },
  wildcards: number,
  fail: Fail,
): TemplatePart[] {
  if (word === '') return fail(at, 'the key is empty')
  const pieces: TemplatePart[] = []
  let end = 0
  for (const match of word.matchAll(/\{([^{}]*)\}?/g)) {
    const name = match[1]!
    if (match.index > end) pieces.push(word.slice(end, match.index))
    end = match.index + match[0].length
    const number = name === 'topic' ? 0 : /^[1-9]\d?$/.test(name) ? Number(name) : undefined
    if (number === undefined || !match[0].endsWith('}')) {
      return fail(
        at + match.index,
        `invalid placeholder '${match[0]}': expected {topic} or a wildcard number such as {1}`,
      )
    }
    if (number > wildcards) {
      const count = wildcards === 1 ? '1 wildcard' : `${wildcards} wildcards`
      return fail(
        at + match.index,
        `{${number}} does not refer to a wildcard: the filter has ${count}`,
      )
    }
    pieces.push(number)
  }
  if (end < word.length) pieces.push(word.slice(end))
  return pieces
}

function parseField(text: string, fail: (why: string) => never): readonly string[] | null {
  if (text === '$') return []
  const names = text.slice(2).split('.')
  if (!text.startsWith('$.') || names.includes('')) {
    return fail(`invalid field path '${text}': expected a path such as $.speed or $.position.lat`)
  }
  return names
}

const MAX_NAMED_INPUTS = 10

/** Names the input of the routes for a warning, as in "the messages of a/+, commands". */
export function inputsOf(routes: readonly AnyRoute[]): string {
  const names = new Set(
    routes.map((one) => (one.direction === 'out' ? one.kafkaTopic : one.filter)),
  )
  return `the messages of ${joinShortened([...names], MAX_NAMED_INPUTS)}`
}

/** Returns a pattern that matches every Kafka topic that a route's topic template can produce. */
export function patternOf(template: Route['topic']): RegExp {
  const pieces = template.map((piece) =>
    typeof piece === 'string' ? piece.replaceAll('.', '\\.') : '.*',
  )
  return new RegExp(`^${pieces.join('')}$`)
}
