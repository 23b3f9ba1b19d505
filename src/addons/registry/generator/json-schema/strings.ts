// Builds a candidate string for a JSON Schema.
import { bytesFor, LETTERS, textFor } from '../scalars.ts'
import type { Attempt } from './attempt.ts'
import { lengthBounds } from './constraints.ts'
import { patternText } from './pattern-text.ts'
import { STRING_FORMATS } from './string-formats.ts'

/** Matches a pattern such as `^urn:`, whose shortest match would be the same in every record. */
const LITERAL_PREFIX = /^\^([\w:/-]|\\\W)+$/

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

function readableText(attempt: Attempt, min: number, max: number): string {
  const { constraints, place, draw, round, isVaried } = attempt
  const name = constraints.all('format').find((each) => STRING_FORMATS.has(each as string))
  if (name !== undefined) {
    const text = STRING_FORMATS.get(name as string)!.generate(place.hint, draw)
    return resized(timeVariant(text, attempt), min, max, attempt)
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
function resized(text: string, min: number, max: number, { draw }: Attempt): string {
  if (!text.includes('example.com') || (text.length >= min && text.length <= max)) return text
  const filler = draw.characters(LETTERS, min - text.length)
  if (text.startsWith('https:')) return (text + filler).slice(0, max)
  return (filler + text).slice(-max)
}
