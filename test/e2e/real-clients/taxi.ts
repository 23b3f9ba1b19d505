// Checks the taxi example as its README describes it: four programs quoted from a tutorial,
// Debian's python3-kafka 2.0.2, and a broker with default settings on a free port.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { requirePython } from './prepare.ts'
import type { Check } from './trial.ts'

export const taxi: Check = {
  name: 'taxi',
  about: 'python3-kafka 2.0.2 runs examples/taxi/run.sh --verify',
  isMostlyAsleep: true,
  async run(trial) {
    requirePython('kafka', 'python3-kafka')
    const run = promisify(execFile)
    const printed = await run('bash', ['examples/taxi/run.sh', '--verify']).then(
      ({ stdout }) => stdout,
      ({ message, stdout }: { message: string; stdout: string }) => `${message}\n${stdout}`,
    )
    const isWhole = /^6 passed, 0 failed$/m.test(printed)
    const what = 'nothing is missing: 9 of each message, 9 + 9 records'
    trial.expect(what, isWhole, printed.slice(-1500))
  },
}
