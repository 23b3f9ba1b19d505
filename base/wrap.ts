// Breaks text into lines for a terminal.

export const TERMINAL_COLUMNS = 80

/** Wraps `text` at spaces into lines of at most `width` columns. A longer word is not split. */
export function wrapText(text: string, width = TERMINAL_COLUMNS): string[] {
  return wrapWords(text.split(' '), width)
}

/** Joins words, which may contain spaces themselves, into lines of at most `width` columns. */
export function wrapWords(words: readonly string[], width: number): string[] {
  const lines: string[] = []
  for (const word of words) {
    const last = lines.at(-1)
    if (last === undefined || last.length + 1 + word.length > width) lines.push(word)
    else lines[lines.length - 1] = `${last} ${word}`
  }
  return lines
}
