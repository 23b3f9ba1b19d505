// `npm run verify chaos` tests `samsa run --chaos` with real clients. It needs `npm run build`.
//
//   npx tsx test/e2e/chaos-runs/main.ts [LABEL[,LABEL]...]... [--jobs N] [--list]
//
// A check runs if it has a label from each argument. For example, `java gaps,skew` selects the Java
// programs for two hazards. --list prints the labels of the selected checks.
import { parseArgs } from 'node:util'
import { correctClientChecks } from './correct-clients.ts'
import { exampleChecks } from './examples.ts'
import { guideChecks } from './guide.ts'
import { pairChecks } from './pairs.ts'
import { relayChecks } from './relays.ts'
import { runnerChecks } from './runners.ts'
import type { Check } from './samsa-run.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  // The programs wait for heartbeats and timeouts for about half of the time.
  options: { jobs: { type: 'string', default: '3' }, list: { type: 'boolean' } },
})
const checks = [
  ...exampleChecks(),
  ...guideChecks(),
  ...pairChecks(),
  ...relayChecks(),
  ...correctClientChecks(),
  ...runnerChecks(),
].filter(({ labels }) =>
  positionals.every((word) => word.split(',').some((label) => labels.includes(label))),
)
if (checks.length === 0) throw new Error('No check has these labels. Pass --list to see them all.')
if (!/^[1-9]\d*$/.test(values.jobs)) throw new Error('--jobs needs a positive integer.')
if (values.list) for (const { labels } of checks) print(labels.join(' '))
else process.exitCode = (await runAll(Number(values.jobs))) ? 0 : 1

async function runAll(jobs: number): Promise<boolean> {
  const startedAt = performance.now()
  let passed = 0
  const work = async (waiting: Iterable<Check>): Promise<void> => {
    for (const check of waiting) if (await passes(check)) passed++
  }
  // The examples run alone, because they build the packages in sdks/.
  await work(checks.filter(({ labels }) => labels[0] === 'examples'))
  const others = checks.filter(({ labels }) => labels[0] !== 'examples').values()
  await Promise.all(Array.from({ length: jobs }, () => work(others)))
  print(`${passed} of ${checks.length} checks passed in ${secondsSince(startedAt)}`)
  return passed === checks.length
}

async function passes(check: Check): Promise<boolean> {
  const startedAt = performance.now()
  try {
    await check.run()
    print(`ok  ${check.labels.join(' ')} (${secondsSince(startedAt)})`)
    return true
  } catch (error) {
    print(`FAILED  ${check.labels.join(' ')}\n${String(error).replaceAll(/^/gm, '    ')}`)
    return false
  }
}

function secondsSince(startedAt: number): string {
  return `${Math.round((performance.now() - startedAt) / 1000)} s`
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
