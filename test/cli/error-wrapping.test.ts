// Tests that a command's error is wrapped at words on a terminal, and nowhere else.
import { expect, test } from 'vitest'
import { runCommand } from '../../src/cli/commands.ts'
import { errorText } from '../../src/cli/shared/error-text.ts'
import { fakeContext } from './fake-context.ts'

async function errorOf(line: string, columns: number, isErrorTerminal = true) {
  const context = fakeContext({ isErrorTerminal, screen: () => ({ rows: 24, columns }) })
  await runCommand(context, line.split(' '))
  return context.printed.error
}

test.each([
  ['example run nothing-like-this', "'bin/samsa example'"],
  ['run', 'bin/samsa run -- npm test'],
])('wraps the error of "%s" at every width, but not inside its command', async (line, command) => {
  const plain = await errorOf(line, 30, false)
  expect(plain.trimEnd()).not.toContain('\n')
  for (let columns = 30; columns < 100; columns++) {
    const wrapped = await errorOf(line, columns)
    expect(wrapped.trimEnd().replaceAll('\n', ' ')).toBe(plain.trimEnd())
    expect(wrapped).toContain(command)
    expect(wrapped.split('\n').filter(({ length }) => length > columns)).toEqual([])
  }
})

test.each([
  ['samsa export --schema-registry', 'bin/samsa export --schema-registry'],
  ["'samsa groups reset 'my group' --to 0'", "'bin/samsa groups reset 'my group' --to 0'"],
  ['"two  spaces"'],
  ['/Users/Jane Doe/My  Project'],
  [String.raw`C:\Users\Jane Doe\My Project`],
])('keeps %s whole at every width', (text, expected = text) => {
  for (let columns = 30; columns < 100; columns++) {
    const context = fakeContext({ isErrorTerminal: true, screen: () => ({ rows: 24, columns }) })
    const message = `This is not possible with the given value, so use ${text} and try it again.`
    expect(errorText(context, message)).toContain(expected)
  }
})
