// `samsa completion SHELL` prints the script that enables Tab completion in a shell.
import { ownValue } from '../../../base/own-value.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import type { CommandContext } from '../shared/context.ts'
import { SCRIPTS } from './scripts.ts'

export const completionDeclaration = {
  name: 'completion',
  summary:
    'Print a tab completion script for commands, options, topics, groups and subjects. To enable it, ' +
    'add the example line for your shell to ~/.bashrc, ~/.zshrc or ' +
    '~/.config/fish/config.fish',
  operands: ['bash|zsh|fish'],
  options: {},
  examples: [
    'eval "$(samsa completion bash)"',
    'source <(samsa completion zsh)',
    'samsa completion fish | source',
  ],
} as const satisfies CommandDeclaration

export function completion(context: CommandContext, words: readonly string[]): number {
  const [shell = ''] = parseArguments(completionDeclaration, words).operands
  const script = ownValue(SCRIPTS, shell)
  if (script === undefined) {
    throw usageFailure(`Unknown shell '${shell}' for samsa completion. Expected bash, zsh or fish.`)
  }
  context.out(script)
  return 0
}
