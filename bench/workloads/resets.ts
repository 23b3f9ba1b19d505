// Measures the fixed costs of Samsa's test tools: a reset, the fixture's start, and `samsa run`.
import { execFileSync } from 'node:child_process'
import path from 'node:path'
import { programOutput } from '../../test/support/program.ts'
import { localEnvironment } from '../../test/support/subprocess.ts'
import { firstAndRepeated } from '../method/startup.ts'
import { checkoutOf, packageOf } from '../servers/samsa.ts'
import type { Row, Variables, Workload } from '../workload.ts'
import { unknownSteal } from './shapes.ts'

export const resets: Workload = {
  name: 'resets',
  answers: 'How long do a reset, the start of the fixture and `samsa run` take?',
  note: `For the fixture, each run is the median of 20 calls in a process that has made 20 before. With an application that uses
another client than kafkajs, a reset usually waits at least 250 ms for it to finish.`,
  peers: ['samsa'],
  isFresh: true,
  rows: [
    row('reset', '`reset()` with 10 topics and 1,000 records'),
    row('resetWithApplication', '`reset()` with an idle kafkajs application'),
    row('fixture', '`startKafka()` and `stop()`'),
    row('firstCommand', '`samsa run -- true`, first start'),
    row('command', '`samsa run -- true`, repeated start'),
  ],
  full: { rounds: 5, size: {}, seconds: 25 },
  async measure({ peer }) {
    const root = checkoutOf(peer)
    const printed = await programOutput(process.execPath, ['bench/load/fixture.mjs', root])
    const inProcess = JSON.parse(printed) as Record<string, number>
    const { first, repeated } = await firstAndRepeated(peer, async (variables) =>
      timeRun(packageOf(peer), variables),
    )
    const figures = { ...inProcess, firstCommand: first, command: repeated }
    return { figures, steal: unknownSteal }
  },
}

function row(figure: string, what: string): Row {
  return { figure, what, unit: 'ms', better: 'less' }
}

function timeRun(root: string, variables: Variables): number {
  const words = [path.join(root, 'bin/samsa'), 'run', '--', 'true']
  const env = { ...localEnvironment(), ...variables }
  const from = performance.now()
  execFileSync(process.execPath, words, { env, stdio: 'pipe' })
  return performance.now() - from
}
