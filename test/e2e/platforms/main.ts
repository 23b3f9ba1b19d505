// Installs the packed tarball in an empty project and runs the smoke test (smoke.ts) per runtime.
//
//   npx tsx test/e2e/platforms/main.ts [wine] [bun] [deno]   default: all three; needs Linux on x64
//   npx tsx test/e2e/platforms/main.ts node                  the current Node, on any system
//
// --tarball FILE tests that file instead of packing the checkout. --no-build packs the existing
// dist/. --port N uses ports N to N + 102.
// The `node` runtime must not depend on a shell, on signals or on a path separator.
import { mkdtempSync, readdirSync, realpathSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { stablePort } from '../../support/port.ts'
import { exampleSteps } from './examples.ts'
import { npm } from './npm.ts'
import { Project } from './project.ts'
import { RUNTIMES } from './runtimes.ts'
import { PORT_COUNT, smokeTest } from './smoke.ts'

const USAGE =
  'npx tsx test/e2e/platforms/main.ts [node|wine|bun|deno]... [--tarball FILE | --no-build] [--port N]'

const { names, options } = readArguments()
const scratch = realpathSync.native(mkdtempSync(path.join(tmpdir(), 'samsa-')))
const tarball = options.tarball === undefined ? pack() : path.resolve(options.tarball)
const summary: string[] = []
for (const name of names) {
  const startedAt = performance.now()
  const hasPassed = await testRuntime(name).catch((error: Error) => {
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
  try {
    const { values, positionals } = parseArgs({
      options: {
        tarball: { type: 'string' },
        port: { type: 'string' },
        'no-build': { type: 'boolean' },
      },
      allowPositionals: true,
    })
    const unknown = positionals.find((name) => !Object.hasOwn(RUNTIMES, name))
    if (unknown !== undefined) throw new Error(`Unknown runtime '${unknown}'`)
    if (!/^\d+$/.test(values.port ?? '1')) throw new Error(`Invalid port '${values.port}'`)
    const chosen = positionals.length > 0 ? positionals : ['wine', 'bun', 'deno']
    return { names: new Set(chosen), options: values }
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\nUsage: ${USAGE}\n`)
    return process.exit(2)
  }
}

/** Returns the path of the tarball. npm builds the package first, through its `prepare` script. */
function pack(): string {
  print(options['no-build'] ? 'packing' : 'building and packing')
  const scripts = options['no-build'] ? ['--ignore-scripts'] : []
  npm(
    ['pack', ...scripts, '--pack-destination', scratch],
    path.resolve(import.meta.dirname, '../../..'),
  )
  return path.join(scratch, readdirSync(scratch)[0]!)
}

/** Stops at the first failed step, because each step builds on the previous ones. */
async function testRuntime(name: string): Promise<boolean> {
  print(`${name}: installing`)
  const runtime = await RUNTIMES[name]!(path.join(scratch, name))
  const project = new Project(runtime)
  try {
    await project.install(tarball)
    const port = options.port === undefined ? await freePortRange() : Number(options.port)
    // The examples always run on Node.js.
    const examples = ['node', 'wine'].includes(name) ? exampleSteps(project) : []
    for (const { title, run, skipReason } of [...smokeTest(project, port), ...examples]) {
      if (skipReason !== undefined) {
        print(`skip   ${name}: ${title} (${skipReason})`)
        continue
      }
      const startedAt = performance.now()
      try {
        await project.withTimeout(run())
      } catch (error) {
        print(`FAILED ${name}: ${title}\n${(error as Error).stack}\n${project.serverLogs()}`)
        return false
      }
      print(`ok     ${name}: ${title} (${secondsSince(startedAt)} s)`)
    }
    return true
  } finally {
    await project.killAll()
    await runtime.close?.()
  }
}

/** Returns the first of PORT_COUNT consecutive free ports. */
async function freePortRange(): Promise<number> {
  let first = await stablePort()
  for (let last = first; last - first + 1 < PORT_COUNT;) {
    const next = await stablePort()
    if (next !== last + 1) first = next
    last = next
  }
  return first
}

function secondsSince(startedAt: number): string {
  return ((performance.now() - startedAt) / 1000).toFixed(1)
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
