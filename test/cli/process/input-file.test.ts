import { spawnSync } from 'node:child_process'
import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

const MODULE = new URL('../../../src/cli/process/input-file.ts', import.meta.url)
const PROGRAM = `
  import { inputFile, standardInput } from ${JSON.stringify(MODULE.href)}
  for (const input of [inputFile(), inputFile(), standardInput()])
    for await (const chunk of input) process.stdout.write(chunk)`

test('every reading of a redirected file starts where the shell has stopped reading', () => {
  const directory = mkdtempSync(join(tmpdir(), 'samsa-input-'))
  writeFileSync(join(directory, 'input'), 'title\nrow\n')
  const file = openSync(join(directory, 'input'), 'r')
  onTestFinished(() => {
    closeSync(file)
    rmSync(directory, { recursive: true })
  })
  readSync(file, Buffer.alloc('title\n'.length))
  const { stdout, stderr } = spawnSync(
    process.execPath,
    ['--input-type=module', '--eval', PROGRAM],
    { stdio: [file, 'pipe', 'pipe'], encoding: 'utf8' },
  )
  expect(stdout, stderr).toBe('row\n'.repeat(3))
})

test('reads an input without file information as a stream, as under Wine', () => {
  const program = `
    import fs from 'node:fs'
    import { syncBuiltinESMExports } from 'node:module'
    import { inputFile, standardInput } from ${JSON.stringify(MODULE.href)}
    fs.fstatSync = () => { throw Object.assign(new Error('fstat'), { code: 'EBADF' }) }
    syncBuiltinESMExports()
    process.stdout.write(inputFile() + ' ')
    for await (const chunk of standardInput()) process.stdout.write(chunk)`
  const { stdout, stderr } = spawnSync(
    process.execPath,
    ['--input-type=module', '--eval', program],
    { input: 'row\n', encoding: 'utf8' },
  )
  expect(stdout, stderr).toBe('undefined row\n')
})
