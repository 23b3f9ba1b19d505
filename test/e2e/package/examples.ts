// Installs Samsa as users do, runs its TypeScript examples, and checks their copies with a real
// `npm install`. Also verifies a copy of an example that bash starts.
//
//   npx tsx test/e2e/package/examples.ts [tarball] [git] [clone]   default: all three
//
// `git` installs the last commit, without uncommitted changes.
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { programOutput, startProgram } from '../../support/program.ts'
import { freePorts } from '../platforms/examples.ts'
import { npmInstall, PROJECTS, runExamples, testCopies } from './example-checks.ts'
import { packSamsa } from './pack.ts'

const SOURCES = ['tarball', 'git', 'clone']

const chosen = process.argv.length > 2 ? process.argv.slice(2) : SOURCES
for (const source of chosen) assert.ok(SOURCES.includes(source), `Expected ${SOURCES.join(', ')}`)
const scratch = mkdtempSync(path.join(tmpdir(), 'samsa-examples-'))
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }))

for (const source of chosen) {
  process.stdout.write(`${source}:\n`)
  const folder = path.join(scratch, source)
  const home = path.join(folder, 'home')
  const samsa = source === 'clone' ? path.resolve() : await installSamsa(source, home)
  if (source !== 'clone') await runExamples(home)
  await testCopies(samsa, folder, (copy) => npmInstall(copy))
  const store = path.join(folder, 'my store')
  await programOutput(path.join(samsa, 'bin/samsa'), ['example', 'copy', 'commit-log', store])

  // The copies must not depend on the project that made them.
  rmSync(home, { recursive: true, force: true })
  for (const name of PROJECTS) await npmStart(path.join(folder, `my ${name}`))
  await npmInstall(store)
  assert.match(await programOutput('npm', ['test'], { cwd: store }), /^7 passed, 0 failed$/m)
  process.stdout.write('ok  the copies run with npm start, and commit-log passes npm test\n')
}

/** Returns the folder of the installed package. */
async function installSamsa(source: string, home: string): Promise<string> {
  mkdirSync(home, { recursive: true })
  writeFileSync(path.join(home, 'package.json'), '{ "private": true }\n')
  if (source === 'git')
    await npmInstall(home, '--allow-git=all', `git+${pathToFileURL(path.resolve())}`)
  else {
    const tarball = packSamsa(scratch, { builds: true })
    await npmInstall(home, tarball)
    rmSync(tarball)
  }
  return path.join(home, 'node_modules', 'samsa')
}

async function npmStart(cwd: string): Promise<void> {
  // Unlike dash, bash replaces itself with the command, which then gets the signal from npm.
  const program = startProgram('npm', ['start', '--script-shell=bash'], {
    cwd,
    logFile: path.join(scratch, 'start.log'),
    env: { ...process.env, ...(await freePorts()) },
  })
  try {
    const [, url] = await program.line(/Open +(\S+)\n|\n0 lost/, 240_000)
    for (const file of url ? ['', 'page.js', 'lib/live.js', 'lib/theme.css'] : []) {
      assert.equal((await fetch(`${url}/${file}`)).status, 200)
    }
  } finally {
    await program.stop()
  }
}
