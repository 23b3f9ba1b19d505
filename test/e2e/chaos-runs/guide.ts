// Runs the examples of the chaos guide and the catalogue of bugs as printed. The wrong code must
// produce the printed output, and the fixed code must pass. With UPDATE_GUIDE=1, the printed output
// is replaced instead.
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { IS_RELEASED_MANUAL, readManual } from '../../support/manual.ts'
import { missingLine } from '../guides/page.ts'
import { type Check, reportedRun, samsa } from './samsa-run.ts'

/** The results of a run in which one test changed. The page shows only the explanation. */
const RESULTS = new RegExp(
  [
    '^samsa: Results',
    ' {2}\\S+ +FAILED .*, reached 1 of 1 test',
    ' {4}CHANGED .*(?:\\n {6}\\| .*)*',
    '(?<explanation>[^]*?) {4}(?:Probable fix:|If the client is) [^]*',
    ' {2}calm +passed [^]*',
    'samsa: .*: 1 failed\\b.* 1 test changed\\.$',
  ].join('\\n'),
  'm',
)
/** Returns the part of the results that each page shows. */
const EXCERPTS: Record<string, (stderr: string) => string> = {
  'docs/guides/chaos.md': (stderr) => `...\n${stderr.slice(stderr.indexOf('samsa: Results'))}`,
  'docs/reference/chaos-bugs.md': (stderr) => {
    assert.match(stderr, RESULTS)
    return `...\n${RESULTS.exec(stderr)!.groups!['explanation']}...\n`
  },
}

export function guideChecks(): Check[] {
  return Object.keys(EXCERPTS).flatMap(checksOf)
}

function checksOf(page: string): Check[] {
  const text = readManual(page)
  const blocks = [...text.matchAll(/^```js\n(\/\/ (.+)\n[^]*?)^```/gm)]
  assert.equal(blocks.length, text.match(/^```js$/gm)!.length, 'each snippet names its file')
  const files = new Map(blocks.map(([, code, name]) => [name!, code!]))
  const names = [...files.keys()].flatMap((file) => /^(.+)\.test\.mjs$/.exec(file)?.[1] ?? [])
  assert.equal(
    files.size,
    Number(files.has('setup.mjs')) + 3 * names.length,
    'each example has wrong code, a test and a fix',
  )
  return names.map((name) => ({
    labels: ['guide', name],
    run: async () => {
      const project = createProject(files)
      try {
        const printed = new RegExp(`^\\$ samsa (run .* ${name}\\.test\\.mjs)\\n([^\`]*)`, 'm').exec(
          text,
        )
        const words = printed?.[1]!.split(' ') ?? ['run', '--', 'node', `${name}.test.mjs`]
        const wrong = await samsa(words, project)
        assert.equal(wrong.exitCode, 1, wrong.output)
        if (printed === null) assert.match(wrong.output, /ERR_ASSERTION/)
        else compare(page, printed[1]!, printed[2]!, wrong.stderr)
        writeFileSync(path.join(project, `${name}.mjs`), files.get(`${name}.mjs, fixed`)!)
        const { report, output } = await reportedRun(words.slice(1), project)
        assert.ok(
          report.rounds.every(({ outcome }) => outcome === 'passed'),
          output,
        )
        assert.deepEqual(report.findings, [])
      } finally {
        rmSync(project, { recursive: true })
      }
    },
  }))
}

function createProject(files: ReadonlyMap<string, string>): string {
  const project = mkdtempSync(path.join(tmpdir(), 'samsa-guide-'))
  mkdirSync(path.join(project, 'node_modules'))
  for (const [name, target] of Object.entries({ samsa: '.', kafkajs: 'node_modules/kafkajs' })) {
    symlinkSync(path.resolve(target), path.join(project, 'node_modules', name), 'junction')
  }
  for (const [name, code] of files) {
    if (name.endsWith('.mjs')) writeFileSync(path.join(project, name), code)
  }
  return project
}

function compare(page: string, command: string, printed: string, stderr: string): void {
  const actual = EXCERPTS[page](stderr)
  // A release's page cannot show the lines that were added since, and they break no program.
  if (IS_RELEASED_MANUAL) return assert.equal(missingLine(printed, actual), undefined, actual)
  const timeless = (text: string) => text.replaceAll(/\d+\.\d s\b/g, 'TIME')
  if (process.env['UPDATE_GUIDE'] !== '1') return assert.equal(timeless(actual), timeless(printed))
  const line = `samsa ${command}\n`
  writeFileSync(
    page,
    readFileSync(page, 'utf8').replace(line + printed, () => line + actual),
  )
}
