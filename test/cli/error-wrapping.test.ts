// Tests that a command's error is wrapped at words on a terminal, and nowhere else.
import { expect, test } from 'vitest'
import { runCommand } from '../../src/cli/commands.ts'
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
