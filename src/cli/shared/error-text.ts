// Formats the error with which a command fails.
import { printableLines } from '../../../base/printable.ts'
import { wrapWords } from '../../../base/wrap.ts'
import type { CommandContext } from './context.ts'
import { withProgramName } from './hints.ts'

/** Users copy commands and quoted values, so each counts as one word. */
const WORD = new RegExp(
  [
    /(?<=: )samsa .*/,
    // A command in quotes can have quoted arguments.
    /'(?: '[^']*'|[^'])*'\S*/,
    /"[^"]*"\S*/,
    /\S*samsa \S+(?: --\S+)*/,
    /\S+/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
)
/** An indented line, or one that may have a path, whose spaces look like those between words. */
const VERBATIM_LINE = /^\s|[/\\]/

/** On a terminal, a line of prose that would not fit is wrapped at words. */
export function errorText(context: CommandContext, message: string, prefix = 'samsa: '): string {
  const { program, isErrorTerminal } = context
  const columns = isErrorTerminal ? context.screen().columns || Infinity : Infinity
  const lines = `${prefix}${printableLines(message)}`.split('\n').flatMap((line) => {
    const whole = withProgramName(line, program)
    if (whole.length <= columns || VERBATIM_LINE.test(line)) return whole
    const words = Array.from(line.matchAll(WORD), ([word]) => withProgramName(word, program))
    return wrapWords(words, columns)
  })
  return `${lines.join('\n')}\n`
}
