// Runs a test suite that uses paho-mqtt under `samsa run`.
import path from 'node:path'
import { startProgram } from '../../../support/program.ts'
import { PYTHON } from '../prepare.ts'
import type { Trial } from '../trial.ts'
import { PROGRAMS, routeWords } from './parts.ts'

export async function underRun(trial: Trial): Promise<void> {
  const routes = routeWords(['meters/+/power => readings key={1}', 'meters/{key}/cmd <= commands'])
  const words = [
    'bin/samsa',
    'run',
    '--strict',
    ...routes,
    '--',
    PYTHON,
    path.join(PROGRAMS, 'python/under_run.py'),
  ]
  const run = startProgram(process.execPath, words, {
    logFile: path.join(trial.directory(), 'run.log'),
  })
  trial.after(() => run.kill())
  const [, count] = await run.line(/Ran (\d+) tests/, 240_000)
  trial.equal('all three tests pass', [count, await run.ended], ['3', 0])
}
