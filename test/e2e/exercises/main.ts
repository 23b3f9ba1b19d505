// `npm run verify exercises` checks the verdicts of `samsa exercise check` for right and wrong
// programs with real clients. It needs `npm run build`, unless you pass --source.
//
//   npx tsx test/e2e/exercises/main.ts [LABEL[,LABEL]...]... [--jobs N] [--repeat N] [--source]
//
// A case runs if it has a label from each argument. Its labels are its exercise, language and
// variant. --repeat applies to the exercises in REPEATED.
import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parseArgs } from 'node:util'
import type { CheckReport } from '../../../src/grader/report.ts'
import { classPath } from '../apache-kafka/libs.ts'
import { pythonOf } from '../real-clients/matrix/clients/python.ts'
import { Subprocess } from '../../support/subprocess.ts'
import { CASES, type Language, REPEATED, type Verdict } from './cases.ts'

interface Case {
  readonly exercise: string
  readonly language: Language
  readonly variant: string
  readonly verdict: Verdict
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    // The programs spend most of their time waiting for the broker.
    jobs: { type: 'string', default: '6' },
    repeat: { type: 'string', default: '1' },
    source: { type: 'boolean' },
  },
})
const PROGRAMS = path.join(import.meta.dirname, 'programs')
const SAMSA = values.source
  ? [
      '--import',
      new URL('../../support/load-source.mjs', import.meta.url).href,
      path.join(import.meta.dirname, 'from-source.ts'),
    ]
  : [path.resolve('bin/samsa')]

const cases = Object.entries(CASES)
  .flatMap(([exercise, languages]) =>
    Object.entries(languages).flatMap(([language, variants]) =>
      Object.entries(variants).flatMap(([variant, verdict]) => {
        const isRepeated = REPEATED.includes(exercise) && language !== 'java'
        const one: Case = { exercise, language: language as Language, variant, verdict }
        return Array.from({ length: isRepeated ? Number(values.repeat) : 1 }, () => one)
      }),
    ),
  )
  .filter((one) =>
    positionals.every((word) => word.split(',').some((label) => labelsOf(one).includes(label))),
  )
if (cases.length === 0) throw new Error('No case has these labels. See cases.ts.')
let passed = 0
const waiting = cases.values()
await Promise.all(
  Array.from({ length: Number(values.jobs) }, async () => {
    for (const one of waiting) if (await passes(one)) passed++
  }),
)
console.log(`${passed} of ${cases.length} cases got the right verdict`)
process.exitCode = passed === cases.length ? 0 : 1

function labelsOf({ exercise, language, variant }: Case): string[] {
  return [exercise, language, variant]
}

async function passes(one: Case): Promise<boolean> {
  const folder = mkdtempSync(path.join(tmpdir(), 'samsa-exercise-'))
  try {
    const { durationMs } = await check(one, folder)
    console.log(`ok  ${labelsOf(one).join(' ')} (${Math.round(durationMs / 1000)} s)`)
    return true
  } catch (error) {
    console.log(`FAILED  ${labelsOf(one).join(' ')}\n${String(error).replaceAll(/^/gm, '    ')}`)
    return false
  } finally {
    rmSync(folder, { recursive: true })
  }
}

async function check(one: Case, folder: string): Promise<CheckReport> {
  const { exercise, language, variant, verdict } = one
  if (variant === 'starter') {
    await samsa(['start', exercise, '--language', language, '--dir', '.'], folder)
    symlinkSync(path.resolve('node_modules'), path.join(folder, 'node_modules'), 'junction')
  }
  const words = ['check', exercise, '--json', '--', ...commandOf(one)]
  const { exitCode, stdout, stderr } = await samsa(words, folder)
  assert.ok(stdout.startsWith('{'), stderr)
  const report = JSON.parse(stdout) as CheckReport
  const [reason, text = ''] = verdict.split(': ')
  const explanation = `${report.message} ${report.hint}`
  const isRight = (report.reason ?? 'passed') === reason && explanation.includes(text)
  assert.ok(isRight, `Expected ${verdict}, got ${stdout}`)
  if (!report.passed) assert.ok(existsSync(report.timeline ?? ''), `No timeline: ${stderr}`)
  assert.equal(exitCode, report.passed ? 0 : 1)
  return report
}

function commandOf({ exercise, language, variant }: Case): string[] {
  const program = (starter: string, solutions: string): string[] =>
    variant === 'starter' ? [starter] : [path.join(PROGRAMS, solutions), exercise, variant]
  if (language === 'javascript') return [process.execPath, ...program('main.js', 'solutions.mjs')]
  if (language === 'python')
    return [pythonOf('confluent-kafka'), ...program('main.py', 'solutions.py')]
  const options = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', classPath('4.4.0')]
  return ['java', ...options, ...program('Main.java', 'ExactlyOnce.java')]
}

async function samsa(words: readonly string[], cwd: string) {
  let [stdout, stderr] = ['', '']
  const child = new Subprocess(process.execPath, [...SAMSA, 'exercise', ...words], {
    cwd,
    stdio: ['ignore', 'pipe', 'pipe'],
    onStdout: (text) => (stdout += text),
    onStderr: (text) => (stderr += text),
  })
  return { exitCode: await child.closed, stdout, stderr }
}
