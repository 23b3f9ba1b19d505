// Guesses whether a search is plain text or an expression. The console's page has no parser, so
// this only uses heuristics. The user can override the guess.

export type SearchKind = 'text' | 'expression'

const NAME = '(key|value|headers|partition|offset|timestamp|time)'
/** Matches the typical start of an expression, valid or not. Plain text rarely starts this way. */
const EXPRESSION_START = new RegExp(String.raw`^[\s!(]*${NAME}\s*(\.\w|\[|\?\.|[=!<>]=|[<>])`)
const RECORD_FIELD = new RegExp(`^${NAME}$`)
const KEYWORD = /^(typeof|null|undefined|true|false)$/
/**
 * Matches string literals, and regular expression literals in positions where an operand can start.
 */
const LITERAL =
  /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|(?<=^\s*|[(!&|,>]\s*)\/(?:[^/\\]|\\.)+\/[a-z]*/g
const WORD = /(?<![\w$.])[a-zA-Z_$][\w$]*/g
const PARAMETERS = /([\w$]+|\([\w$,\s]*\))\s*=>/g
/** Matches a comparison or a method call. */
const TEST = /[\w)\]]\s*([=!]==?|[<>]=?)\s*[\w([!+-]|[\w)\]]\.\w+\(/
/** Matches a record's field as other query languages use it, such as `key = 'a'`. */
const FOREIGN_TEST = new RegExp(String.raw`\b${NAME}( *=|\.\w| (like|in|is) )| in ${NAME}\b`, 'i')

export function kindOf(text: string): SearchKind {
  if (EXPRESSION_START.test(text)) return 'expression'
  const code = codeOf(text)
  const own = new Set(code.match(PARAMETERS)?.flatMap((each) => each.match(WORD) ?? []))
  const words = (code.match(WORD) ?? []).filter((word) => !KEYWORD.test(word) && !own.has(word))
  const isOfRecord = words.length > 0 && words.every((word) => RECORD_FIELD.test(word))
  return isOfRecord && /^\s*[\w([!+-]/.test(code) && TEST.test(code) ? 'expression' : 'text'
}

export function mayBeExpression(text: string): boolean {
  return TEST.test(codeOf(text)) || FOREIGN_TEST.test(codeOf(text))
}

/**
 * Replaces each literal with a number, so that words inside literals are not mistaken for names.
 */
function codeOf(text: string): string {
  return text.replaceAll(LITERAL, '(0)')
}
