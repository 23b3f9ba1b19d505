// `npx tsx test/e2e/script-options/main.ts [PATTERN] [--every=N] [--checkout=DIR]` runs generated
// command lines through Apache Kafka's tools and Samsa's, each on a Samsa broker in the same state,
// and compares the exit codes and the brokers' states afterwards. PATTERN and --every select lines,
// and --checkout tests the scripts of another checkout. Requires Java 17 and Maven.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { integerOption, parseOptions } from '../../support/script-options.ts'
import { apacheLibs } from '../apache-kafka/libs.ts'
import { CLASSES } from '../kafka-scripts/classes.ts'
import { Toolbox, type ToolResult } from '../real-clients/toolbox.ts'
import { commandLines } from './command-lines.ts'
import { reasonFor } from './known-differences.ts'
import { FILES, INPUT, Sandbox } from './sandbox.ts'

const { values, positionals } = parseOptions({
  options: { every: { type: 'string', default: '1' }, checkout: { type: 'string', default: '.' } },
  allowPositionals: true,
})
const every = integerOption('every', values.every, 1)
const commands = pathToFileURL(path.resolve(values.checkout, 'src/cli/commands.ts'))
const { runCommand } = await import(commands.href)
const lines = (await commandLines())
  .map(({ line }) => line)
  .filter((line, i) => i % every === 0 && new RegExp(positionals[0] ?? '').test(line))

const folder = mkdtempSync(path.join(tmpdir(), 'samsa-options-'))
process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
for (const [name, text] of Object.entries(FILES)) writeFileSync(path.join(folder, name), text)
let stopJvm: () => unknown
process.on('exit', () => void stopJvm())
const startJvm = () => new Toolbox({ after: (stop) => void (stopJvm = stop) }, apacheLibs('4.3.1'))
let jvm = startJvm()
let sandbox = await Sandbox.start(folder)
const initial = await sandbox.state()

const counts = new Map<string, number>()
for (const line of lines) {
  const apache = await outcomeOf(line, runApache)
  const samsa = await outcomeOf(line, runSamsa)
  const isSame = apache.code === samsa.code && apache.changes === samsa.changes
  const verdict = isSame
    ? `same, exit code ${samsa.code}`
    : (reasonFor(line, apache, samsa) ?? 'unlisted')
  counts.set(verdict, (counts.get(verdict) ?? 0) + 1)
  if (verdict !== 'unlisted') continue
  console.log(line)
  for (const [name, { code, changes, out, err }] of Object.entries({ apache, samsa })) {
    console.log(`  ${name}: exit ${code} [${changes}] ${(err || out).trim().split('\n')[0]}`)
  }
}
for (const [verdict, count] of counts) console.log(`${String(count).padStart(4)} ${verdict}`)
const failed = counts.get('unlisted') ?? 0
console.log(`${lines.length - failed} passed, ${failed} failed`)
process.exit(failed === 0 && lines.length > 0 ? 0 : 1)

/** Runs a line, and replaces the broker if its state has changed. */
async function outcomeOf(line: string, run: (words: string[]) => Promise<ToolResult>) {
  const result = await run(sandbox.words(line))
  const state = await sandbox.state()
  const changes = [
    ...initial.filter((fact) => !state.includes(fact)).map((fact) => `-${fact}`),
    ...state.filter((fact) => !initial.includes(fact)).map((fact) => `+${fact}`),
  ].join('; ')
  if (state.join() !== initial.join()) {
    await sandbox.stop()
    sandbox = await Sandbox.start(folder)
  }
  return { ...result, changes }
}

async function runSamsa(words: string[]): Promise<ToolResult> {
  const context = sandbox.context()
  const code = await runCommand(context, ['kafka', ...words])
  return { code, out: context.printed.out, err: context.printed.error }
}

async function runApache([tool, ...words]: string[]): Promise<ToolResult> {
  try {
    return await jvm.run(CLASSES[`kafka-${tool}`], words, INPUT)
  } catch (error) {
    // On a usage error, argparse4j exits the JVM.
    const code = await jvm.exitCode()
    if (code === null) throw error
    jvm = startJvm()
    return { code, out: '', err: '' }
  }
}
