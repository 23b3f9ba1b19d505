// Runs docs/guides/data-directories.md as a test. Its `sh` blocks form one script, and each `text`
// block lists output that the preceding `sh` block must print. Kafka's scripts are shims around the
// jars from Maven. Paths and ports are passed in through the variables that the document defines. A
// command that did not run counts as a failure.
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { TOOLS_VERSION, type ApacheVersion } from '../../apache-kafka/libs.ts'
import { jvmOptions, loggingOptions } from '../../apache-kafka/node.ts'
import { stablePort } from '../../../support/port.ts'
import { startProgram } from '../../../support/program.ts'
import type { Trial } from '../trial.ts'

const DOCUMENT = 'docs/guides/data-directories.md'
/** The first section to run. */
const FIRST = '\n## Move a data directory manually'
const TOOLS = 'org.apache.kafka.tools'
/** The script takes about a minute on an idle machine. */
const PATIENCE_MS = 600_000

/** Main classes of Kafka's tool scripts. BROKER_SCRIPTS use the jars of the version under test. */
const SCRIPTS: Readonly<Record<string, string>> = {
  'kafka-topics.sh': `${TOOLS}.TopicCommand`,
  'kafka-console-producer.sh': `${TOOLS}.ConsoleProducer`,
  'kafka-console-consumer.sh': `${TOOLS}.consumer.ConsoleConsumer`,
  'kafka-consumer-groups.sh': `${TOOLS}.consumer.group.ConsumerGroupCommand`,
  'kafka-dump-log.sh': `${TOOLS}.DumpLogSegments`,
  'kafka-metadata-quorum.sh': `${TOOLS}.MetadataQuorumCommand`,
}
const BROKER_SCRIPTS: Readonly<Record<string, string>> = {
  'kafka-server-start.sh': 'kafka.Kafka',
  'kafka-storage.sh': 'kafka.tools.StorageTool',
}

/** A fenced code block of the document. */
interface Block {
  readonly language: string
  /** The 1-based line number of the block's first line in the document. */
  readonly line: number
  readonly lines: readonly string[]
}

export async function moving(trial: Trial, version: ApacheVersion): Promise<void> {
  const page = readFileSync(DOCUMENT, 'utf8')
  const first = page.indexOf(FIRST)
  if (first < 0) throw new Error(`${DOCUMENT} has no section${FIRST}`)
  // Blank out the earlier sections, so that line numbers stay the same.
  const text = page.slice(0, first).replaceAll(/[^\n]/g, '') + page.slice(first)
  const blocks = blocksOf(text)
  const strange = blocks.filter(({ language }) => language !== 'sh' && language !== 'text')
  trial.equal(`${DOCUMENT}: every block is shell or what it prints`, strange, [])
  const script = scriptOf(blocks, text.split('\n').length)
  trial.equal(`${DOCUMENT}: no command stands outside of them`, lonelyCommands(text, script), [])
  const { code, out, traced } = await run(trial, version, script)
  trial.expect(`${DOCUMENT} runs to its end with ${version}`, code === 0, [
    code,
    traced.slice(-600),
  ])
  const commands = commandLines(script)
  const ran = new Set([...traced.matchAll(/^\++(\d+):/gm)].map(([, line]) => Number(line)))
  const left = commands.filter((line) => !ran.has(line)).map((line) => script[line - 1])
  trial.expect(`${DOCUMENT}: all ${commands.length} commands ran`, left.length === 0, left)
  const wrong = promises(blocks).filter(({ after, lines }) => {
    const printed = out.split('\n')
    const from = printed.indexOf(`:: ${after}`)
    const part = printed.slice(from, printed.indexOf('::', from))
    return from < 0 || !lines.every((line) => part.includes(line))
  })
  trial.expect(`${DOCUMENT}: they print what it says`, wrong.length === 0, [wrong, out])
}

function blocksOf(text: string): Block[] {
  const blocks: Block[] = []
  let open: { language: string; line: number; lines: string[] } | undefined
  for (const [i, line] of text.split('\n').entries()) {
    if (line.startsWith('```')) {
      if (open === undefined) open = { language: line.slice(3), line: i + 2, lines: [] }
      else {
        blocks.push(open)
        open = undefined
      }
    } else open?.lines.push(line)
  }
  if (open !== undefined) throw new Error(`${DOCUMENT}: a block does not end`)
  return blocks
}

/** Builds a script with as many lines as the document, so that line numbers match. */
function scriptOf(blocks: readonly Block[], length: number): string[] {
  const script = Array.from({ length }, () => '')
  for (const { language, line, lines } of blocks) {
    if (language !== 'sh') continue
    // Replace the fences with markers that delimit the block's output.
    script[line - 2] = `echo ':: ${line}'`
    script[line - 1 + lines.length] = `echo '::'`
    for (const [i, text] of lines.entries()) script[line - 1 + i] = text
  }
  return script
}

