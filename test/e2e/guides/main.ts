// Follows the testing guides as printed, each in an empty folder next to this clone: installs,
// writes the files, runs the test, plants the bug and runs the test again.
// Usage: npx tsx test/e2e/guides/main.ts [--verbose] [GUIDE...], with the names in PAGES
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parseArgs, stripVTControlCharacters } from 'node:util'
import { readManual } from '../../support/manual.ts'
import { runProgram } from '../../support/program.ts'
import { Subprocess } from '../../support/subprocess.ts'
import { ISOLATE, requireIsolation } from '../testcontainers/suites.ts'
import { applyToFiles, firstBlock, missingLine, section, stepsOf } from './page.ts'

const PAGES: Readonly<Record<string, string>> = {
  nodejs: 'docs/guides/nodejs.md',
  nestjs: 'docs/guides/nestjs.md',
  python: 'docs/guides/python.md',
  java: 'docs/guides/java.md',
  testcontainers: 'docs/guides/testcontainers.md',
}
const TIMEOUT_SECONDS = 600
const ADD_SAMSA = firstBlock(section('docs/guides/getting-started.md', 'Add Samsa to a project'))

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { verbose: { type: 'boolean' } },
})
const names = positionals.length > 0 ? positionals : Object.keys(PAGES)
for (const name of names) assert.ok(name in PAGES, `${name} is none of ${Object.keys(PAGES)}`)
if (names.includes('testcontainers')) requireIsolation()

/** Keeps Node.js and npx visible if they are installed in the home directory. */
const ISOLATED = ['bash', ISOLATE, '--keep', path.resolve(process.execPath, '../..'), '--']

const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-guides-'))
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }))
symlinkSync(process.cwd(), path.join(scratch, 'samsa'))
const prefix = path.join(scratch, 'global')
runProgram('npm', ['install', '--global', '--ignore-scripts', '--prefix', prefix, '.'])
const runtime = path.join(scratch, 'runtime')
if (names.includes('python')) runProgram(process.execPath, ['scripts/stage-runtime.mjs', runtime])

for (const name of names) {
  try {
    if (await follow(name)) console.log(`ok      ${[name, ...toolVersions(name)].join(', ')}`)
  } catch (error) {
    fail(name, String(error))
  }
}

function fail(title: string, details: string): void {
  console.log(`FAILED  ${title}\n${details.replaceAll(/^/gm, '    ')}`)
  process.exitCode = 1
}

/** Returns whether all output was as printed. Throws if a command has the wrong exit code. */
async function follow(name: string): Promise<boolean> {
  const project = path.join(scratch, name)
  mkdirSync(project)
  const exitCodes: (number | null)[] = []
  let isAsPrinted = true
  const page = readManual(PAGES[name])
  const linked = page.includes('#add-samsa-to-a-project') ? ADD_SAMSA : ''
  for (const step of stepsOf(page)) {
    if (step.kind === 'install') {
      const { exitCode, output } = await shell(project, step.script + linked)
      assert.equal(exitCode, 0, output)
    } else if (step.kind !== 'run') {
      applyToFiles(project, step)
    } else {
      const wrapper = name === 'testcontainers' ? ISOLATED : []
      const { exitCode, output } = await shell(project, step.command, wrapper)
      const missing = missingLine(step.output, output)
      if (missing !== undefined) {
        fail(`${name} does not print: ${missing.trim()}`, output)
        isAsPrinted = false
      }
      exitCodes.push(exitCode)
    }
  }
  assert.deepEqual(exitCodes, [0, 1], 'the test must pass, and then fail with the bug')
  return isAsPrinted
}

function toolVersions(name: string): string[] {
  return ['vitest', 'jest', 'typescript', 'testcontainers'].flatMap((tool) => {
    const file = path.join(scratch, name, 'node_modules', tool, 'package.json')
    return existsSync(file) ? `${tool} ${JSON.parse(readFileSync(file, 'utf8')).version}` : []
  })
}

async function shell(cwd: string, script: string, wrapper: readonly string[] = []) {
  const [program, ...words] = [...wrapper, 'timeout', `${TIMEOUT_SECONDS}`, 'bash', '-ec', script]
  let output = ''
  const child = new Subprocess(program, words, {
    cwd,
    env: {
      MAVEN_OPTS: '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC',
      ...process.env,
      // The reader's virtual environment stays active between commands.
      PATH: [
        path.join(cwd, '.venv/bin'),
        path.join(prefix, 'bin'),
        path.dirname(process.execPath),
        process.env['PATH'],
      ].join(path.delimiter),
      // The examples must never reset a broker that the developer's shell points to.
      SAMSA_CONTROL_URL: undefined,
      // pip packages the current build instead of rebuilding it.
      SAMSA_RUNTIME_DIR: names.includes('python') ? runtime : undefined,
      // Installing is not isolated from Docker, so it must not run a library's code.
      npm_config_ignore_scripts: 'true',
      npm_config_audit: 'false',
      npm_config_prefer_offline: 'true',
      npm_config_update_notifier: 'false',
      NO_COLOR: '1',
    },
    stdio: ['ignore', 'pipe', 'pipe'],
    onStdout: (text) => (output += text),
    onStderr: (text) => (output += text),
  })
  const exitCode = await child.closed
  if (values.verbose) console.log(`$ ${script}\n${output}`)
  return { exitCode, output: stripVTControlCharacters(output) }
}
