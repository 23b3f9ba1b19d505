// Parses and applies outbound routes, which define the MQTT topic that the records of a Kafka topic
// are published to. The syntax is:
//
//   MQTT-TOPIC <= TOPIC [retain]
//
// MQTT-TOPIC may contain the placeholders {key} and {header.NAME}. A placeholder's value must not
// contain '/', except in the last level, where it may expand to several levels.
import { isUtf8 } from 'node:buffer'
import type { DecodedRecord } from '../../../protocol/records/index.ts'
import {
  hasControlCharacter,
  invalidTopicName,
  MAX_TEXT_BYTES,
  textOf,
} from './protocol/topic-filter.ts'

/** A placeholder in the MQTT topic, which is filled from each record. */
interface Placeholder {
  /** The name of the header that supplies the value, or null for the record key. */
  readonly header: string | null
  readonly isInLastLevel: boolean
}

export interface OutwardRoute {
  readonly direction: 'out'
  /** The route as the user wrote it. */
  readonly text: string
  /** The route with normalized spaces, which identifies it in a saved position. */
  readonly name: string
  /** The name without `retain`. */
  readonly mapping: string
  readonly kafkaTopic: string
  readonly template: readonly (string | Placeholder)[]
  /** A filter that matches every MQTT topic that the route can publish to, and possibly others. */
  readonly filter: string
  readonly retain: boolean
}

/** Throws a route syntax error for the character at index `at`. */
export type Fail = (at: number, why: string) => never

/**
 * Parses an outbound route. `rejects` returns the reason why a Kafka topic cannot be used, if any.
 */
export function parseOutwardRoute(
  text: string,
  rejects: (topic: string) => string | undefined,
  fail: Fail,
): OutwardRoute {
  const arrow = text.lastIndexOf('<=')
  const start = text.length - text.trimStart().length
  const name = text.slice(0, arrow).trim()
  if (name === '') fail(start, 'an MQTT topic is missing before <=')
  const template = parseTemplate(name, (at, why) => fail(start + at, why))
  const [source, ...options] = wordsOf(text, arrow + 2)
  if (source === undefined) return fail(text.length, 'a Kafka topic is missing after <=')
  const rejection = rejects(source.word)
  if (rejection !== undefined) fail(source.at, `'${source.word}' ${rejection}`)
  const wrong = options.find(({ word }, index) => word !== 'retain' || index > 0)
  if (wrong !== undefined)
    fail(wrong.at, `unknown or repeated option '${wrong.word}': the only option is 'retain'`)
  const mapping = `${name} <= ${source.word}`
  return {
    direction: 'out',
    text: text.trim(),
    name: options.length > 0 ? `${mapping} retain` : mapping,
    mapping,
    kafkaTopic: source.word,
    template,
    filter: filterOf(template),
    retain: options.length > 0,
  }
}

/** Splits a route into words, starting at index `from`. Returns each word with its index. */
export function wordsOf(text: string, from: number): { word: string; at: number }[] {
  return [...text.slice(from).matchAll(/\S+/g)].map((match) => ({
    word: match[0],
    at: from + match.index,
  }))
}

/** Returns the MQTT topic of a record, or the reason why it cannot be built. */
export function topicOfRecord(
  { template }: OutwardRoute,
  { key, headers }: Pick<DecodedRecord, 'key' | 'headers'>,
): string | { readonly reason: string } {
  let topic = ''
  for (const piece of template) {
    if (typeof piece === 'string') {
      topic += piece
      continue
    }
    const { header, isInLastLevel } = piece
    const bytes = header === null ? key : headers.findLast((one) => one.key === header)?.value
    const what = header === null ? 'key' : `header ${header}`
    if (!bytes?.length) return { reason: `the record has no ${what}` }
    if (!isUtf8(bytes)) return { reason: `the ${what} is not UTF-8` }
    const text = textOf(bytes)
    if (!isInLastLevel && text.includes('/'))
      return {
        reason: `the ${what} contains '/', which is allowed only in the last level of the MQTT topic`,
      }
    if (topic === '' && text.startsWith('$'))
      return {
        reason: `the ${what} starts with '$', which is reserved at the start of an MQTT topic`,
      }
    topic += text
  }
  if (Buffer.byteLength(topic) > MAX_TEXT_BYTES) return { reason: 'the MQTT topic is too long' }
  if (hasControlCharacter(topic)) {
    return { reason: 'the MQTT topic would contain a control character' }
  }
  const reason = invalidTopicName(topic)
  return reason === undefined ? topic : { reason }
}

function parseTemplate(name: string, fail: Fail): (string | Placeholder)[] {
  const pieces: (string | Placeholder)[] = []
  for (const { 0: piece, index } of name.matchAll(/\{[^{}]*\}?|[^{]+/g)) {
    if (!piece.startsWith('{')) {
      const wildcard = piece.search(/[+#\0]/)
      if (wildcard >= 0)
        fail(
          index + wildcard,
          'the MQTT topic before <= cannot contain wildcards; use {key} or {header.NAME} instead',
        )
      pieces.push(piece)
      continue
    }
    const header = piece === '{key}' ? null : /^\{header\.(.+)\}$/.exec(piece)?.[1]
    if (header === undefined) {
      return fail(index, `invalid placeholder '${piece}': expected {key} or {header.NAME}`)
    }
    const rest = name.slice(index).replaceAll(/\{[^{}]*\}/g, '')
    pieces.push({ header, isInLastLevel: !rest.includes('/') })
  }
  return pieces
}

function filterOf(template: OutwardRoute['template']): string {
  const levels = template.map((piece) => (typeof piece === 'string' ? piece : '+')).join('')
  return levels
    .split('/')
    .map((level, index, all) =>
      level.includes('+') ? (index < all.length - 1 ? '+' : '#') : level,
    )
    .join('/')
}
