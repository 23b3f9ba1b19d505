import { spawn } from 'node:child_process'
import { expect, onTestFinished, test } from 'vitest'
import { runCommand } from '../../../src/cli/commands.ts'
import { localPrograms } from '../../../src/platform/programs.ts'
import { takenPortOf } from '../../../src/cli/shared/port-holder.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { skipWithout } from '../../support/platform.ts'
import { firstOutput } from '../../support/source-process.ts'
import { fakeContext } from '../fake-context.ts'

const LISTENER = `const server = require('net').createServer()
  server.listen(0, '127.0.0.1', () => process.stdout.write(String(server.address().port)))`

test.for([[['--no-console', '--port']], [['--no-console', '--port', '0', '--control-port']]])(
  'start %j names the process that holds the port, without its options',
  async ([words], context) => {
    skipWithout(context, '/proc')
    const holder = spawn(process.execPath, ['-e', LISTENER, 'secret'])
    onTestFinished(() => void holder.kill())
    const port = await firstOutput(holder)
    const command = fakeContext({ programs: async () => localPrograms() })
    expect(await runCommand(command, ['start', '--memory', ...words!, port])).toBe(1)
    expect(command.printed.error.split('\n').slice(1)).toEqual([
      `Port ${port} is held by process ${holder.pid} (${process.execPath}).`,
      '',
    ])
  },
)

test.each([
  [{ command: '/my tools/node /my old app/a.js secret' }, '/my tools/node /my old app/a.js'],
  [{ command: '/my tools/node --password secret' }, '/my tools/node'],
  [{ command: 'node b c.js secret', words: ['node', 'b c.js', 'secret'] }, 'node b c.js'],
  [{ command: 'npm start secret', words: ['npm start secret'] }, 'npm start'],
])('shows whole paths, and nothing after the script: %j', async (holder, shown) => {
  const listeningOn = async () => ({ pid: 7, parent: 1, startTime: '', ...holder })
  const context = fakeContext({
    programs: async () => Object.assign(localPrograms(), { listeningOn }),
  })
  for (const file of ['/my tools/node', '/my old app/a.js']) context.addFile(file, '')
  const failure = new StartFailure('', 1, { code: 'EADDRINUSE', port: 9 })
  expect(await takenPortOf(context, failure)).toEqual({ port: 9, holder: `process 7 (${shown})` })
})
