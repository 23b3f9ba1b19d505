// `npm run verify exercises` checks the verdicts of `samsa exercise check` for right and wrong
// programs with real clients. It needs `npm run build`, unless you pass --source.
//
//   npx tsx test/e2e/exercises/main.ts [LABEL[,LABEL]...]... [--jobs N] [--repeat N] [--source]
//
// A case runs if it has a label from each argument. Its labels are its exercise, language and
// variant. --repeat applies to the exercises in REPEATED.
import assert from 'node:assert/strict'
import { existsSync, symlinkSync } from 'node:fs'
import path from 'node:path'
import { parseArgs } from 'node:util'
import type { CheckReport } from '../../../src/grader/report.ts'
import { mavenLibs } from '../real-clients/maven.ts'
import { pythonOf } from '../real-clients/matrix/clients/python.ts'
import { CASES, type Language, REPEATED, type Verdict } from './cases.ts'
import { checkVerdict, runCases, samsa } from './harness.ts'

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
  .map((one) => ({
    labels: [one.exercise, one.language, one.variant],
    check: (folder: string) => check(one, folder),
  }))
await runCases(cases, positionals, Number(values.jobs))

async function check(one: Case, folder: string): Promise<CheckReport> {
  const { exercise, language, variant, verdict } = one
  if (variant === 'starter') {
    await samsa(['start', exercise, '--language', language, '--dir', '.'], folder)
    symlinkSync(path.resolve('node_modules'), path.join(folder, 'node_modules'), 'junction')
  }
  const report = await checkVerdict({ name: exercise, command: commandOf(one), folder, verdict })
  if (!report.passed) assert.ok(existsSync(report.timeline ?? ''), 'The failure has no timeline')
  return report
}

function commandOf({ exercise, language, variant }: Case): string[] {
  const program = (starter: string, solutions: string): string[] =>
    variant === 'starter' ? [starter] : [path.join(PROGRAMS, solutions), exercise, variant]
  if (language === 'javascript') return [process.execPath, ...program('main.js', 'solutions.mjs')]
  if (language === 'python')
    return [pythonOf('confluent-kafka'), ...program('main.py', 'solutions.py')]
  const libs = mavenLibs('exercises', path.resolve('exercises/manifests/pom.xml'))
  const options = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', path.join(libs, '*')]
  return ['java', ...options, ...program('Main.java', 'ExactlyOnce.java')]
}
