// The principal of a client that showed a certificate: its distinguished name as Java writes it
// (RFC 2253), shortened by ssl.principal.mapping.rules (KIP-371).
import { type Groups, JavaPattern, MatchTooCostly, PatternError } from '../../base/java-pattern.ts'
import { usageFailure } from '../config/start-failure.ts'

/** The attributes that Java names; others stand as numbers with their encoded value. */
const NAMED = new Set(['CN', 'C', 'L', 'ST', 'O', 'OU', 'STREET', 'DC', 'UID'])
const NUMBERS: Readonly<Record<string, string>> = {
  emailAddress: '1.2.840.113549.1.9.1',
  serialNumber: '2.5.4.5',
  SN: '2.5.4.4',
  GN: '2.5.4.42',
  title: '2.5.4.12',
  postalCode: '2.5.4.17',
  dnQualifier: '2.5.4.46',
  organizationIdentifier: '2.5.4.97',
}
const UTF8_STRING = 0x0c
const PRINTABLE_STRING = 0x13
const IA5_STRING = 0x16

/** `subject` has a line for each part, in the order of the certificate; Java begins with the last.
 * */
export function distinguishedName(subject: string): string {
  const parts = subject.split('\n').filter((line) => line !== '')
  return parts
    .toReversed()
    .map((part) =>
      part
        .split(/(?<!\\)\+(?=[\w.]+=)/)
        .map(attribute)
        .join('+'),
    )
    .join(',')
}

function attribute(text: string): string {
  const equals = text.indexOf('=')
  const type = text.slice(0, equals).trim()
  if (NAMED.has(type.toUpperCase())) return `${type.toUpperCase()}${text.slice(equals)}`
  const value = Buffer.from(text.slice(equals + 1).replace(/\\(.)/g, '$1'))
  const tag =
    type === 'emailAddress'
      ? IA5_STRING
      : /^[A-Za-z0-9 '()+,\-./:=?]*$/.test(value.toString())
        ? PRINTABLE_STRING
        : UTF8_STRING
  const encoded = Buffer.concat([Buffer.from([tag, value.length]), value])
  return `${NUMBERS[type] ?? type}=#${encoded.toString('hex')}`
}

/** Throws where no rule fits, or where it cannot be said whether one does. */
export type MapName = (distinguishedName: string) => string

const KEY = 'ssl.principal.mapping.rules'

/** Compiles ssl.principal.mapping.rules: `RULE:pattern/replacement/[LU]` and DEFAULT, of which the
 * first that fits counts. Pattern and replacement are Java's. Throws StartFailure. */
export function principalMapping(rules: string): MapName {
  const compiled = splitRules(rules).map((rule) => ({ text: rule[0], map: compile(rule) }))
  return (name) => {
    for (const { text, map } of compiled) {
      try {
        const mapped = map(name)
        if (mapped !== undefined) return mapped
      } catch (error) {
        if (!(error instanceof MatchTooCostly)) throw error
        // The next rule could give the client another name than this one would.
        throw new Error(`${text} of ${KEY} gives up on ${name}: ${error.message}`, { cause: error })
      }
    }
    throw new Error(`no rule of ${KEY} fits ${name}`)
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
        `${KEY}: '${rest}' is no rule: allowed are DEFAULT and RULE:pattern/replacement/[LU].`,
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
      // As in Apache Kafka, what is replaced is searched anew: `(.*)` is found twice in each name.
      const mapped = pattern.replaceAll(name, replacement)
      if (letters === 'L') return mapped.toLowerCase()
      return letters === 'U' ? mapped.toUpperCase() : mapped
    }
  } catch (error) {
    if (!(error instanceof PatternError)) throw error
    throw usageFailure(`${KEY}: the rule ${text} cannot be used: ${error.message}.`)
  }
}

/** `$1` and `${name}` are groups, and a backslash keeps the next character as it is. Throws
 * PatternError for what would fail at each login in Apache Kafka. */
function replacementOf(template: string, pattern: JavaPattern): (groups: Groups) => string {
  const found = template.matchAll(/\\(.)|\$(\d+)|\$\{(\w+)\}|./gsu)
  const pieces = [...found].flatMap(([whole, escaped, digits, name]): (string | number)[] => {
    if (digits !== undefined) return numberedGroup(digits, pattern.groupCount)
    if (name === undefined && whole !== '$') return [escaped ?? whole]
    const index = pattern.groupNames.get(name ?? '')
    if (index === undefined) throw new PatternError(`${whole} in its replacement names no group`)
    return [index]
  })
  return (groups) =>
    pieces.map((piece) => (typeof piece === 'number' ? (groups[piece] ?? '') : piece)).join('')
}

/** As many digits as name a group. Apache Kafka keeps as text a number that names none. */
function numberedGroup(digits: string, groupCount: number): (string | number)[] {
  for (let length = digits.length; length > 0; length--) {
    const index = Number(digits.slice(0, length))
    if (index <= groupCount) return [index, digits.slice(length)]
  }
  if (groupCount === 0) throw new PatternError(`$${digits} in its replacement names no group`)
  return [`$${digits}`]
}
