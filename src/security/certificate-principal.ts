// Derives the principal from a client certificate: its distinguished name in Java's format (RFC
// 2253), mapped by ssl.principal.mapping.rules (KIP-371).
//
// The rules use Java's regular expressions, without the flags x, U and c, Unicode blocks, \G, \N,
// \R, \X and unbounded lookbehinds. A client is rejected if matching takes 300,000 steps, or about
// 200 repetitions of a group. Apache Kafka continues until the match finishes. A client metrics
// subscription whose match is aborted in this way does not apply to the client.
import { type Groups, JavaPattern, MatchTooCostly, PatternError } from '../../base/java-pattern.ts'
import { usageFailure } from '../../base/start-failure.ts'
import { identifier, parseValue, elementAt, type Value } from './asn1.ts'
import { encodeTagged } from './der.ts'

/**
 * The attributes for which Java has names. Others appear as an OID with their hex-encoded value.
 */
const ATTRIBUTE_NAMES: ReadonlyMap<string, string> = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
])
const VERSION = 0xa0
/** The index of the subject in a certificate that has no version field. */
const SUBJECT_INDEX = 4
const UTF8_STRING = 0x0c
const BMP_STRING = 0x1e
/** Printable, Teletex, IA5 and General strings. */
const ONE_BYTE_STRINGS = [0x13, 0x14, 0x16, 0x1b]

/**
 * Returns the subject of a DER certificate in Java's format, which lists the name's components in
 * reverse order. OpenSSL's text form is not enough, because it loses the encoding of each value.
 * Throws StoreError.
 */
export function distinguishedName(certificate: Uint8Array): string {
  const signed = elementAt(parseValue(Buffer.from(certificate)), 0)
  const subject = elementAt(signed, SUBJECT_INDEX + (elementAt(signed, 0).tag === VERSION ? 1 : 0))
  return subject.parts
    .toReversed()
    .map(({ parts }) => parts.map(attribute).join('+'))
    .join(',')
}

function attribute(pair: Value): string {
  const type = identifier(elementAt(pair, 0))
  const value = elementAt(pair, 1)
  const name = ATTRIBUTE_NAMES.get(type)
  const text = name === undefined ? undefined : textOf(value)
  if (text === undefined) {
    return `${name ?? type}=#${encodeTagged(value.tag, value.content).toString('hex')}`
  }
  const escaped = text
    .replaceAll(/[,=+<>#;"\\]/g, '\\$&')
    .replaceAll('\0', '\\00')
    .replaceAll(/^[ \r]+|(?<![ \r])[ \r]+$/g, (ends) => ends.replaceAll(/[ \r]/g, '\\$&'))
  return `${name}=${escaped}`
}

function textOf({ tag, content }: Value): string | undefined {
  if (tag === UTF8_STRING) return content.toString('utf8')
  if (ONE_BYTE_STRINGS.includes(tag)) return content.toString('latin1')
  if (tag !== BMP_STRING || content.length % 2 !== 0) return undefined
  return Buffer.from(content).swap16().toString('utf16le')
}

/**
 * Maps a distinguished name to a principal name. Throws if no rule matches, or if matching a rule
 * is too expensive.
 */
export type PrincipalMapper = (distinguishedName: string) => string

const KEY = 'ssl.principal.mapping.rules'

/**
 * Compiles ssl.principal.mapping.rules, a list of `RULE:pattern/replacement/[LU]` and DEFAULT. The
 * first matching rule applies. Patterns and replacements use Java's syntax. Throws StartFailure.
 */
export function principalMapping(rules: string): PrincipalMapper {
  const compiled = splitRules(rules).map((rule) => ({ text: rule[0], map: compile(rule) }))
  return (name) => {
    for (const { text, map } of compiled) {
      try {
        const mapped = map(name)
        if (mapped !== undefined) return mapped
      } catch (error) {
        if (!(error instanceof MatchTooCostly)) throw error
        // Do not fall through, because the next rule could give the client a different name.
        throw new Error(
          `the rule ${text} in ${KEY} could not be evaluated for ${name}: ${error.message}`,
          { cause: error },
        )
      }
    }
    throw new Error(`no rule in ${KEY} matches ${name}`)
  }
}

function splitRules(rules: string): RegExpExecArray[] {
  const form = /DEFAULT|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?)/y
  const found: RegExpExecArray[] = []
  const afterCommas = (text: string): string => text.replace(/^[\s,]+/, '')
  for (let rest = afterCommas(rules.trim() || 'DEFAULT'); rest !== '';) {
    form.lastIndex = 0
    const rule = form.exec(rest)
    if (rule === null) {
      throw usageFailure(
        `Invalid rule '${rest}' in ${KEY}: expected DEFAULT or RULE:pattern/replacement/ with ` +
          'an optional L (lowercase) or U (uppercase), such as RULE:^CN=(.*?),.*$/$1/L.',
      )
    }
    found.push(rule)
    rest = afterCommas(rest.slice(rule[0].length))
  }
  return found
}

function compile(rule: RegExpExecArray): (name: string) => string | undefined {
  const [text, source, template, letters] = rule
  if (source === undefined) return (name) => name
  try {
    const pattern = new JavaPattern(source)
    const replacement = replacementOf(template!, pattern)
    return (name) => {
      if (!pattern.matches(name)) return undefined
      // As in Apache Kafka, every match is replaced. `(.*)` therefore matches twice: the whole
      // name, then the empty string at its end.
      const mapped = pattern.replaceAll(name, replacement)
      if (letters === 'L') return mapped.toLowerCase()
      return letters === 'U' ? mapped.toUpperCase() : mapped
    }
  } catch (error) {
    if (!(error instanceof PatternError)) throw error
    throw usageFailure(`Invalid rule ${text} in ${KEY}: ${error.message}.`)
  }
}

/**
 * Compiles a replacement, in which `$1` and `${name}` refer to groups and a backslash escapes the
 * next character. Throws PatternError for a replacement that would fail on every authentication in
 * Apache Kafka.
 */
function replacementOf(template: string, pattern: JavaPattern): (groups: Groups) => string {
  const found = template.matchAll(/\\(.)|\$(\d+)|\$\{(\w+)\}|./gsu)
  const pieces = [...found].flatMap(([whole, escaped, digits, name]): (string | number)[] => {
    if (digits !== undefined) return numberedGroup(digits, pattern.groupCount)
    if (name === undefined && whole !== '$') return [escaped ?? whole]
    const index = pattern.groupNames.get(name ?? '')
    if (index === undefined)
      throw new PatternError(`${whole} in the replacement does not refer to a group`)
    return [index]
  })
  return (groups) =>
    pieces.map((piece) => (typeof piece === 'number' ? (groups[piece] ?? '') : piece)).join('')
}

/**
 * Resolves a `$N` reference, using the longest prefix of the digits that is a valid group number.
 * If there is none, the reference stays as text, as in Apache Kafka, or PatternError is thrown if
 * the pattern has no groups.
 */
function numberedGroup(digits: string, groupCount: number): (string | number)[] {
  for (let length = digits.length; length > 0; length--) {
    const index = Number(digits.slice(0, length))
    if (index <= groupCount) return [index, digits.slice(length)]
  }
  if (groupCount === 0)
    throw new PatternError(`$${digits} in the replacement does not refer to a group`)
  return [`$${digits}`]
}
