// A command of `samsa env` gets each signal once, whether the terminal or a script has sent it.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect } from 'vitest'
import { sampledTest } from '../../support/full-test.ts'
import { skipWithout, skipWithoutPrograms } from '../../support/platform.ts'
import { samsaProgram, scratchDirectory } from '../../support/samsa-process.ts'

/** Prints each signal, and exits with 7 at SIGTERM. */
const APPLICATION = `
  for (const name of ['SIGINT', 'SIGQUIT']) process.on(name, () => console.log(name))
  process.on('SIGTERM', () => process.exit(7))
  setInterval(() => undefined, 1000)
  console.log('ready')`

/** Runs the command as the foreground job of a terminal, and prints its output and exit code. */
const TERMINAL = `
import fcntl, os, pty, signal, subprocess, sys, termios
name, sender, input, *command = sys.argv[1:]
master, terminal = pty.openpty()
def attach():
    os.setsid()
    fcntl.ioctl(terminal, termios.TIOCSCTTY, 0)
job = subprocess.Popen(command, preexec_fn=attach, stdout=subprocess.PIPE, text=True,
                       stdin=terminal if input == 'terminal' else subprocess.DEVNULL)
job.stdout.readline()
if sender == 'terminal': os.write(master, {'SIGINT': b'\\x03', 'SIGQUIT': b'\\x1c'}[name])
else: job.send_signal(getattr(signal, name))
first = job.stdout.readline()
job.terminate()
print(first + job.stdout.read() + str(job.wait()))`

sampledTest(5).for([
  ['SIGINT', 'terminal', 'terminal'],
  ['SIGINT', 'terminal', 'file'],
  ['SIGINT', 'script', 'file'],
  ['SIGQUIT', 'terminal', 'terminal'],
  ['SIGQUIT', 'terminal', 'file'],
  ['SIGQUIT', 'script', 'file'],
])('%s from the %s arrives once, with input from a %s', async (situation, context) => {
  skipWithout(context, 'signals')
  skipWithoutPrograms(context, 'python3')
  const node = process.execPath
  const command = [node, await samsaProgram(), 'env', '--', node, '-e', APPLICATION]
  const env = { ...process.env, SAMSA_RUN_BOOTSTRAP_SERVERS: 'unused:1' }
  const words = ['-c', TERMINAL, ...situation, ...command]
  const { stdout } = await promisify(execFile)('python3', words, { cwd: scratchDirectory(), env })
  expect(stdout).toBe(`${situation[0]}\n7\n`)
})
