// `npm install ../samsa` and pnpm make node_modules/samsa a link, through which users run the examples.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { sampledTest } from '../support/full-test.ts'

const EXAMPLES = path.join(import.meta.dirname, '../../examples')

sampledTest(2).each(['day.js', 'day'])(
  'runs %s through a link whose path has spaces',
  (program) => {
    const project = mkdtempSync(path.join(tmpdir(), 'samsa my project '))
    onTestFinished(() => rmSync(project, { recursive: true }))
    symlinkSync(EXAMPLES, path.join(project, 'examples'), 'junction')
    const words = [path.join(project, 'examples/smart-meter/verify', program), '1697587200', '0']
    expect(execFileSync(process.execPath, words, { maxBuffer: 2 ** 26 }).toString()).toMatch(/^\{/)
  },
)

test('only isMain reads the path with which a program was started', () => {
  const readers = readdirSync(EXAMPLES, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.js') && !file.includes('node_modules'))
    .filter((file) => readFileSync(path.join(EXAMPLES, file), 'utf8').includes('process.argv[1]'))
  expect(readers).toEqual([path.join('lib', 'is-main.js')])
})
