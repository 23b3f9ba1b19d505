// Checks the packed tarball on Node 24 by running test/e2e/package/main.ts. CI also runs that test directly,
// on the oldest supported Node version.
import path from 'node:path'
import { programOutput } from '../../support/program.ts'
import { newestNode } from './prepare.ts'
import type { Check } from './trial.ts'

export const packed: Check = {
  name: 'package',
  about: 'the packed tarball on Node 24, used by kcat and kafkajs',
  async run(trial) {
    const args = ['--import=tsx', 'test/e2e/package/main.ts']
    const node = path.join(newestNode(), 'bin', 'node')
    const printed = await programOutput(node, args)
    for (const line of printed.trimEnd().split('\n')) trial.expect(line, line.startsWith('ok '))
  },
}
