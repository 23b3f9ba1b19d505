import { expect, test } from 'vitest'
import { LogReader, MAX_LOG_BYTES, withSizeLimit } from '../../../src/cli/shared/background-log.ts'
import { logs } from '../../../src/cli/background/logs.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { type FakeContext, fakeContext } from '../fake-context.ts'

const LOG = '/data/samsa.log'

function withLog(text: string, context: FakeContext = fakeContext()) {
  context.addFile(LOG, text)
  const append = (line: string): void => {
    const file = context.fs.open(LOG, 'read-write')
    file.write(Buffer.from(line), 0, Buffer.byteLength(line), file.size())
    file.close()
  }
  return { context, fs: context.fs, append }
}

test('keeps two files of limited size, and a reader misses no line', () => {
  const { fs, append } = withLog('')
  const write = withSizeLimit(fs, '/data', append)
  const reader = new LogReader(fs, '/data')
  const lines = Array.from({ length: 14 }, (_, i) => `${i}${'.'.repeat(MAX_LOG_BYTES / 5)}\n`)
  let read = ''
  for (const [i, line] of lines.entries()) {
    write(line)
    if (i % 2 === 1) read += reader.read()
  }
  expect(read === lines.join('')).toBe(true)
  expect(fs.readdir('/data').toSorted()).toEqual(['samsa.log', 'samsa.log.1'])
  expect(fs.stat(LOG)?.size).toBe(lines.slice(10).join('').length)
  expect(fs.stat(`${LOG}.1`)?.size).toBe(lines.slice(5, 10).join('').length)
})

test('truncates a full log even if the copy fails', () => {
  const { fs, append } = withLog('.'.repeat(MAX_LOG_BYTES))
  fs.mkdir(`${LOG}.1.tmp`)
  withSizeLimit(fs, '/data', append)('next\n')
  expect(fs.stat(LOG)?.size).toBe(5)
})

test('a reader holds back a line until it is complete', () => {
  const { fs, append } = withLog('one\ntw')
  const reader = new LogReader(fs, '/data')
  expect(reader.read()).toBe('one\n')
  append('ö\n')
  expect(reader.read()).toBe('twö\n')
})

test.each([
  [[], 'a\nb\nc\n'],
  [['--tail', '2'], 'b\nc\n'],
  [['--tail', '9'], 'a\nb\nc\n'],
  [['--tail', '0'], ''],
])('logs %j reads both files', async (words, expected) => {
  const { context } = withLog('c\n')
  context.addFile(`${LOG}.1`, 'a\nb\n')
  expect(await logs(context, ['--data-dir', '/data', ...words])).toBe(0)
  expect(context.printed.out).toBe(expected)
})

test('logs --follow prints new lines until Ctrl-C', async () => {
  const steps = [() => append('new\n'), () => context.signal('SIGINT')]
  const pause = async () => steps.shift()?.()
  const { context, append } = withLog('old\n', fakeContext({ pause }))
  expect(await logs(context, ['-d', '/data', '--follow'])).toBe(0)
  expect(context.printed.out).toBe('old\nnew\n')
})

test.each([
  ['logs verify data', 2, "run 'bin/samsa log verify'"],
  ['logs -d /none', 1, "use 'bin/samsa log' for"],
  ['logs --tail x', 2, "Invalid value 'x' for --tail"],
  ['log', 2, "run 'bin/samsa logs' instead"],
  ['log -f', 2, "run 'bin/samsa logs' instead"],
])('samsa %s says what to do', async (line, exitCode, advice) => {
  const context = fakeContext()
  expect(await runCommand(context, line.split(' '))).toBe(exitCode)
  expect(context.printed.error).toContain(advice)
})
