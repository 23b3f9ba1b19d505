// Formats the error with which a command fails.
import { printableLines } from '../../../base/printable.ts'
import { wrapWords } from '../../../base/wrap.ts'
import type { CommandContext } from './context.ts'
import { withProgramName } from './hints.ts'
import { screenSize } from './screen.ts'

/** Users copy a command in quotes or at the end of a line, so it counts as one word. */
const WORD = /(?<=: )samsa .*|'[^']*'\S*|\S+/g

/** On a terminal, a line that would not fit is wrapped at words, unless it is indented. */
export function errorText(context: CommandContext, message: string): string {
  const { program, isErrorTerminal } = context
  const columns = isErrorTerminal === true ? screenSize(context).columns || Infinity : Infinity
  const lines = `samsa: ${printableLines(message)}`.split('\n').flatMap((line) => {
    const whole = withProgramName(line, program)
    if (whole.length <= columns || /^\s/.test(line)) return whole
    const words = Array.from(line.matchAll(WORD), ([word]) => withProgramName(word, program))
    return wrapWords(words, columns)
  })
  return `${lines.join('\n')}\n`
}
