// The hidden command that the completion scripts run for each Tab. Users save those scripts, so its
// arguments and its output must stay compatible:
//
//   samsa __complete zsh|fish WORD... CURRENT   the words after the program name
//   samsa __complete bash LINE REPLACED         the line up to the cursor, and its end to replace
//
// The first line of the output is `files` or `directories`, which the shell completes itself, or
// `words` or `names`, followed by one candidate per line. For zsh and fish, a word may be followed
// by a tab and its description. For bash, the candidates are filtered and quoted.
import type { CommandContext } from '../shared/context.ts'
import { bashReplacements, splitBashLine } from './bash-line.ts'
import {
  type Choice,
  type DeclaredCommand,
  type Expectation,
  expectationOf,
} from './expectation.ts'

export async function complete(
  context: CommandContext,
  commands: readonly DeclaredCommand[],
  [shell, ...args]: readonly string[],
): Promise<number> {
  const [line = '', replaced = ''] = args
  const bashLine = shell === 'bash' ? splitBashLine(line) : undefined
  const words = bashLine?.words.slice(1) ?? args
  const current = words.at(-1) ?? ''
  const expected: Expectation = bashLine?.isRedirection
    ? { kind: 'files' }
    : await expectationOf(commands, words.slice(0, -1), current)
  let kind: string = expected.kind
  let choices: readonly Choice[] = expected.kind === 'words' ? expected.choices : []
  if ('options' in expected) {
    const { clusterNames } = await import('./cluster-names.ts')
    const names = await clusterNames(context, expected.kind, expected.options)
    kind = 'names'
    choices = names.map((name) => [name, ''])
  }
  const option = /^--[^=]+=/.exec(current)?.[0] ?? ''
  const wholeWords = choices.map(([word]) => option + word)
  const candidates =
    shell === 'bash' ? bashReplacements(line, replaced, wholeWords) : choices.map(withDescription)
  context.out(`${[kind, ...candidates].join('\n')}\n`)
  // The shell waits for the exit, which a pending connection or DNS lookup would delay.
  context.exit(0)
  return 0
}

/**
 * Appends a tab and the description, cut at the end of its first sentence or line, or at a
 * parenthesis such as "(default: 3)".
 */
function withDescription([word, description]: Choice): string {
  return description === '' ? word : `${word}\t${description.split(/\. | \(|\n/)[0]}`
}
