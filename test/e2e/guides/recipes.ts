// Runs the guides' recipes as printed, in a project with the packed package.
// Each command has its own network and processes, because the recipes use fixed ports.
// Usage: npx tsx test/e2e/guides/recipes.ts [RECIPE...], with the names in RECIPES
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parse } from 'yaml'
import { readManual } from '../../support/manual.ts'
import { runProgram } from '../../support/program.ts'
import { packSamsa } from '../package/pack.ts'
import { ISOLATE, requireIsolation } from '../testcontainers/suites.ts'
import { applyToFiles, firstBlock, section, stepsOf } from './page.ts'

const RECIPES = { dev, playwright, ci, breakpoint }
const GUIDE = stepsOf(readManual('docs/guides/nodejs.md'))
const PRODUCER = `import { Kafka } from 'kafkajs'
  const brokers = [process.env.KAFKA_BOOTSTRAP_SERVERS ?? 'localhost:9092']
  const producer = new Kafka({ brokers }).producer()
  await producer.connect()
  const send = (value) => producer.send({ topic: 'orders', messages: [{ value }] })`

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(RECIPES)
for (const name of names) assert.ok(name in RECIPES, `${name} is none of ${Object.keys(RECIPES)}`)
requireIsolation()

const project = mkdtempSync(path.join(tmpdir(), 'samsa-recipes-'))
process.on('exit', () => rmSync(project, { recursive: true, force: true }))
const prefix = path.join(project, 'global')
process.env['npm_config_prefix'] = prefix
process.env['PATH'] = [path.join(prefix, 'bin'), process.env['PATH']].join(path.delimiter)
write('package.json', '{ "scripts": { "test": "vitest run billing" } }')
npm('install', '--no-audit', packSamsa(project), 'kafkajs', 'vitest', '@playwright/test')

for (const name of names) {
  try {
    for (const step of GUIDE) if (step.kind === 'file') applyToFiles(project, step)
    RECIPES[name]()
    console.log(`ok      ${name}`)
  } catch (error) {
    console.log(`FAILED  ${name}\n${String(error)}`)
    process.exitCode = 1
  }
}

function dev(): void {
  const text = section('docs/guides/terminal.md', 'Start the broker with your application')
  npm('pkg', 'set', `scripts.dev=${JSON.parse(firstBlock(text)).scripts.dev}`)
  // The application interrupts its whole process group, as Ctrl-C does.
  write(
    'app.mjs',
    `${PRODUCER}
    console.log('wrote offset', (await send('order'))[0].baseOffset)
    process.kill(0, 'SIGINT')`,
  )
  const start = 'setsid --wait npm run dev'
  const samsa = 'node_modules/.bin/samsa'
  const output = isolated(`${start}; ${start}; ${samsa} stop || exit; ${start}; ${samsa} status`)
  assert.match(output, /wrote offset 0.*wrote offset 1.*wrote offset 2/s)
}

function playwright(): void {
  const steps = stepsOf(section('docs/guides/control-port.md', 'Playwright'))
  for (const step of steps) applyToFiles(project, step)
  write(
    'server.mjs',
    `${PRODUCER}
    import { createServer } from 'node:http'
    createServer(async (request, response) => {
      await send(Buffer.concat(await request.toArray()))
      response.end()
    }).listen(3000, 'localhost')`,
  )
  // The second run fails if the first one leaves its broker behind.
  const run = 'npx playwright test orders --repeat-each 2'
  assert.match(isolated(`${run} && ${run}`), /2 passed.*2 passed/s)
}

function ci(): void {
  const workflow = parse(firstBlock(section('docs/guides/trace.md', 'Upload traces from CI')))
  const [install, test, upload] = workflow.jobs.test.steps.slice(-3)
  const traces = path.join(project, upload.with.path)
  runProgram('sh', ['-c', install.run], { cwd: project })
  isolated(test.run)
  rmSync(traces, { recursive: true })
  for (const step of GUIDE) if (step.kind === 'edit') applyToFiles(project, step)
  isolated(test.run, 1)
  assert.match(readdirSync(traces).join(), /^[^,]*only-a-paid-order[^,]*\.html$/)
}

/** Pauses the service during a wait, for longer than the session timeout of kafkajs. */
function breakpoint(): void {
  const edit = (name, from, to) => applyToFiles(project, { kind: 'edit', name, from, to })
  edit('billing.test.mjs', 'timeout: 15_000', 'timeout: 0')
  edit(
    'billing.mjs',
    'if (!paid) return',
    `if (!paid) return
    const session = new (await import('node:inspector')).Session()
    session.connect()
    session.on('Debugger.paused', () => {
      console.log('pause', Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 45_000))
    })
    session.post('Debugger.enable')
    debugger`,
  )
  assert.match(isolated('npm test -- --reporter=default'), /pause timed-out.*Tests +1 passed/s)
}

/** Returns the output of a shell script, which must exit with `exitCode`. */
function isolated(script: string, exitCode = 0): string {
  const keep = ['--keep', path.resolve(process.execPath, '../..')]
  const command = ['timeout', '300', 'bash', '-c', script]
  const { status, stdout, stderr } = spawnSync('bash', [ISOLATE, ...keep, '--', ...command], {
    cwd: project,
    env: { ...process.env, NO_COLOR: '1', npm_config_update_notifier: 'false' },
    encoding: 'utf8',
  })
  assert.equal(status, exitCode, stdout + stderr)
  return stdout + stderr
}

function write(name: string, text: string): void {
  writeFileSync(path.join(project, name), text)
}

function npm(...words: string[]): void {
  runProgram('npm', words, { cwd: project })
}
