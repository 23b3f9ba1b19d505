// Parses Java's .properties format as java.util.Properties.load does, including comments,
// continuation lines, escapes and the three key separators ('=', ':' and whitespace).

export interface Property {
  readonly name: string
  readonly value: string
  /** The 1-based number of the line on which the entry starts. */
  readonly line: number
}

/** Returns the entries in file order, including duplicate keys. */
export function parseProperties(text: string): Property[] {
  const entries: Property[] = []
  for (const logical of logicalLines(text)) {
    const end = keyEnd(logical.text)
    const rest = logical.text.slice(end).replace(/^[ \t\f]*[=:]?[ \t\f]*/, '')
    entries.push({
      name: resolveEscapes(logical.text.slice(0, end)),
      value: resolveEscapes(rest),
      line: logical.line,
    })
  }
  return entries
}

/** Escapes a value for a properties file, which Java reads as ISO 8859-1. */
export function propertyValue(text: string): string {
  return text.replaceAll(/^ |\\|[^ -~]/g, (unit) => {
    if (unit === ' ' || unit === '\\') return `\\${unit}`
    if (unit === '\n') return '\\n'
    return `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  })
}

/**
 * Joins each line that ends in a backslash with the next one. Container images write the value of a
 * variable into a properties file, where the same happens. Other backslashes are kept.
 */
export function joinContinuedLines(value: string): string {
  return value.replaceAll(/\\\\|\\(?:\r\n|\r|\n)[ \t\f]*/g, (found) =>
    found === '\\\\' ? found : '',
  )
}

interface LogicalLine {
  readonly text: string
  readonly line: number
}

function logicalLines(text: string): LogicalLine[] {
  const natural = text.split(/\r\n|\r|\n/)
  const lines: LogicalLine[] = []
  for (let i = 0; i < natural.length; i++) {
    const line = i + 1
    let joined = natural[i]!.replace(/^[ \t\f]+/, '')
    // A comment line is never continued, even if it ends with a backslash.
    if (joined === '' || joined.startsWith('#') || joined.startsWith('!')) continue
    while (hasContinuation(joined) && i + 1 < natural.length) {
      i++
      joined = joined.slice(0, -1) + natural[i]!.replace(/^[ \t\f]+/, '')
    }
    if (hasContinuation(joined)) joined = joined.slice(0, -1)
    lines.push({ text: joined, line })
  }
  return lines
}

/** An odd number of backslashes at the end continues the line. */
function hasContinuation(text: string): boolean {
  return /\\*$/.exec(text)![0].length % 2 === 1
}

function keyEnd(text: string): number {
  for (let i = 0; i < text.length; i++) {
    const char = text[i]!
    if (char === '\\') i++
    else if ('=: \t\f'.includes(char)) return i
  }
  return text.length
}

const ESCAPES: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' }

/**
 * Resolves escapes. An unknown escape, including a malformed \u, yields the character after the
 * backslash.
 */
function resolveEscapes(text: string): string {
  return text.replace(/\\(?:u([0-9a-fA-F]{4})|([^]))/g, (_, code?: string, char?: string) => {
    if (code !== undefined) return String.fromCharCode(Number.parseInt(code, 16))
    return ESCAPES[char!] ?? char!
  })
}

/**
 * Trims the values as Kafka's ConfigDef does, passwords included. Java's String.trim removes spaces
 * and ASCII control characters, but no other white space.
 */
export function withTrimmedValues(
  entries: Iterable<readonly [string, string]>,
): Map<string, string> {
  return new Map(
    Array.from(entries, ([name, value]) => [
      name,
      /[!-\uFFFF](?:.*[!-\uFFFF])?/s.exec(value)?.[0] ?? '',
    ]),
  )
}
