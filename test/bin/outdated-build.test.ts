// Tests how the shell examples notice that a clone's build is older than its source.
import { spawnSync } from 'node:child_process'
import { mkdirSync, utimesSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { skipWithout, skipWithoutPrograms } from '../support/platform.ts'
import { scratchDirectory } from '../support/samsa-process.ts'

const library = path.resolve(import.meta.dirname, '../../examples/lib/demo.sh')

test.for([
  ['.DS_Store', 0, /^$/],
  ['index.ts', 1, /out of date/],
] as const)('with a new src/%s, the check exits with %i', ([name, status, message], context) => {
  skipWithout(context, 'shell')
  skipWithoutPrograms(context, 'bash', 'basename', 'chmod', 'dirname', 'find', 'mktemp', 'rm')
  const cwd = scratchDirectory()
  for (const file of ['dist/streams.js', 'node_modules/kafkajs/index.js', `src/${name}`]) {
    mkdirSync(path.dirname(path.join(cwd, file)), { recursive: true })
    writeFileSync(path.join(cwd, file), '')
  }
  utimesSync(path.join(cwd, 'dist/streams.js'), 1000, 1000)
  const script = 'here=demo; . "$0"; root=$PWD; stop_if_missing'
  const result = spawnSync('bash', ['-c', script, library], { cwd, encoding: 'utf8' })
  expect(result).toMatchObject({ status, stderr: expect.stringMatching(message) })
})
