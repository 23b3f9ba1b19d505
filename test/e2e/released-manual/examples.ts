// Runs the harnesses of the manual's examples, and collects their failures. Each harness reads its
// pages with `readManual`.
import { stripVTControlCharacters } from 'node:util'
import { Subprocess } from '../../support/subprocess.ts'

const EXIT_SKIPPED = 77

const tsx = (line: string) => ['npx', 'tsx', ...`test/e2e/${line}`.split(' ')]
const SNIPPET_TESTS = [
  'test/testing/snippets.test.ts',
  'test/protocol/docs.test.ts',
  'test/addons/streams/docs.test.ts',
]
/** This file has one test of the manual among others. */
const MIXED_TESTS = ['test/addons/lab/lesson.test.ts', '--testNamePattern=the manual lists']
const VITEST = ['npx', 'vitest', 'run', '--reporter=tap-flat']

export const HARNESSES: Readonly<Record<string, readonly string[]>> = {
  snippets: [...VITEST, ...SNIPPET_TESTS],
  lines: [...VITEST, ...MIXED_TESTS],
  nodejs: tsx('guides/main.ts nodejs'),
  python: tsx('guides/main.ts python'),
  nestjs: tsx('guides/main.ts nestjs'),
  java: tsx('guides/main.ts java'),
  testcontainers: tsx('guides/main.ts testcontainers'),
  recipes: tsx('guides/recipes.ts dev playwright ci'),
  'node-clients': tsx('guides/node-clients/main.ts'),
  runners: tsx('installed-fixture/main.ts pasted'),
  chaos: tsx('chaos-runs/main.ts guide'),
  pytest: ['bash', 'sdks/python/check.sh', 'tests/test_guide.py'],
}

/** Returns the failures and the output, or undefined if this machine cannot run the harness. */
export async function runHarness(name: string, manual: string) {
  const [program, ...words] = HARNESSES[name]
  let printed = ''
  const child = new Subprocess(program, words, {
    env: { ...process.env, TEST_MANUAL: manual, FULL_TESTS: '1', NO_COLOR: '1' },
    stdio: ['ignore', 'pipe', 'pipe'],
    onStdout: (text) => (printed += text),
    onStderr: (text) => (printed += text),
  })
  const exitCode = await child.closed
  if (exitCode === EXIT_SKIPPED) return undefined
  const output = stripVTControlCharacters(printed)
  return { differences: failuresIn(output, exitCode), output }
}

/** Returns one line for each failure, which is the same in every run. */
export function failuresIn(output: string, exitCode: number | null): string[] {
  if (exitCode === 0) return []
  // The slow checks, Vitest and pytest, in this order.
  const failure = /^(?:FAILED {2}(.+)|not ok \d+ - (.+?)(?: # time=.*)?|FAILED (\S+::\S+).*)$/gm
  const named = Array.from(output.matchAll(failure), (found) => found.slice(1).join(''))
  return named.length > 0 ? [...new Set(named)] : [`the harness exits with ${exitCode}`]
}
