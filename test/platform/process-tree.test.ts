// Tests that stopping a command also ends the processes that it has started.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { runProgram } from '../../src/cli/process/child.ts'
import { fullTest } from '../support/full-test.ts'
import { skipWithout, skipWithoutPrograms } from '../support/platform.ts'
import { LOAD_SOURCE } from '../support/source-process.ts'
import { localEnvironment } from '../support/subprocess.ts'

/** Starts a launcher that runs `prelude`, and resolves when its child is running. */
async function startLauncher(prelude = '', options = {}) {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  // The inner process runs for as long as its connection is open.
  const inner = `require('node:net').connect(${port}, '127.0.0.1').on('data', function () { this.end('alive') })`
  const outer = `${prelude};require('node:child_process').spawn(process.execPath, ['-e', process.argv[1]], ${JSON.stringify(options)})`
  const stopper = new AbortController()
  const words = [process.execPath, '-e', outer, inner]
  const others = process.listeners('SIGTERM')
  const exited = runProgram(words, localEnvironment(), stopper.signal)
  const [socket] = await once(server, 'connection')
  const closed = new Promise((resolve) => socket.on('error', resolve).on('close', resolve).resume())
  server.close()
  // A real signal would also reach the test runner's handlers.
  const handler = process.listeners('SIGTERM').find((one) => !others.includes(one))
  return { socket, stopper, exited, closed, terminate: () => handler!('SIGTERM') }
}

fullTest(
  "stopping a command ends its child, which would keep the command's output open",
  async () => {
    const { stopper, exited, closed } = await startLauncher()
    stopper.abort()
    expect(await exited).not.toBe(0)
    await closed
  },
)

fullTest('SIGTERM also ends a child that the command leaves behind', async (context) => {
  skipWithout(context, 'signals')
  const { terminate, exited, closed } = await startLauncher()
  terminate()
  expect(await exited).toBe(143)
  await closed
})

test('a second SIGTERM reaches the child of a command that keeps waiting', async (context) => {
  skipWithout(context, 'signals')
  const { terminate, exited, closed } = await startLauncher("process.on('SIGTERM', () => {})")
  terminate()
  terminate()
  await Promise.all([exited, closed])
})

test('SIGTERM spares a daemon that the command has started', async (context) => {
  skipWithout(context, 'signals')
  const { socket, terminate, exited, closed } = await startLauncher('', { detached: true })
  terminate()
  expect(await exited).toBe(143)
  socket.write('?')
  expect(String(await Promise.race([closed, once(socket, 'data')]))).toBe('alive')
})

fullTest(
  "the command gets SIGTERM when npm's shell exits without passing it on",
  async (context) => {
    skipWithout(context, '/proc')
    skipWithoutPrograms(context, 'sleep')
    const source = new URL('../../src/cli/process/child.ts', import.meta.url)
    const CODE = `import(${JSON.stringify(source)})
    .then(({ runProgram }) => runProgram(['sh', '-c', 'echo >&2; exec sleep 15'], process.env))
    .then((exitCode) => process.stdout.write(String(exitCode)))`
    const script = '"$NODE" --no-warnings "$LOAD_SOURCE" -e "$CODE"; true'
    const env = {
      ...process.env,
      NODE: process.execPath,
      CODE,
      LOAD_SOURCE,
      npm_lifecycle_script: script,
    }
    const shell = spawn('sh', ['-c', script], { env })
    const printed = text(shell.stdout)
    await once(shell.stderr, 'data')
    shell.kill('SIGTERM')
    expect(await printed).toBe('143')
  },
)

fullTest(
  'a program that ends with its parent gets SIGTERM when the parent is killed',
  async (context) => {
    skipWithout(context, 'signals')
    const source = new URL('../../src/cli/process/child.ts', import.meta.url)
    const program = `process.on('SIGTERM', () => (console.log('ended'), process.exit()))
    process.kill(process.ppid, 'SIGUSR2')
    setTimeout(() => {}, 60_000)`
    const words = JSON.stringify([process.execPath, '-e', program])
    const code = `process.on('SIGUSR2', () => process.kill(process.pid, 'SIGKILL'))
    import(${JSON.stringify(source)})
      .then(({ runProgram }) => runProgram(${words}, process.env, undefined, { endsWithParent: true }))`
    const parent = spawn(process.execPath, [LOAD_SOURCE, '-e', code])
    expect(await text(parent.stdout)).toBe('ended\n')
  },
)
