// Tests that the harness for the real Testcontainers libraries runs nothing if it cannot isolate.
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { thisMachine } from '../../src/cli/process/machine.ts'
import { skipWithout } from '../support/platform.ts'

test('isolate.sh skips the command if namespaces are not available', (context) => {
  skipWithout(context, 'container tools')
  const programs = thisMachine().temporary()
  onTestFinished(() => programs.remove())
  writeFileSync(path.join(programs.path, 'unshare'), '#!/bin/sh\nexit 1\n', { mode: 0o755 })
  const script = path.resolve(import.meta.dirname, '../e2e/testcontainers/isolate.sh')
  const env = { ...process.env, PATH: `${programs.path}:${process.env['PATH']}` }
  expect(spawnSync('bash', [script, '--', 'echo', 'ran'], { env, encoding: 'utf8' })).toMatchObject(
    {
      status: 77,
      stdout: '',
      stderr: expect.stringMatching(/^skipped: cannot isolate/),
    },
  )
})
