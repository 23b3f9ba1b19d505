// Quotes the words of commands that users copy into a terminal.

/**
 * Quotes a word if the platform's shells would split or change it. On Windows it uses double
 * quotes, the only kind that all shells there accept. Variables are still expanded inside them.
 */
export function quoteForShell(platform: NodeJS.Platform, text: string): string {
  if (platform !== 'win32') return posixWord(text)
  if (/^[\w./:+=-]+$/u.test(text)) return text
  // Backslashes are doubled only before a quote, including the closing one. PowerShell does not
  // accept an escaped quote in this form, and no other form works in all three shells.
  return `"${text.replaceAll(/(\\*)"/g, '$1$1\\"').replace(/\\+$/, '$&$&')}"`
}

/** Quotes a word for a `sh` script. */
export function posixWord(text: string): string {
  return /^[\w./:@%+,=-]+$/u.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`
}
