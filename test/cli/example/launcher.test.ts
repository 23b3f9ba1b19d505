// Tests the launcher of the examples with small programs of its own.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { runProgram, startProgram } from '../../../examples/lib/programs.ts'
import { LOAD_SOURCE } from '../../support/source-process.ts'

const PROGRAMS = new URL('../../../examples/lib/programs.ts', import.meta.url)

test('reports the standard error of a setup command that fails', async () => {
  const script = 'console.log("progress"); console.error("no space"); process.exitCode = 3'
  await expect(runProgram('setup', [process.execPath, '-e', script])).rejects.toThrow(
    /^setup exited with code 3\.\nno space$/,
  )
})

test("a library's stack frames do not displace the error of a program that exits", async () => {
  const frames = ['at load (/app/node_modules/tsx/index.js:1:2)', 'at run (node:internal/main:3:4)']
  const stack = Array.from({ length: 20 }, (_, i) => `    ${frames[i % 2]}`)
  const lines = ['fraud.ts:68: Unexpected "="', '    at judge (/app/src/fraud.ts:68:1)', ...stack]
  const script = `console.error(${JSON.stringify(lines.join('\n'))}); process.exitCode = 1`
  const start = startProgram('fraud', [process.execPath, '-e', script], { ready: /is running/ })
  await expect(start).rejects.toThrow(
    `fraud exited with code 1. Its last lines:\n  ${lines[0]}\n  ${lines[1]}`,
  )
})

test('a setup command ends when the launcher is killed', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  // The command runs for as long as its connection is open.
  const setup = `net.connect(${(server.address() as AddressInfo).port}, '127.0.0.1').resume()`
  const script = `import { runProgram } from ${JSON.stringify(PROGRAMS)}
    await runProgram('setup', ${JSON.stringify([process.execPath, '-e', setup])})`
  const launcher = spawn(process.execPath, [LOAD_SOURCE, '--input-type=module', '-e', script])
  const [socket] = (await once(server, 'connection')) as [Socket]
  onTestFinished(() => void socket.destroy())

  const closed = new Promise((resolve) => socket.once('error', resolve).once('close', resolve))
  launcher.kill('SIGKILL')
  await closed
  expect(socket.destroyed).toBe(true)
})
