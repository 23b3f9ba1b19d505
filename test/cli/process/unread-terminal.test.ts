// Runs a process that logs on a pseudo-terminal whose reader is slow, paused or absent.
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { fullTest } from '../../support/full-test.ts'
import { skipWithout, skipWithoutPrograms } from '../../support/platform.ts'
import { sourceProgram } from '../../support/source-process.ts'

const LINES = 20_000

/** Writes more than a terminal buffers, to both streams in turn, and then reports on a pipe. */
const LOGGER = `
  import { spawnSync } from 'node:child_process'
  import { writeSync } from 'node:fs'
  import * as life from './src/cli/process/process-life.ts'
  life.watchOutput()
  life.limitLog({ hasResults: process.argv[3] === 'results' })
  // Node makes the descriptors that a child inherits blocking.
  spawnSync('true', { stdio: 'inherit' })
  const alive = setInterval(() => undefined, 1000)
  life.stopSignal().then(() => {
    clearInterval(alive)
    process.exitCode = 7
    life.abandonUnreadLog()
  })
  for (let i = 0; i < ${LINES}; i++) (i % 2 ? life.printError : life.logLine)(i + ' é'.padEnd(40) + '\\n')
  setImmediate(() => writeSync(Number(process.argv[2]), 'served'))`

/** Prints the exit code, whether the shell's terminal is unchanged, and the text that it read. */
const TERMINAL = `
import json, os, pty, signal, subprocess, sys, termios
node, program, access, action = sys.argv[1:]
ours, theirs = os.pipe() if access == 'pipe' else pty.openpty()
# Node cannot reopen a master, as it cannot reopen another user's terminal.
if access == 'shared':
    import tty
    tty.setraw(theirs)
    ours, theirs = theirs, ours
state = lambda: access == 'pipe' or (os.get_blocking(theirs), termios.tcgetattr(theirs))
before = state()
if action == 'pause': termios.tcflow(theirs, termios.TCOOFF)
report, reporter = os.pipe()
child = subprocess.Popen([node, program, str(reporter), action], stdin=theirs, stdout=theirs,
    stderr=theirs, pass_fds=[reporter], start_new_session=True)
os.close(reporter)
def give_up(*_):
    os.killpg(child.pid, signal.SIGKILL)
    sys.exit('The process is blocked.')
signal.signal(signal.SIGALRM, give_up)
signal.alarm(100)
assert os.read(report, 6) == b'served'
during, text = state(), b''
if action == 'pause':
    termios.tcflow(theirs, termios.TCOON)
    while text.count(b'\\n') < ${LINES}: text += os.read(ours, 65536)
if action == 'kill': os.killpg(child.pid, signal.SIGKILL)
else: child.terminate()
print(json.dumps([child.wait(), before == during == state(), text.decode()]))`

const home = mkdtempSync(path.join(tmpdir(), 'samsa-terminal-'))
const program = path.join(home, 'logger.cjs')
beforeAll(async () => writeFileSync(program, await sourceProgram(LOGGER)))
afterAll(() => rmSync(home, { recursive: true }))
beforeEach((context) => {
  skipWithout(context, '/proc')
  skipWithoutPrograms(context, 'python3')
})

async function runOn(access: string, action: string): Promise<[number, boolean, string]> {
  const words = ['-c', TERMINAL, process.execPath, program, access, action]
  return JSON.parse((await promisify(execFile)('python3', words, { maxBuffer: 1e7 })).stdout)
}

fullTest('an unread pipe does not block after another process has inherited it', async () => {
  expect(await runOn('pipe', 'log')).toEqual([7, true, ''])
})

describe.for(['own', 'shared'])('with its %s descriptor of the terminal', (access) => {
  const run = (action: string) => runOn(access, action)

  fullTest.for(['log', 'results'])('a command exits on SIGTERM with unread %s', async (kind) => {
    expect(await run(kind)).toEqual([7, true, ''])
  })

  test('SIGKILL leaves the terminal as it was', async () => {
    expect(await run('kill')).toEqual([-9, true, ''])
  })

  fullTest('a paused terminal gets all lines in order when it resumes', async () => {
    const [exitCode, isUnchanged, text] = await run('pause')
    expect([exitCode, isUnchanged]).toEqual([7, true])
    const lines = text.trimEnd().split(/\s*\n/)
    expect(lines).toEqual(Array.from({ length: LINES }, (_, i) => `${i} é`))
  })
})
