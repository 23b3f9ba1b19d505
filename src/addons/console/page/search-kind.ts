// Guesses whether a search is text or an expression. The server has the parser; this looks at the
// words only, and the page offers the other way when a guess leads nowhere.

export type SearchKind = 'text' | 'expression'

const NAME = '(key|value|headers|partition|offset|timestamp|time)'
/** How an expression begins, also a wrong one, and text hardly ever does. */
const BEGINNING = new RegExp(String.raw`^[\s!(]*${NAME}\s*(\.\w|\[|\?\.|[=!<>]=|[<>])`)
const OF_RECORD = new RegExp(`^${NAME}$`)
const KEYWORD = /^(typeof|null|undefined|true|false)$/
/** Strings, and patterns where an operand can begin. */
const LITERAL =
  /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|(?<=^\s*|[(!&|,>]\s*)\/(?:[^/\\]|\\.)+\/[a-z]*/g
const WORD = /(?<![\w$.])[a-zA-Z_$][\w$]*/g
const PARAMETERS = /([\w$]+|\([\w$,\s]*\))\s*=>/g
/** A comparison between two operands, or a call of a method. */
const TEST = /[\w)\]]\s*([=!]==?|[<>]=?)\s*[\w([!+-]|[\w)\]]\.\w+\(/

export function kindOf(text: string): SearchKind {
  if (BEGINNING.test(text)) return 'expression'
  const code = codeOf(text)
  const own = new Set(code.match(PARAMETERS)?.flatMap((each) => each.match(WORD) ?? []))
  const words = (code.match(WORD) ?? []).filter((word) => !KEYWORD.test(word) && !own.has(word))
  const isOfRecord = words.length > 0 && words.every((word) => OF_RECORD.test(word))
  return isOfRecord && /^\s*[\w([!+-]/.test(code) && TEST.test(code) ? 'expression' : 'text'
}

export function mayBeExpression(text: string): boolean {
  return TEST.test(codeOf(text))
}

/** With a number in place of each literal, whose letters are no names. */
function codeOf(text: string): string {
  return text.replaceAll(LITERAL, '(0)')
}
