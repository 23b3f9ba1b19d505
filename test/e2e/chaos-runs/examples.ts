// Checks that the suites in examples/testing pass every hazard and have no findings.
import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { RunReport } from '../../../src/cli/run/report-file.ts'
import { programOutput } from '../../support/program.ts'
import type { Check } from './samsa-run.ts'

const EXAMPLES = 'examples/testing'

export function exampleChecks(): Check[] {
  const suites = readdirSync(EXAMPLES, { withFileTypes: true }).filter((one) => one.isDirectory())
  return suites.map(({ name }) => ({ labels: ['examples', name], run: () => check(name) }))
}

async function check(suite: string): Promise<void> {
  const folder = mkdtempSync(path.join(tmpdir(), 'samsa-report-'))
  try {
    const file = path.join(folder, 'report.json')
    await programOutput('bash', [`${EXAMPLES}/play.sh`, suite, '--', '--chaos', '--report', file])
    const { rounds }: RunReport = JSON.parse(readFileSync(file, 'utf8'))
    // The services read a single partition, so skew does not apply to them.
    const tried = rounds.filter(
      ({ hazard, outcome }) => hazard !== 'skew' || outcome !== 'not-tried',
    )
    assert.deepEqual(
      tried.filter(({ outcome }) => outcome !== 'passed'),
      [],
    )
    assert.deepEqual(
      rounds.flatMap(({ attempts }) => attempts.flatMap((it) => it.findings)),
      [],
    )
  } finally {
    rmSync(folder, { recursive: true })
  }
}
