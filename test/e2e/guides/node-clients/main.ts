// Runs the test of the Node.js guide with the services of
// docs/reference/nodejs-clients.md. Usage: npx tsx test/e2e/guides/node-clients/main.ts
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { applyToFiles, type Step, stepsOf } from '../page.ts'
import { readManual } from '../../../support/manual.ts'
import { installClients } from './install.ts'

const { modules, env } = installClients()
const guide = stepsOf(readManual('docs/guides/nodejs.md'))
const sections = readManual('docs/reference/nodejs-clients.md').split(/^#+ /m)
const under = (heading) => stepsOf(sections.find((one) => one.startsWith(`${heading}\n`))!)
const edit = (name, from, to): Step => ({ kind: 'edit', name, from, to })

/** The repetitions follow a reset. */
const REPEAT = edit('billing.test.mjs', '{ timeout:', '{ repeats: 3, timeout:')
const PASSED = /Tests +1 passed/

check('confluent', [...under('Confluent'), REPEAT], PASSED)
check(
  'a slow auto commit is explained',
  // The default of 5 seconds could fall within the wait on a slow machine.
  [
    under('Confluent')[0],
    edit(
      'billing.mjs',
      "groupId: 'billing' }",
      "groupId: 'billing' }, 'auto.commit.interval.ms': 60_000",
    ),
  ],
  /no commit followed.*may need a longer timeout/,
)
check('platformatic', [...under('Platformatic'), REPEAT], PASSED)

function check(title: string, steps: readonly Step[], expected: RegExp): void {
  const project = mkdtempSync(path.join(tmpdir(), 'samsa-node-clients-'))
  try {
    linkPackages(path.join(project, 'node_modules'))
    for (const step of [...guide.filter(({ kind }) => kind === 'file'), ...steps]) {
      applyToFiles(project, step)
    }
    const { status, stdout, stderr } = spawnSync(
      'node',
      ['node_modules/vitest/vitest.mjs', 'run'],
      {
        cwd: project,
        env: { ...process.env, ...env, NO_COLOR: '1' },
        encoding: 'utf8',
        timeout: 300_000,
      },
    )
    const output = stdout + stderr
    assert.ok(expected.test(output) && status === (expected === PASSED ? 0 : 1), output)
    console.log(`ok      ${title}`)
  } catch (error) {
    console.log(`FAILED  ${title}\n${String(error)}`)
    process.exitCode = 1
  } finally {
    rmSync(project, { recursive: true, force: true })
  }
}

function linkPackages(folder: string): void {
  mkdirSync(folder)
  symlinkSync(process.cwd(), path.join(folder, 'samsa'))
  symlinkSync(path.resolve('node_modules/vitest'), path.join(folder, 'vitest'))
  for (const scope of ['@confluentinc', '@platformatic']) {
    symlinkSync(path.join(modules, scope), path.join(folder, scope))
  }
}
