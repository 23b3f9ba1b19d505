// Checks that programs which follow the last release's manual still work. It compares the names and
// defaults in that manual with the present build, and runs its examples. Run `npm run build` first.
//
//   npx tsx test/e2e/released-manual/main.ts [--commit COMMIT] [PART...]
//
// A PART is `names`, or a key of HARNESSES in examples.ts. By default, all of them run. A difference
// fails the check unless accepted.ts lists it.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { exitWithUsageError } from '../../support/script-options.ts'
import { ACCEPTED, RELEASE } from './accepted.ts'
import { HARNESSES, runHarness } from './examples.ts'
import { compareNames } from './names.ts'
import { readRelease, writeManual } from './release.ts'
import { headingOf, missingHeadings, staleEntries } from './verdict.ts'

const PARTS = ['names', ...Object.keys(HARNESSES)]
const EXIT_SKIPPED = 77

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { commit: { type: 'string', default: RELEASE } },
})
for (const part of positionals) {
  if (!PARTS.includes(part)) exitWithUsageError(`${part} is none of ${PARTS.join(', ')}`)
}

const release = readRelease(values.commit)
const manual = mkdtempSync(path.join(tmpdir(), 'samsa-manual-'))
process.on('exit', () => rmSync(manual, { recursive: true, force: true }))
writeManual(release, JSON.parse(readFileSync('package.json', 'utf8')).version, manual)
console.log(`The manual of ${release.version} (${values.commit})`)

const unaccepted: string[] = []
const changelog = readFileSync('CHANGELOG.md', 'utf8')
for (const heading of missingHeadings(changelog, release.version, ACCEPTED)) {
  fail(`CHANGELOG.md has no upgrade step "${heading}" above ${release.version}`)
}
for (const part of positionals.length > 0 ? positionals : PARTS) await check(part)
if (unaccepted.length > 0) {
  console.log('\nRestore the documented behaviour. If users gain from a change, write its upgrade')
  console.log('step, and add the line below that heading in test/e2e/released-manual/accepted.ts:')
  for (const difference of unaccepted) console.log(`  ${JSON.stringify(difference)},`)
}

async function check(part: string): Promise<void> {
  const result =
    part === 'names'
      ? { differences: await compareNames(release), output: '' }
      : await runHarness(part, manual)
  if (result === undefined) {
    console.log(`skipped ${part}`)
    process.exitCode ??= EXIT_SKIPPED
    return
  }
  const found = result.differences.map((difference) => `${part}: ${difference}`)
  if (found.length === 0) console.log(`ok      ${part}`)
  if (found.some((difference) => headingOf(difference, ACCEPTED) === undefined)) {
    process.stdout.write(result.output.replaceAll(/^(?=.)/gm, '    '))
  }
  for (const difference of found) {
    const heading = headingOf(difference, ACCEPTED)
    if (heading === undefined) {
      unaccepted.push(difference)
      fail(difference)
    } else console.log(`known   ${difference} (see "${heading}")`)
  }
  if (values.commit !== RELEASE) return
  for (const entry of staleEntries(part, found, ACCEPTED)) {
    fail(`accepted.ts lists a difference that no longer occurs: ${entry}`)
  }
}

function fail(message: string): void {
  console.log(`FAILED  ${message}`)
  process.exitCode = 1
}
