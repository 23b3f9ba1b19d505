// Bash calls the completion function for the file of a redirection too, unlike zsh and fish.
import { expect, test } from 'vitest'
import { runCommand } from '../../../src/cli/commands.ts'
import { fakeContext } from '../fake-context.ts'

test.each([
  ['samsa produce orders < ', '', 'files\n'],
  ['samsa produce orders <ord', 'ord', 'files\n'],
  ['samsa consume orders >> out', 'out', 'files\n'],
  ['samsa groups 2>errors.txt des', 'des', 'words\ndescribe\n'],
  ['samsa groups > "a b" des', 'des', 'words\ndescribe\n'],
  ["samsa produce orders -k '>' --js", '--js', 'words\n--json\n'],
  ['samsa produce orders -k \\> --js', '--js', 'words\n--json\n'],
])('completes %j', async (line, replaced, expected) => {
  const context = fakeContext()
  await runCommand(context, ['__complete', 'bash', line, replaced])
  expect(context.printed.out).toBe(expected)
})
