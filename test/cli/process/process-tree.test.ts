// Tests that stopping a command also ends the processes that it has started.
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { expect, test } from 'vitest'
import { runProgram } from '../../../src/cli/process/child.ts'

test("stopping a command ends its child, which would keep the command's output open", async () => {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  // The inner process runs for as long as its connection is open.
  const inner = `require('node:net').connect(${port}, '127.0.0.1')`
  const outer = `require('node:child_process').spawn(process.execPath, ['-e', process.argv[1]])`
  const stopper = new AbortController()
  const words = [process.execPath, '-e', outer, inner]
  const exited = runProgram(words, process.env, stopper.signal)
  const [socket] = await once(server, 'connection')
  const closed = new Promise((resolve) => socket.on('error', resolve).on('close', resolve).resume())
  stopper.abort()
  expect(await exited).not.toBe(0)
  await closed
  server.close()
})
