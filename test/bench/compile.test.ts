// Tests the message for a machine that cannot compile the benchmark's programs.
import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { scratchDirectory } from '../support/samsa-process.ts'
import { sourceProgram } from '../support/source-process.ts'

test('names a missing package without a stack trace', async () => {
  const input = await sourceProgram(
    "import { compiled } from './bench/compile.ts'\ncompiled('mock')",
  )
  const empty = scratchDirectory()
  const env = { PATH: empty, TEST_CACHE_DIR: empty }
  const { status, stderr } = spawnSync(process.execPath, ['-'], { input, env, encoding: 'utf8' })
  expect([status, stderr]).toEqual([
    1,
    "Debian's gcc is missing: run scripts/install-packages.sh\n",
  ])
})
