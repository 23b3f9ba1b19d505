// Separates Samsa's arguments from the command that `samsa run` or `samsa exercise` starts. The `--`
// between them is optional, because PowerShell removes it before it calls npm's samsa.ps1.
import { usageFailure } from '../../../base/start-failure.ts'
import { type CommandDeclaration, parseArguments, tokensOf } from './arguments.ts'

/**
 * The command starts after `--`, or at the first operand that the declaration does not list before
 * its `--`. Throws StartFailure if one of its words may be meant for Samsa.
 */
export function splitCommand(
  declaration: CommandDeclaration,
  words: readonly string[],
): { readonly own: readonly string[]; readonly command: readonly string[] } {
  const dashes = words.includes('--') ? words.indexOf('--') : words.length
  const own = words.slice(0, dashes)
  const operands = tokensOf(declaration, own).filter(({ kind }) => kind === 'positional')
  const start = operands[declaration.operands.indexOf('--')]?.index
  if (start === undefined) return { own, command: words.slice(dashes + 1) }
  const options = own.slice(start).flatMap((word) => /^--[^=]+/.exec(word) ?? [])
  const unclear = options.find((option) => Object.hasOwn(declaration.options, option.slice(2)))
  // An option after `--` cannot start a command, so that `--` is the command's, as in `npm t -- -u`.
  if (unclear === undefined && (words[dashes + 1] ?? '-').startsWith('-')) {
    return { own: words.slice(0, start), command: words.slice(start) }
  }
  // The value of a mistyped option looks like a command, so report that option first.
  parseArguments({ ...declaration, operands: ['[ARGUMENT...]'] }, words.slice(0, start))
  const mistake =
    dashes < words.length
      ? `Unexpected argument '${words[start]}'`
      : `Cannot tell whether ${unclear} is an option of Samsa or of ${words[start]}`
  throw usageFailure(
    `${mistake}. Put Samsa's options first, and the command after --. In PowerShell, write '--' ` +
      'with the quotes.',
  )
}
