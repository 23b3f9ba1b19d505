// `npm run verify course` checks the verdicts for right and wrong brokers. It needs `npm run build`.
//
//   npx tsx test/e2e/course/main.ts [LABEL[,LABEL]...]... [--jobs N] [--repeat N] [--show]
//
// A case runs if it has a label from each argument. Its labels are its stage, such as broker-3, its
// kind (solution, starter or bug), and its language or the name of its bug.
import { parseArgs } from 'node:util'
import { pythonStarter, withoutStagesFrom } from '../../../src/cli/exercise/broker-starter.ts'
import { writeNewFiles } from '../../../src/cli/shared/project/files.ts'
import { reportText } from '../../../src/grader/report.ts'
import { minimalBroker } from '../../support/minimal-broker.ts'
import { checkVerdict, runCases } from '../exercises/harness.ts'
import { applying, BUGS, SLOW, STALLS } from './bugs.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    jobs: { type: 'string', default: '4' },
    repeat: { type: 'string', default: '1' },
    show: { type: 'boolean' },
  },
})

/** Each returns the command of a broker in which the stages before `first` are solved. */
const LANGUAGES = {
  typescript: (first: number) => (folder: string) =>
    minimalBroker(folder, (source) => withoutStagesFrom(first, source)),
  python: (first: number) => async (folder: string) => {
    writeNewFiles(folder, pythonStarter('exercises', first))
    return ['python3', 'main.py']
  },
}

const cases = [
  ...[1, 2, 3, 4, 5, 6].flatMap((stage) => [
    ...Object.entries(LANGUAGES).flatMap(([language, solvedBefore]) => [
      caseOf(stage, ['solution', language], 'passed', solvedBefore(7)),
      caseOf(stage, ['starter', language, 'unsolved'], 'failed', solvedBefore(stage)),
      caseOf(stage, ['starter', language, 'solved'], 'passed', solvedBefore(stage + 1)),
    ]),
    caseOf(stage, ['solution', 'slow'], 'passed', (folder) =>
      minimalBroker(folder, applying(SLOW)),
    ),
  ]),
  ...Object.entries(STALLS).map(([name, [stage, ...edits]]) =>
    caseOf(stage, ['solution', name], 'passed', (folder) => minimalBroker(folder, applying(edits))),
  ),
  ...Object.entries(BUGS).map(([name, [stage, verdict, ...edits]]) =>
    caseOf(stage, ['bug', name], verdict, (folder) => minimalBroker(folder, applying(edits))),
  ),
]
const repeated = Array.from({ length: Number(values.repeat) }, () => cases).flat()
await runCases(repeated, positionals, Number(values.jobs))

function caseOf(
  stage: number,
  labels: string[],
  verdict: string,
  prepare: (folder: string) => Promise<string[]>,
) {
  const name = `broker-${stage}`
  const check = async (folder: string) => {
    const report = await checkVerdict({ name, command: await prepare(folder), folder, verdict })
    if (values.show) console.log(reportText(report))
    return report
  }
  return { labels: [name, ...labels], check }
}