/**
 * Returns the numbers of the lines that start a command. A here-document is part of its command,
 * and comments and empty lines are skipped.
 */
function commandLines(script: readonly string[]): number[] {
  const found: number[] = []
  let ending: string | undefined
  for (const [i, line] of script.entries()) {
    if (ending !== undefined) {
      if (line === ending) ending = undefined
      continue
    }
    ending = /<<'?(\w+)'?/.exec(line)?.[1]
    if (line.trim() !== '' && !line.startsWith('#')) found.push(i + 1)
  }
  return found
}

/** Returns inline commands with arguments that appear in no `sh` block, and so are untested. */
function lonelyCommands(text: string, script: readonly string[]): string[] {
  const prose = text.replaceAll(/^```[\s\S]*?^```/gm, '').replaceAll(/\([^)]*`[^)]*\)/g, '')
  const inline = [...prose.matchAll(/`([^`]+)`/g)].map(([, code]) => code!)
  return inline
    .filter((code) => /^(samsa|kcat|kafka-[\w-]+\.sh) /.test(code))
    .filter((code) => !script.some((line) => line.includes(code)))
}

/** Returns each `text` block with the line number of the `sh` block that must print it. */
function promises(blocks: readonly Block[]): { after: number; lines: readonly string[] }[] {
  let after = 0
  return blocks.flatMap(({ language, line, lines }) => {
    if (language === 'sh') after = line
    return language === 'text' ? [{ after, lines }] : []
  })
}

interface Ran {
  readonly code: number | null
  readonly out: string
  /** The output of `set -x`, with line numbers. */
  readonly traced: string
}

async function run(trial: Trial, version: ApacheVersion, script: readonly string[]): Promise<Ran> {
  const home = trial.directory()
  const kafka = path.join(home, 'kafka')
  shims(kafka, version)
  const file = path.join(home, 'moving.sh')
  writeFileSync(file, script.join('\n'))
  const trace = path.join(home, 'trace')
  const [port, controllerPort] = [await stablePort(), await stablePort()]
  const env = {
    ...process.env,
    PATH: `${path.join(kafka, 'ours')}:${process.env['PATH']}`,
    KAFKA: kafka,
    RELEASE: version.replace(/\.\d+$/, ''),
    DATA: path.join(home, 'data'),
    PORT: String(port),
    CONTROLLER_PORT: String(controllerPort),
  }
  // The trace goes to its own file, apart from the commands' output. However the script exits, the
  // trap stops any brokers that it left running.
  const begin =
    `exec 9>${trace}; BASH_XTRACEFD=9; PS4='+\${LINENO}:'; trap 'set +e; jobs -p | xargs -r kill; wait' EXIT; ` +
    `set -euxo pipefail; . ${file}`
  const program = startProgram('bash', ['-c', begin], {
    logFile: path.join(home, 'out'),
    cwd: home,
    env,
  })
  trial.after(() => program.kill())
  // The script waits for brokers, so it would hang if one failed to start.
  const timer = setTimeout(() => void program.stop(), PATIENCE_MS)
  const code = await program.ended
  clearTimeout(timer)
  return {
    code,
    out: readFileSync(program.logFile, 'utf8'),
    traced: readFileSync(trace, 'utf8'),
  }
}

/** Creates $KAFKA/bin as in Apache Kafka's tarball, and a `samsa` that runs this checkout. */
function shims(kafka: string, version: ApacheVersion): void {
  const bin = path.join(kafka, 'bin')
  const ours = path.join(kafka, 'ours')
  for (const dir of [bin, ours]) mkdirSync(dir, { recursive: true })
  const write = (file: string, command: string) => {
    writeFileSync(file, `#!/bin/sh\nexec ${command} "$@"\n`)
    chmodSync(file, 0o755)
  }
  const java = (of: ApacheVersion, className: string) => {
    // The options are quoted so that the shell does not expand the * in the class path.
    const options = [...jvmOptions(of, 512), ...loggingOptions(kafka)]
    return `java ${options.map((option) => `'${option}'`).join(' ')} ${className}`
  }
  for (const [name, className] of Object.entries(SCRIPTS)) {
    write(path.join(bin, name), java(TOOLS_VERSION, className))
  }
  for (const [name, className] of Object.entries(BROKER_SCRIPTS)) {
    write(path.join(bin, name), java(version, className))
  }
  write(path.join(ours, 'samsa'), `${process.execPath} ${path.resolve('bin', 'samsa')}`)
}
