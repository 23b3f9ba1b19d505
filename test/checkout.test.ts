// A clone must contain the same files and bytes on Windows and macOS as on Linux.
import { execFileSync } from 'node:child_process'
import { lstatSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { listFiles, root } from './support/source-tree.ts'
import { skipWithout } from './support/platform.ts'

/** Git for Windows allows 259 characters by default. This leaves about 100 for the clone's directory. */
const MAX_PATH_LENGTH = 150
const RESERVED_NAME = /^(con|prn|aux|nul|com\d|lpt\d|conin\$|conout\$) *(\.|$)/i

const files = listFiles()

function git(args: string[], input = ''): string {
  return execFileSync('git', args, { cwd: root, input, encoding: 'utf8', maxBuffer: 2 ** 26 })
}

/** Returns the files whose Git attribute does not have the expected value. */
function filesWithout(attribute: string, value: string, names: string[]): string[] {
  const fields = git(['check-attr', '--stdin', '-z', attribute], names.join('\0')).split('\0')
  return names.filter((_, i) => fields[3 * i + 2] !== value)
}

function nameProblems(names: string[]): string[] {
  const problems: string[] = []
  const spellings = new Map<string, string>()
  for (const name of names) {
    if (name.length > MAX_PATH_LENGTH) problems.push(`too long: ${name}`)
    const parts = name.split('/')
    for (const [i, part] of parts.entries()) {
      if (RESERVED_NAME.test(part)) problems.push(`reserved name: ${name}`)
      if (/[<>:"\\|?*\p{Cc}]|[. ]$/u.test(part)) problems.push(`reserved character: ${name}`)
      const prefix = parts.slice(0, i + 1).join('/')
      const folded = prefix.normalize().toLowerCase()
      if ((spellings.get(folded) ?? prefix) !== prefix) problems.push(`differs in case: ${name}`)
      spellings.set(folded, prefix)
    }
  }
  return problems
}

describe('line endings', () => {
  beforeEach((context) => skipWithout(context, 'Git clone'))

  test('every file is checked out with LF', () => {
    expect(filesWithout('eol', 'lf', files).slice(0, 10)).toEqual([])
  })

  test('released data, golden files and key stores are never converted', () => {
    const data = files.filter((name) => /^test\/(release|golden|security\/stores)\//.test(name))
    expect(data.length).toBeGreaterThan(0)
    expect(filesWithout('text', 'unset', data).slice(0, 10)).toEqual([])
  })

  test('core.autocrlf=true does not change scripts or source files', () => {
    const directory = mkdtempSync(path.join(tmpdir(), 'samsa-checkout-'))
    onTestFinished(() => rmSync(directory, { recursive: true }))
    const names = ['bin/samsa', 'bin/kafka-topics.sh', '.ci/run', 'src/index.ts', 'README.md']
    git(['-c', 'core.autocrlf=true', 'checkout-index', `--prefix=${directory}/`, ...names])
    expect(names.filter((name) => readFileSync(path.join(directory, name)).includes('\r'))).toEqual(
      [],
    )
  })
})

describe('file names', () => {
  test('the list without Git has every tracked file, and no ignored one', (context) => {
    skipWithout(context, 'Git clone')
    const listed = git(['ls-files', '-coz', '--exclude-per-directory=.gitignore']).split('\0')
    const isFile = (name) => lstatSync(path.join(root, name), { throwIfNoEntry: false })?.isFile()
    expect(listFiles()).toEqual([...new Set(listed)].filter(isFile).toSorted())
  })

  test('Windows and macOS can check out every file', () => {
    expect(nameProblems(files)).toEqual([])
  })

  test('there are no symbolic links, which Git for Windows turns into text files', (context) => {
    skipWithout(context, 'Git clone')
    const entries = git(['ls-files', '--stage']).split('\n')
    expect(entries.filter((entry) => entry.startsWith('120000'))).toEqual([])
  })

  test.each([
    ['reserved name', ['src/aux.ts']],
    ['reserved name', ['COM1/a.ts']],
    ['reserved character', ['logs/12:00.log']],
    ['reserved character', ['docs./a.md']],
    ['differs in case', ['a/Readme.md', 'a/README.md']],
    ['differs in case', ['Orders-0/a', 'orders-0/b']],
    ['too long', ['a'.repeat(151)]],
  ])('the check reports "%s" for %j', (problem, names) => {
    expect(nameProblems(names)).toEqual([`${problem}: ${names.at(-1)}`])
  })
})
