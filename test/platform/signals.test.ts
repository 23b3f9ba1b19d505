import { spawn } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { expect, onTestFinished, test, vi } from 'vitest'
import {
  forwardSignals,
  nodeInput,
  nodeSignaller,
  signalChild,
} from '../../src/platform/signals.ts'
import { LOAD_SOURCE } from '../support/source-process.ts'
import { fullTest } from '../support/full-test.ts'

/** A process that behaves like a cluster node on Windows. It reports the end of each pause. */
async function windowsNode() {
  const source = new URL('../../src/platform/signals.ts', import.meta.url)
  const program = `
    const { launcherSignal } = await import(${JSON.stringify(source.href)})
    const stopped = launcherSignal('win32')
    process.on('message', (message) => {
      if (message.signal === 'SIGSTOP' && process.connected) process.send('resumed')
    })
    process.send('ready')
    process.exit((await stopped) === 'SIGTERM' ? 7 : 1)`
  const child = spawn(process.execPath, [LOAD_SOURCE, '--input-type=module', '-e', program], {
    stdio: [nodeInput('win32'), 'ignore', 'inherit', 'ipc'],
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  await once(child, 'message')
  return { child, signal: nodeSignaller('win32', child) }
}

test('on Windows a node pauses, resumes and stops cleanly without a signal', async () => {
  const { child, signal } = await windowsNode()
  const kill = vi.spyOn(process, 'kill')
  // Each pause consumes one resume, so the second one lasts until the launcher's pipe closes.
  signal('SIGSTOP')
  signal('SIGSTOP')
  signal('SIGCONT')
  await once(child, 'message')
  const resumed = once(child, 'message')
  child.stdin!.end()
  await resumed
  signal('SIGTERM')
  expect(await once(child, 'exit')).toEqual([7, null])
  expect(kill).not.toHaveBeenCalled()
})

fullTest('on Windows a paused node does not handle a request to stop', async () => {
  const { child, signal } = await windowsNode()
  const messages: unknown[] = []
  child.on('message', (message) => messages.push(message))
  signal('SIGSTOP')
  signal('SIGSTOP')
  signal('SIGTERM')
  signal('SIGCONT')
  await once(child, 'message')
  signal('SIGKILL')
  expect(await once(child, 'close')).toEqual([null, 'SIGKILL'])
  expect(messages).toEqual(['resumed'])
})

test('a child is signalled by its pid until it has exited', async () => {
  const child = spawn(process.execPath, ['-e', ''])
  const kill = vi.spyOn(process, 'kill').mockReturnValue(true)
  signalChild(child, 'SIGSTOP')
  signalChild(child, 'SIGCONT')
  await once(child, 'exit')
  signalChild(child, 'SIGKILL')
  expect(kill.mock.calls).toEqual([
    [child.pid, 'SIGSTOP'],
    [child.pid, 'SIGCONT'],
  ])
})

test.each([
  ['darwin', ['SIGINT', 'SIGTERM', 'SIGHUP']],
  ['win32', []],
] as const)('on %s, forwards %j', (platform, expected) => {
  const source = new EventEmitter()
  const forwarded: string[] = []
  const signal = (name: string): void => void forwarded.push(name)
  const stop = forwardSignals(platform, source, signal)
  const handled = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGBREAK'].filter((name) => source.emit(name))
  expect(forwarded).toEqual(expected)
  expect(handled).toEqual(expect.arrayContaining(['SIGINT', 'SIGHUP']))
  stop()
  expect(source.eventNames()).toEqual([])
})
