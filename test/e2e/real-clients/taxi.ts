// Checks the taxi example as its README describes it: four programs quoted from a tutorial,
// the current kafka-python, and a broker with default settings on a free port.
import { execFile } from 'node:child_process'
import path from 'node:path'
import { promisify } from 'node:util'
import { pythonOf } from './matrix/clients/python.ts'
import type { Check } from './trial.ts'

export const taxi: Check = {
  name: 'taxi',
  about: 'kafka-python runs examples/taxi/run.sh --verify',
  isMostlyAsleep: true,
  async run(trial) {
    const PATH = [path.dirname(pythonOf('kafka-python-3')), process.env.PATH].join(path.delimiter)
    const env = { ...process.env, PATH }
    const run = promisify(execFile)
    const printed = await run('bash', ['examples/taxi/run.sh', '--verify'], { env }).then(
      ({ stdout }) => stdout,
      ({ message, stdout }: { message: string; stdout: string }) => `${message}\n${stdout}`,
    )
    const isWhole = /^6 passed, 0 failed$/m.test(printed)
    const what = 'nothing is missing: 9 of each message, 9 + 9 records'
    trial.expect(what, isWhole, printed.slice(-1500))
  },
}
