// Gives every declared option to actions that do not use it.
import { expect, test } from 'vitest'
import { COMMANDS, runCommand } from '../../../src/cli/commands.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { fakeContext } from '../fake-context.ts'

const LINES = [
  'topics delete t',
  'groups delete g',
  'groups reset g --to-latest',
  'log repair /d --cut',
  'transactions abort x',
  'topics list',
  'topics create t',
  'groups list',
  'log dump /d',
  'log repair /d',
  'transactions describe x',
  'cluster status',
  'storage random-uuid',
  'exercise list',
  'example copy unknown',
]
const declarations = await Promise.all(COMMANDS.map(async (command) => command.declaration?.()))

test.each(LINES)('samsa %s rejects each misplaced option', async (line) => {
  const [command, action] = line.split(' ')
  const { options } = declarations.find((one) => one?.name === command)!
  const misplaced = Object.entries(options).filter(
    ([, one]) => one.actions?.includes(action) === false,
  )
  expect(misplaced).not.toEqual([])
  const run = async (...words) => {
    const context = fakeContext({ network: () => Promise.reject(new StartFailure('Offline.')) })
    return { code: await runCommand(context, [...line.split(' '), ...words]), ...context.printed }
  }
  for (const [name, { type, value }] of misplaced) {
    const argument = value?.includes('=') ? '=a=1' : '=1'
    const result = await run(`--${name}${type === 'string' ? argument : ''}`)
    const error = expect.stringContaining(`does not take --${name},`)
    expect(result).toEqual({ code: command === 'storage' ? 1 : 2, out: '', error })
  }
})

test('options declare only actions that exist, and do not name them in their text', () => {
  for (const { actions = {}, operands, options } of declarations.filter(Boolean)) {
    const known = `${Object.keys(actions).join(' ')} ${operands[0]}`.match(/[\w-]+/g)
    for (const option of Object.values(options)) {
      expect(known).toEqual(expect.arrayContaining([...(option.actions ?? [])]))
      expect(known).not.toContain(/^([a-z-]+)[,:]/.exec(option.doc)?.[1])
    }
  }
})
