// Builds a candidate string for a JSON Schema.
//
// A `pattern` in the form of a date or a time, such as ^\d\d:\d\d$, gets the record's time in that
// form if the pattern allows it. A date must start with the year.
import { bytesFor, instantFor, LETTERS, textFor } from '../scalars.ts'
import type { Attempt } from './attempt.ts'
import { lengthBounds } from './constraints.ts'
import { patternText } from './pattern-text.ts'
import { STRING_FORMATS } from './string-formats.ts'

/** Matches a pattern such as `^urn:`, whose shortest match would be the same in every record. */
const LITERAL_PREFIX = /^\^([\w:/-]|\\\W)+$/
const CLOCK_SHAPE = String.raw`\d\d:\d\d(:\d\d([.,]\d+)?)?(Z|[+-]\d\d:?\d\d)?`
const TIME_SHAPE = new RegExp(`^${CLOCK_SHAPE}$`)
const DATE_SHAPE = new RegExp(String.raw`^\d{4}([./-])\d\d\1\d\d([T ]${CLOCK_SHAPE})?$`)

export function stringFor(attempt: Attempt): string {
  const { constraints, place, draw, round } = attempt
  const [min, max] = constraints.derived(lengthBounds)
  if (min > 0) draw.count(place, min)
  const patterns = constraints.all('pattern') as string[]
  const readable = readableText(attempt, min, max)
  if (patterns.length === 0 || round < 3) return readable
  const matches = patterns.map((source) => patternText(source, attempt))
  const match = draw.pick(matches)
  if (round === 3 && LITERAL_PREFIX.test(patterns[0]!))
    return match + readable.replace('https://', '')
  const time = round === 3 && !attempt.isVaried ? timeShapedLike(match, attempt) : undefined
  if (time !== undefined) return time
  const filler = draw.characters(LETTERS, min - Array.from(match).length)
  if (round % 3 !== 2) return round % 2 === 0 ? filler + match : match + filler
  // A pattern without anchors may describe only the start or the end of the text.
  return draw.pick([
    match + textFor('host', draw),
    match + readable,
    readable + match,
    matches.join(''),
    matches.toReversed().join(''),
  ])
}

/**
 * Returns the record's time in the form of `match`, or undefined if that does not look like a date
 * or a time. Random digits would satisfy the pattern, but applications cannot parse "52:62:24".
 */
function timeShapedLike(match: string, { place, draw }: Attempt): string | undefined {
  const hasDate = DATE_SHAPE.test(match)
  if (!hasDate && !TIME_SHAPE.test(match)) return undefined
  const parts = instantFor(place.hint, draw)
    .split(/\D/)
    .slice(hasDate ? 0 : 3)
  // The time is in UTC, so the digits of a zone offset are zeros.
  const zoneAt = match.search(/(?<=:\d\d([.,]\d+)?)[+-]/)
  return match.replaceAll(/\d+/g, ({ length }, at: number) => {
    const part = zoneAt >= 0 && at > zoneAt ? '' : parts.shift()!
    return part.padEnd(length, '0').slice(0, length)
  })
}

function readableText(attempt: Attempt, min: number, max: number): string {
  const { constraints, place, draw, round, isVaried } = attempt
  const name = constraints.all('format').find((each) => STRING_FORMATS.has(each as string))
  if (name !== undefined) {
    const text = STRING_FORMATS.get(name as string)!.generate(place.hint, draw)
    return fitLength(timeVariant(text, attempt), min, max, attempt)
  }
  if (constraints.all('contentEncoding').includes('base64'))
    return bytesFor(draw, 3 * Math.min(Math.floor(max / 4), Math.max(2, Math.ceil(min / 4))))
  if (isVaried) {
    const length = draw.integer(min, Math.min(max, min + 12))
    return draw.characters(LETTERS, length || Math.min(max, round % 2 === 0 ? 1 : 0))
  }
  const isCode = place.hint === 'country' && (max <= 3 || round > 0)
  let text = timeVariant(textFor(isCode ? 'countryCode' : place.hint, draw), attempt)
  while (text.length < min) text += `-${textFor('word', draw)}`
  return text.slice(0, max)
}

/** Varies a time for a retry: without milliseconds, with a numeric zone, or in an earlier year. */
function timeVariant(text: string, { round, isVaried, draw }: Attempt): string {
  if (isVaried && round === 0)
    return text.replace(/^\d{4}(?=-\d\d-)/, (year) => String(Number(year) - draw.integer(0, 50)))
  if (round === 0) return text
  return text.replace(/(?<=:\d\d)(\.\d+)?Z$/, round % 2 === 1 ? 'Z' : '+00:00')
}

/** Adapts the length of an email address, a host name or a URL. */
function fitLength(text: string, min: number, max: number, { draw }: Attempt): string {
  if (!text.includes('example.com') || (text.length >= min && text.length <= max)) return text
  const filler = draw.characters(LETTERS, min - text.length)
  if (text.startsWith('https:')) return (text + filler).slice(0, max)
  return (filler + text).slice(-max)
}
