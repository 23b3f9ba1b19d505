// Splits and quotes words for bash. Unlike zsh and fish, bash passes words with their quotes, also
// splits them at `:` and `=`, and inserts a completion into the command line without quoting it.

export interface BashLine {
  /** The words without their quotes. The last one is being typed and may be empty. */
  readonly words: readonly string[]
  /** The quote that is still open at the end of the line, or ''. */
  readonly openQuote: string
  /** Set if the last word is the file of a redirection, such as `< orders.txt`. */
  readonly isRedirection?: true
}

/**
 * Splits a command line into words and removes their quotes. Nothing is expanded. Complete
 * redirections are left out.
 */
export function splitBashLine(line: string): BashLine {
  const words: string[] = []
  let word: string | undefined
  let openQuote = ''
  let isRedirection = false
  for (let at = 0; at < line.length; at++) {
    const char = line[at]!
    if (char === '\\' && openQuote !== "'") {
      const next = line[++at] ?? ''
      const isLiteral = openQuote === '"' && !'$`"\\\n'.includes(next)
      if (next !== '\n') word = (word ?? '') + (isLiteral ? char : '') + next
    } else if (char === openQuote) openQuote = ''
    else if (openQuote === '' && (char === '"' || char === "'")) {
      openQuote = char
      word ??= ''
    } else if (openQuote === '' && ' \t\n<>'.includes(char)) {
      const isOperator = char === '<' || char === '>'
      const isDescriptor = isOperator && /^(\d+|&)$/.test(word ?? '')
      if (word !== undefined && !isRedirection && !isDescriptor) words.push(word)
      isRedirection = isOperator || (isRedirection && word === undefined)
      word = undefined
    } else word = (word ?? '') + char
  }
  return { words: [...words, word ?? ''], openQuote, ...(isRedirection && { isRedirection }) }
}

/**
 * Returns the quoted texts that may replace `replaced`, which is the end of `line` that bash is
 * completing. Each of `candidates` is a whole word.
 */
export function bashReplacements(
  line: string,
  replaced: string,
  candidates: readonly string[],
): string[] {
  if (!line.endsWith(replaced)) return []
  const typed = splitBashLine(line).words.at(-1)!
  const kept = splitBashLine(line.slice(0, line.length - replaced.length))
  const texts = candidates
    .filter((candidate) => candidate.startsWith(typed))
    .map((candidate) => candidate.slice(kept.words.at(-1)!.length))
  if (kept.openQuote === '') return texts.map((text) => text.replace(SPECIAL, '\\$&'))
  // Bash adds and removes quotes around the text, so an escape inside quotes is not reliable.
  const special = kept.openQuote === '"' ? /["$`\\!]/ : /'/
  return texts.filter((text) => !special.test(text))
}

/** The printable ASCII characters that must be escaped in an unquoted word. */
const SPECIAL = /[ !"#$&'()*;<>?[\\\]^`{|}~]/g
