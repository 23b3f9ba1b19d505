// Tests the command lines that arrive from PowerShell, without `--` and with spaces for commas.
import { expect, test } from 'vitest'
import { runCommand } from '../../../src/cli/commands.ts'
import { exerciseDeclaration } from '../../../src/cli/exercise/command.ts'
import { splitCommand } from '../../../src/cli/shared/child-command.ts'
import { bootstrapOf } from '../../../src/cli/shared/connection.ts'
import { fakeContext } from '../fake-context.ts'

async function run(line: string) {
  const commands: string[] = []
  const context = fakeContext({ run: async (words) => (commands.push(words.join(' ')), 0) })
  const exitCode = await runCommand(context, line.split(' '))
  return { exitCode, commands, ...context.printed }
}

test.each([
  ['--env ADDRESS', 'node app.js'],
  ['--shared -t a:1', 'pytest -s -h --maxfail=1'],
  ['--topic=a', 'npm test -- --port 1'],
  ['--', 'pytest --trace -- x'],
])('samsa run %s starts %s', async (own, command) => {
  expect(await run(`run ${own} ${command}`)).toMatchObject({ exitCode: 0, commands: [command] })
})

test.each([
  ['run npm test --chaos', /whether --chaos is an option of Samsa or of npm.*PowerShell/],
  ['run --topic a b -- npm test', /Unexpected argument 'b'.*PowerShell/],
  ['run --topik a -- npm test', /Did you mean --topic/],
  ['run --topik a npm test', /Did you mean --topic/],
  ['exercise check 1 node main.js --timeout=5', /whether --timeout/],
])('rejects %s', async (line, message) => {
  const error = expect.stringMatching(message)
  expect(await run(line)).toMatchObject({ exitCode: 2, commands: [], error })
})

test.each(['run -h npm test --chaos', 'exercise check 1 --help'])(
  '%s prints help',
  async (line) => {
    expect((await run(line)).out).toContain('Usage:')
  },
)

test("an exercise's command starts after its name", () => {
  const [own, command] = [
    ['check', '2', '--timeout', '5'],
    ['python3', '-u', 'main.py'],
  ]
  expect(splitCommand(exerciseDeclaration, [...own, ...command])).toEqual({ own, command })
})

test.each(['a:1 b:2', ' a:1 , b:2 '])("'%s' has two bootstrap servers", (text) => {
  expect(bootstrapOf(text)).toEqual([
    { host: 'a', port: 1 },
    { host: 'b', port: 2 },
  ])
})
