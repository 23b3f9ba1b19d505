// Breaks text into lines for a terminal.

export const TERMINAL_COLUMNS = 80

/** Wraps `text` at spaces into lines of at most `width` columns. A longer word is not split. */
export function wrapText(text: string, width = TERMINAL_COLUMNS): string[] {
  const lines: string[] = []
  for (const word of text.split(' ')) {
    const last = lines.at(-1)
    if (last === undefined || last.length + 1 + word.length > width) lines.push(word)
    else lines[lines.length - 1] = `${last} ${word}`
  }
  return lines
}
