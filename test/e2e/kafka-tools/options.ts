// `npx tsx test/e2e/kafka-tools/options.ts [PATTERN] [--every=N] [--checkout=DIR]` runs generated
// command lines through Apache Kafka's tools and Samsa's, each on a Samsa broker in the same state,
// and compares the exit codes and the brokers' states afterwards. PATTERN and --every select lines,
// and --checkout tests the scripts of another checkout. Requires Java 25 and Maven.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { integerOption, parseOptions } from '../../support/script-options.ts'
import type { Tool } from './classes.ts'
import { commandLines } from './command-lines.ts'
import { reasonFor } from './known-differences.ts'
import { FILES, INPUT, Sandbox } from './sandbox.ts'
import { compare, count, finish } from './compare.ts'
import { type Printed, runInSharedJvm } from './run-tool.ts'
import { scratch } from './sides.ts'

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

for (const [name, text] of Object.entries(FILES)) writeFileSync(path.join(scratch, name), text)
let sandbox = await Sandbox.start(scratch)
const initial = await sandbox.state()

for (const line of lines) {
  const apache = await outcomeOf(line, runApache)
  const samsa = await outcomeOf(line, runSamsa)
  const [expected, found] = [apache, samsa].map(({ code, changes }) => `exit ${code} [${changes}]`)
  const verdict =
    expected === found ? `same, exit code ${samsa.code}` : reasonFor(line, apache, samsa)
  if (verdict !== undefined) count(verdict)
  else compare(line, `${expected} ${firstLine(apache)}`, `${found} ${firstLine(samsa)}`)
}
finish()

function firstLine({ out, error }: Printed): string {
  return (error || out).trim().split('\n')[0]!
}

/** Runs a line, and replaces the broker if its state has changed. */
async function outcomeOf(line: string, run: (words: string[]) => Promise<Printed>) {
  const result = await run(sandbox.words(line))
  const state = await sandbox.state()
  const changes = [
    ...initial.filter((fact) => !state.includes(fact)).map((fact) => `-${fact}`),
    ...state.filter((fact) => !initial.includes(fact)).map((fact) => `+${fact}`),
  ].join('; ')
  if (state.join() !== initial.join()) {
    await sandbox.stop()
    sandbox = await Sandbox.start(scratch)
  }
  return { ...result, changes }
}

async function runSamsa(words: string[]): Promise<Printed> {
  const context = sandbox.context()
  const code = await runCommand(context, ['kafka', ...words])
  return { code, out: context.printed.out, error: context.printed.error }
}

function runApache([tool, ...words]: string[]): Promise<Printed> {
  return runInSharedJvm(`kafka-${tool}` as Tool, words, INPUT)
}
