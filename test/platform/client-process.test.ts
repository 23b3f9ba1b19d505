import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setImmediate as nextTick } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { clientProcesses } from '../../src/platform/client-process.ts'
import { ManualClock } from '../broker/machine/manual-clock.ts'

async function watch(open) {
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { port } = server.address() as { port: number }
  const client = open(port)
  const [socket] = await once(server, 'connection')
  onTestFinished(() => void socket.destroy())
  socket.on('error', () => {})
  const clock = new ManualClock()
  const state = clientProcesses(clock)({ local: { port }, remote: { port: socket.remotePort } })
  clock.advance(1000)
  await nextTick()
  return { state, client }
}

test.runIf(process.platform === 'linux').each([
  ['node', ['running', 'exited']],
  ['/usr/bin/socat', ['unknown', 'unknown']],
  ['toxiproxy-server', ['unknown', 'unknown']],
])('the states of %s before and after it is killed are %j', async (argv0, expected) => {
  const { state, client } = await watch((port) =>
    spawn(process.execPath, ['-e', `net.connect(${port}, '127.0.0.1')`], { argv0 }),
  )
  const before = state()
  client.kill('SIGKILL')
  await once(client, 'exit')
  expect([before, state()]).toEqual(expected)
})

test('a connection from this process has an unknown state', async () => {
  const { state } = await watch((port) => connect(port, '127.0.0.1'))
  expect(state()).toBe('unknown')
})
