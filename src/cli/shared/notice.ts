// Formats Samsa's own messages, so that they stand out in the output of another program.
import { TERMINAL_COLUMNS, wrapText } from '../../../base/wrap.ts'

const PREFIX = 'samsa: '

export function notice(text: string): string {
  const lines = wrapText(text, TERMINAL_COLUMNS - PREFIX.length)
  return `${PREFIX}${lines.join(`\n${' '.repeat(PREFIX.length)}`)}\n`
}
