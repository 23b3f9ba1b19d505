// Tests Samsa in other places than a developer's Linux clone.
//
//   npx tsx test/e2e/platforms/main.ts [PLACE...] [-- FILTER...]   default: all places but `node`
//
//   wine, bun, deno   The smoke test (smoke.ts) of the packed tarball in an empty project
//   node              The same with the current Node. Only this place works outside Linux on x64.
//   bare-source       The README's commands (readme.ts) on a bare machine (bare.ts); needs root
//   wine-source       The README's commands under Wine (windows.ts)
//   npm-11, npm-12    The documented installation with that version of npm (install.ts)
//
// With filters, the `-source` places run only the test files whose paths contain one.
// For the smoke test, --tarball FILE tests that file instead of packing the checkout, --no-build
// packs the existing dist/, and --port N uses ports N to N + 102.
// The `node` runtime must not depend on a shell, on signals or on a path separator.
import { chmodSync, mkdtempSync, realpathSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { freePorts } from '../../support/port.ts'
import { packSamsa } from '../package/pack.ts'
import { bareMachine } from './bare.ts'
import { exampleSteps } from './examples.ts'
import { installSteps, NPM_VERSIONS } from './install.ts'
import { type Launcher, Project } from './project.ts'
import { type Machine, readmeSteps } from './readme.ts'
import { RUNTIMES } from './runtimes.ts'
import { PORT_COUNT, smokeTest, type Step } from './smoke.ts'
import { windowsMachine } from './windows.ts'

const PLACES: Record<string, (name: string) => Promise<boolean>> = {
  ...Object.fromEntries(Object.keys(RUNTIMES).map((name) => [name, testRuntime])),
  ...Object.fromEntries(NPM_VERSIONS.map((name) => [name, testInstall])),
  'bare-source': async (name) => testSource(name, await bareMachine(path.join(scratch, name))),
  'wine-source': async (name) => testSource(name, await windowsMachine(path.join(scratch, name))),
}
const USAGE =
  `npx tsx test/e2e/platforms/main.ts [${Object.keys(PLACES).join('|')}]... ` +
  '[--tarball FILE | --no-build] [--port N] [-- FILTER...]'

const { names, options, filters } = readArguments()
const scratch = realpathSync.native(mkdtempSync(path.join(tmpdir(), 'samsa-')))
// The user of the bare machine must reach its folder.
chmodSync(scratch, 0o711)
let tarball = options.tarball === undefined ? undefined : path.resolve(options.tarball)
const summary: string[] = []
for (const name of names) {
  const startedAt = performance.now()
  print(`${name}: setting up`)
  const hasPassed = await PLACES[name]!(name).catch((error: Error) => {
    print(`FAILED ${name}: ${error.stack}`)
    return false
  })
  summary.push(`${hasPassed ? 'passed' : 'FAILED'} ${name} (${secondsSince(startedAt)} s)`)
  if (!hasPassed) process.exitCode = 1
}
print(`\n${summary.join('\n')}`)
// Windows cannot delete a directory until the last process in it has exited.
if (process.exitCode === undefined) await rm(scratch, { recursive: true, maxRetries: 10 })
else print(`The logs and data directories are in ${scratch}`)
// After a failure, a client may still be retrying.
process.exit()

function readArguments() {
  const words = process.argv.slice(2)
  const args = words.includes('--') ? words.slice(0, words.indexOf('--')) : words
  try {
    const { values, positionals } = parseArgs({
      args,
      options: {
        tarball: { type: 'string' },
        port: { type: 'string' },
        'no-build': { type: 'boolean' },
      },
      allowPositionals: true,
    })
    const unknown = positionals.find((name) => !Object.hasOwn(PLACES, name))
    if (unknown !== undefined) throw new Error(`Unknown place '${unknown}'`)
    if (!/^\d+$/.test(values.port ?? '1')) throw new Error(`Invalid port '${values.port}'`)
    const chosen =
      positionals.length > 0 ? positionals : Object.keys(PLACES).filter((name) => name !== 'node')
    return { names: new Set(chosen), options: values, filters: words.slice(args.length + 1) }
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\nUsage: ${USAGE}\n`)
    return process.exit(2)
  }
}

async function testRuntime(name: string): Promise<boolean> {
  const file = (tarball ??= packSamsa(scratch, { builds: !options['no-build'] }))
  const port = options.port === undefined ? await freePorts(PORT_COUNT) : Number(options.port)
  const project = new Project(await RUNTIMES[name]!(path.join(scratch, name)))
  const install = { title: 'npm installs the tarball', run: () => project.install(file) }
  // The examples always run on Node.js.
  const examples = ['node', 'wine'].includes(name) ? exampleSteps(project) : []
  return runSteps(name, project, [install, ...smokeTest(project, port), ...examples])
}

function testInstall(name: string): Promise<boolean> {
  const project = new Project({ directory: path.join(scratch, name), launcher: [], run: ['node'] })
  return runSteps(name, project, installSteps(project, name))
}

function testSource(name: string, machine: Machine): Promise<boolean> {
  const project = new Project(machine.runtime, 'output')
  return runSteps(name, project, readmeSteps(project, machine, filters))
}

/** Stops at the first failed step, because each step builds on the previous ones. */
async function runSteps(name: string, project: Project<Launcher>, steps: Step[]): Promise<boolean> {
  try {
    for (const { title, run, skipReason, timeoutMs } of steps) {
      if (skipReason !== undefined) {
        print(`skip   ${name}: ${title} (${skipReason})`)
        continue
      }
      const startedAt = performance.now()
      try {
        await project.withTimeout(run(), timeoutMs)
      } catch (error) {
        print(`FAILED ${name}: ${title}\n${(error as Error).stack}\n${project.serverLogs()}`)
        return false
      }
      print(`ok     ${name}: ${title} (${secondsSince(startedAt)} s)`)
    }
    return true
  } finally {
    await project.killAll()
    await project.runtime.close?.()
  }
}

function secondsSince(startedAt: number): string {
  return ((performance.now() - startedAt) / 1000).toFixed(1)
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
