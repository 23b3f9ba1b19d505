// Sends each action of `samsa cluster` to a launcher that runs in its own process.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { expect, onTestFinished, test } from 'vitest'
import { pause } from '../../../base/clock.ts'
import { clusterPort } from '../../security/running-command.ts'
import { begin } from '../../support/command-line.ts'
import { samsaProgram, scratchDirectory } from '../../support/samsa-process.ts'

test('a node is shown, paused, resumed, killed and restarted', async () => {
  const port = await clusterPort()
  const common = ['--json', '--data-dir', scratchDirectory()]
  const start = ['cluster', 'start', '--nodes', '1', '--port', `${port}`, '--no-console', ...common]
  const launcher = spawn(process.execPath, [await samsaProgram(), ...start], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const closed = once(launcher, 'close')
  onTestFinished(async () => {
    launcher.kill()
    await closed
  })
  const [ready] = await once(createInterface(launcher.stdout), 'line')
  expect(JSON.parse(ready)).toMatchObject({
    event: 'ready',
    nodes: [{ id: 1, address: `localhost:${port}`, state: 'running', votes: true }],
  })

  const send = async (line: string) => {
    const { context, ended } = begin(['cluster', ...line.split(' '), ...common], { pause })
    expect([await ended, context.printed.error]).toEqual([0, ''])
    return JSON.parse(context.printed.out)
  }
  expect(await send('status')).toMatchObject({ controller: { id: 1 } })
  expect(await send('pause 1')).toMatchObject({ event: 'paused', node: 1 })
  expect(await send('resume 1')).toMatchObject({ event: 'resumed', node: 1 })
  expect(await send('kill 1')).toMatchObject({ event: 'killed', node: 1 })
  expect(await send('restart 1')).toMatchObject({ event: 'restarted', node: 1 })
  expect(await send('stop')).toMatchObject({ event: 'stopped' })
  expect(await closed).toEqual([0, null])
})
