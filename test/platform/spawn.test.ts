import childProcess from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest'
import { runProgram } from '../../src/cli/process/child.ts'
import { commandSpawner, type SpawnCommand } from '../../src/platform/spawn.ts'

const root = mkdtempSync(path.join(tmpdir(), 'samsa-spawn-'))
const folder = path.join(root, 'Program Files')
const executable = path.join(folder, 'pytest.exe')
const batchFile = path.join(folder, 'npm.cmd')
let spawnOnWindows: SpawnCommand

beforeAll(async () => {
  mkdirSync(folder)
  for (const file of [executable, batchFile]) writeFileSync(file, '')
  // cross-spawn reads the platform once, when it is loaded.
  const platform = Object.getOwnPropertyDescriptor(process, 'platform')!
  Object.defineProperty(process, 'platform', { value: 'win32' })
  try {
    spawnOnWindows = await commandSpawner('win32')
  } finally {
    Object.defineProperty(process, 'platform', platform)
  }
})
afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})
afterAll(() => rmSync(root, { recursive: true }))

/** Returns the arguments with which Node's `spawn` is called. */
function spawned(...words: string[]) {
  const spawn = vi.spyOn(childProcess, 'spawn').mockReturnValue(new childProcess.ChildProcess())
  syncBuiltinESMExports()
  spawnOnWindows(words, {})
  return spawn.mock.lastCall!
}

test('on Windows an executable is started without a shell', () => {
  const args = ['-k', 'a and b', 'x|y', '%PATH%', '']
  expect(spawned(executable, ...args)).toEqual([executable, args, {}])
  expect(spawned(executable)).toEqual([executable, [], {}])
})

test('on Windows a batch file gets each argument quoted for cmd.exe', () => {
  const [shell, args, options] = spawned(batchFile, 'a and b', 'x|y', 'say "hi"')
  expect(shell).toMatch(/cmd\.exe$/i)
  expect(args.at(-1)).toBe(`""${batchFile}" "a and b" "x|y" "say ""hi""""`)
  expect(options).toEqual({ windowsVerbatimArguments: true })
})

test('on Windows, runs a single argument that is not a program as a shell command', () => {
  expect(spawned('npm ci && npm test')).toEqual(['npm ci && npm test', { shell: true }])
})

test('on Windows a line break in an argument of a batch file is reported', async () => {
  await expect(
    runProgram([batchFile, 'a\nb'], {}, undefined, { platform: 'win32' }),
  ).rejects.toThrow(/Cannot run .*npm\.cmd: .*line breaks/)
})
