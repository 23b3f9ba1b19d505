import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { workingFiles } from '../../scripts/working-files.ts'

test.each([
  ['.gitignore', 'dist/', ['a/dist', 'distant/x'], ['dist/x', 'b/dist/x']],
  ['.gitignore', '/release/', ['test/release/x'], ['release/x']],
  [
    '.gitignore',
    '*.log\r\n!a/**/*.log',
    ['a/1.log', 'a/b/c/1.log', 'blog'],
    ['1.log', 'b/a/1.log'],
  ],
  ['.gitignore', '# a\n\nb/*.json', ['# a', 'b/c/1.json'], ['b/1.json']],
  ['a (1)/.gitignore', 'x\n/y', ['a (1)/b/y', 'x'], ['a (1)/b/x', 'a (1)/y']],
  ['.gitignore', '', ['x'], ['.git/HEAD', 'nested/.git', 'nested/x']],
])('applies %s with %j', (ignoreFile, rules, listed, ignored) => {
  const root = mkdtempSync(path.join(tmpdir(), 'samsa-files-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const name of [ignoreFile, ...listed, ...ignored]) {
    mkdirSync(path.dirname(path.join(root, name)), { recursive: true })
    writeFileSync(path.join(root, name), rules)
  }
  expect(workingFiles(root)).toEqual([ignoreFile, ...listed].toSorted())
})
