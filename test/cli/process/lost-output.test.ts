// Checks what a process still prints, and leaves behind, if its reader is late or shares a terminal.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { expect, onTestFinished, test, type TestContext } from 'vitest'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { skipWithout, skipWithoutPrograms } from '../../support/platform.ts'
import { programAroundMain, scratchDirectory } from '../../support/samsa-process.ts'
import { sourceProgram, startSource } from '../../support/source-process.ts'

const LIFE = "import * as life from './src/cli/process/process-life.ts'\n"

async function bundled(script: string): Promise<string> {
  const program = path.join(scratchDirectory(), 'program.cjs')
  writeFileSync(program, await sourceProgram(script))
  return program
}

/** Runs a Python `driver` that has a pseudo-terminal, and `command` to start `program`. */
async function onTerminal(context: TestContext, program: string, driver: string) {
  skipWithout(context, '/proc')
  skipWithoutPrograms(context, 'python3')
  const setup = `
import os, pty, select, subprocess, sys, termios, tty
from subprocess import PIPE, Popen
command, (master, slave) = sys.argv[1:], pty.openpty()
def shown(end):
    text = b''
    while not text.endswith(b'.end'): text += os.read(end, 65536)
    print(text[:-4].decode(), end='')`
  const words = ['-c', setup + driver, process.execPath, program]
  return (await promisify(execFile)('python3', words, { timeout: 100_000 })).stdout
}

test('the reason for a failed start waits for a second process that is late', async (context) => {
  // The writer is paused until every timer of the exit has fired.
  const script = `${LIFE}
    import children from 'node:child_process'
    const { spawn } = children
    let writer
    children.spawn = (...words) => ((writer = spawn(...words)).kill('SIGSTOP'), writer)
    life.limitLog({ hasResults: true })
    life.printError('samsa: Port 9092 is taken')
    process.exitCode = 1
    life.abandonUnreadLog()
    for (const name of ['setTimeout', 'setInterval']) {
      const real = globalThis[name]
      globalThis[name] = (run) => real(() => (run(), writer.kill('SIGCONT')), 1)
    }`
  // Node cannot reopen a master, as it cannot reopen another user's terminal.
  const driver = `
tty.setraw(slave)
print(subprocess.call(command, stdout=master, stderr=master))
os.write(master, b'.end')
shown(slave)`
  expect(await onTerminal(context, await bundled(script), driver)).toBe(
    '1\nsamsa: Port 9092 is taken',
  )
})

sampledTest(6).for([
  ['exits', '', /^True 0\n$/],
  ['has an exit listener', "process.on('exit', () => execSync('true'))", /^True 0\n$/],
  ['prints at its exit', "process.on('exit', () => writeSync(2, 'bye'))", /^True 0\nbye$/],
  ['crashes at its exit', "process.on('exit', () => { throw new Error('a bug') })", /Error: a bug/],
  ['calls process.exit', 'process.exit(3)', /^True 3\n$/],
  ['crashes', 'throw new Error("a bug")', /Error: a bug/],
] as const)('a command that %s in a pipeline with a pager', async ([, last, expected], context) => {
  const script = `
    const { execSync } = require('node:child_process')
    const { writeSync } = require('node:fs')
    process.argv[2] = '--version'
    main().then(() => process.stdin.resume().on('end', () => { ${last} }))`
  const driver = `
normal = termios.tcgetattr(slave)
tty.setraw(slave)
child = Popen(command, stdin=PIPE, stdout=PIPE, stderr=slave)
child.stdout.readline()
termios.tcsetattr(slave, termios.TCSANOW, normal)
child.communicate()
print(termios.tcgetattr(slave) == normal, child.returncode, flush=True)
os.write(slave, b'.end')
shown(master)`
  expect(await onTerminal(context, await programAroundMain(script), driver)).toMatch(expected)
})

fullTest(
  'samsa run in a pipeline restores a terminal that its command left raw',
  async (context) => {
    const script = `
    process.argv.push('run', '--', 'sh', '-c', 'stty raw -echo; exit 3')
    main()`
    const driver = `
normal = termios.tcgetattr(slave)
print(subprocess.run(command, stdin=slave, stdout=PIPE, stderr=PIPE).returncode)
print(termios.tcgetattr(slave) == normal)`
    expect(await onTerminal(context, await programAroundMain(script), driver)).toBe('3\nTrue\n')
  },
)

test('counts the dropped lines of an unread log, and keeps room for an error', async (context) => {
  skipWithout(context, 'signals')
  const script = `${LIFE}
    life.limitLog({ hasResults: true })
    for (let i = 0; i < 10_000; i++) life.logLine('x'.repeat(1000) + '\\n')
    life.printError('samsa: The reason\\n')`
  const program = await bundled(script)
  // The reader starts when the program has written everything.
  const shell =
    '"$0" -r "$1" -e "fs.writeSync(3, os.EOL)" 2>&1 3>"$1.done" | { read _ <"$1.done"; cat; }'
  const words = ['-c', `mkfifo "$1.done"; ${shell}`, process.execPath, program]
  const { stdout } = await promisify(execFile)('sh', words, { maxBuffer: 2e7 })
  const lines = stdout.trimEnd().split('\n')
  const dropped = 10_000 - (lines.length - 2)
  expect(lines.slice(-2)).toEqual([
    `samsa: Dropped ${dropped} of the log's lines, because the output was not read.`,
    'samsa: The reason',
  ])
})

test('counts the dropped lines when the reader resumes, and keeps standard output clean', async () => {
  const script = `${LIFE}
    life.limitLog()
    life.logLine('x'.repeat(20_000_000))
    life.logLine('one\\ntwo\\n')`
  const child = await startSource(script, ['ignore', 'pipe', 'pipe'])
  const [out, error] = await Promise.all([text(child.stdout!), text(child.stderr!)])
  expect([out.length, error]).toEqual([20_000_000, expect.stringMatching(/^samsa: Dropped 2 of/)])
})

test('does not use the synchronous writes that Node installs for a pipe on Windows', async () => {
  const script = `${LIFE}
    process.stdout._write = () => process.exit(3)
    Object.defineProperty(process, 'platform', { value: 'win32' })
    life.limitLog()
    life.logLine('line')`
  const child = await startSource(script, ['ignore', 'pipe', 'inherit'])
  expect(await text(child.stdout!)).toBe('line')
})

fullTest('SIGTERM ends a command that has finished and waits for its reader', async (context) => {
  skipWithout(context, 'signals')
  const script = `${LIFE}
    life.stopSignal()
    life.limitLog({ hasResults: true })
    life.logLine('x'.repeat(3_000_000))
    process.exitCode = 7
    life.abandonUnreadLog()
    life.printError('finished')`
  const child = await startSource(script, ['ignore', 'pipe', 'pipe'])
  onTestFinished(() => void child.kill('SIGKILL'))
  await once(child.stderr!, 'data')
  child.kill('SIGTERM')
  expect(await once(child, 'exit')).toEqual([7, null])
})
