// Selects stages of `npm run verify`, runs them in order and reports the results.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { createWriteStream, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import path from 'node:path'
import { parseArgs, stripVTControlCharacters } from 'node:util'

export interface Stage {
  readonly name: string
  /** A shell command. It can read the seed of this run from $SEED. */
  readonly command: string
  readonly covers: string
  /** Path prefixes. `--changed` runs the stage if a matching file has changed. */
  readonly touchedBy: readonly string[]
}

interface Outcome {
  readonly name: string
  readonly passed: boolean
  readonly seconds: number
  readonly slow: readonly string[]
  /** The lines of the output that explain the failure. */
  readonly failures: readonly string[]
  readonly log: string
}

const LOGS = 'logs/verify'
/**
 * The durations of the stages depend on the machine and not on the clone, so they are stored
 * outside the repository.
 */
const TIMES = path.join(
  process.env['TEST_CACHE_DIR'] ?? path.join(homedir(), '.cache', 'samsa'),
  'verify-seconds.json',
)
const USAGE = 'npm run verify [-- NAME... --changed[=COMMIT] --seed N --json --list]'

let running: ChildProcess | undefined

/** Resolves with the exit code. */
export async function verify(stages: readonly Stage[], args: readonly string[]): Promise<number> {
  let asked
  try {
    asked = read(stages, args)
  } catch (error) {
    say(`${USAGE}\n${(error as Error).message}`)
    return 2
  }
  const { chosen, seed, isJson, isList } = asked
  const times = lastTimes()
  if (isList) {
    const listed = chosen.map((stage) => ({ ...stage, seconds: times[stage.name] ?? null }))
    print(isJson ? JSON.stringify(listed, null, 2) : plan(chosen, times))
    return 0
  }
  mkdirSync(LOGS, { recursive: true })
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => void stop())
  const outcomes: Outcome[] = []
  say(`${plan(chosen, times)}\nseed ${seed} (pass --seed ${seed} to repeat this run)`)
  for (const stage of chosen) {
    const outcome = await run(stage, seed)
    outcomes.push(outcome)
    say(line(outcome))
    for (const why of [...outcome.failures, ...outcome.slow]) say(`  ${why.slice(0, 300)}`)
    if (outcome.passed) keepTime(outcome)
    else say(`  full output: ${outcome.log}`)
  }
  if (isJson) print(JSON.stringify({ seed, stages: outcomes }, null, 2))
  else if (outcomes.length > 1) print(`\n${outcomes.map(line).join('\n')}`)
  return outcomes.every(({ passed }) => passed) ? 0 : 1
}

/** Parses the arguments and selects the stages. Throws an error with a message for the user. */
function read(stages: readonly Stage[], args: readonly string[]) {
  const flag = { type: 'boolean', default: false } as const
  const text = { type: 'string' } as const
  const { values, positionals: names } = parseArgs({
    args: args.map((word) => (word === '--changed' ? '--changed=' : word)),
    options: { seed: text, changed: text, json: flag, list: flag },
    allowPositionals: true,
  })
  const all = stages.map(({ name }) => name)
  const unknown = names.filter((name) => !all.includes(name))
  if (unknown.length > 0) {
    throw new Error(`Unknown stage ${unknown.join(', ')}: expected one of ${all.join(', ')}`)
  }
  const seed = Number(values.seed ?? Math.floor(Math.random() * 1_000_000))
  if (!Number.isSafeInteger(seed))
    throw new Error(`Invalid --seed ${values.seed}: expected an integer`)
  const changed = values.changed === undefined ? undefined : changedFiles(values.changed)
  const isTouched = ({ touchedBy }: Stage): boolean =>
    changed?.some((file) => touchedBy.some((start) => file.startsWith(start))) ?? names.length === 0
  const chosen = stages.filter((stage) => names.includes(stage.name) || isTouched(stage))
  return { chosen, seed, isJson: values.json, isList: values.list }
}

/**
 * Returns the changed and new files of the working tree, compared with `commit`. The default is the
 * commit at which the branch diverged from its upstream or from main.
 */
function changedFiles(commit: string): string[] {
  const git = (...words: string[]): string =>
    execFileSync('git', words, { encoding: 'utf8', stdio: 'pipe' }).trim()
  const bases = commit === '' ? ['@{upstream}', 'main', 'HEAD'] : [commit]
  for (const name of bases) {
    let base
    try {
      base = git('merge-base', '--end-of-options', name, 'HEAD')
    } catch {
      continue
    }
    const differing = git('diff', '--name-only', '--no-renames', '-z', base)
    const added = git('ls-files', '--others', '--exclude-standard', '-z')
    const files = `${differing}\0${added}`.split('\0').filter((file) => file !== '')
    say(`files that differ from ${name} (${base.slice(0, 7)}): ${files.length}`)
    return files
  }
  throw new Error(`Invalid --changed: this repository has no commit ${bases.at(-1)}`)
}

/** Returns the duration in seconds of each stage's last successful run. */
function lastTimes(): Readonly<Record<string, number>> {
  try {
    return JSON.parse(readFileSync(TIMES, 'utf8')) as Record<string, number>
  } catch {
    return {}
  }
}

function keepTime({ name, seconds }: Outcome): void {
  mkdirSync(path.dirname(TIMES), { recursive: true })
  writeFileSync(TIMES, `${JSON.stringify({ ...lastTimes(), [name]: seconds }, null, 2)}\n`)
}

function plan(stages: readonly Stage[], times: Readonly<Record<string, number>>): string {
  if (stages.length === 0) return 'No stage covers these files.'
  const width = process.stdout.columns || Infinity
  const rows = stages.map(({ name, covers }) => {
    const last = times[name] === undefined ? '?' : clock(times[name])
    return `${name.padEnd(12)} ${last.padStart(6)}  ${covers}`.slice(0, width)
  })
  const sum = stages.reduce((all, { name }) => all + (times[name] ?? 0), 0)
  const unknown = stages.filter(({ name }) => times[name] === undefined).length
  const more =
    unknown === 0 ? '' : `, not counting ${unknown} stages that have not passed on this machine yet`
  return [...rows, `${'total'.padEnd(12)} ${clock(sum).padStart(6)}  last time${more}`].join('\n')
}

/**
 * Runs a stage and writes its output to a log file. The terminal shows the elapsed time and the
 * last line.
 */
async function run({ name, command }: Stage, seed: number): Promise<Outcome> {
  const log = `${LOGS}/${name}.log`
  const file = createWriteStream(log)
  const started = performance.now()
  const seconds = () => Math.round((performance.now() - started) / 1000)
  // The stage gets its own process group, so that its child processes can be killed with it.
  const child = spawn(command, {
    shell: true,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, SEED: String(seed) },
  })
  running = child
  let last = ''
  for (const output of [child.stdout, child.stderr]) {
    output.on('data', (chunk: Buffer) => {
      file.write(chunk)
      const text = stripVTControlCharacters(chunk.toString('utf8'))
      last = text.trimEnd().split('\n').at(-1)?.trim() || last
    })
  }
  const isTerminal = process.stderr.isTTY
  say(`${name}: ${command.replaceAll('$SEED', String(seed))}`)
  const progress = setInterval(
    () => {
      const text = `${name} ${clock(seconds())} ${last}`.slice(
        0,
        (process.stderr.columns || 120) - 1,
      )
      process.stderr.write(isTerminal ? `\r\x1b[K${text}` : `${text}\n`)
    },
    isTerminal ? 1000 : 30_000,
  )
  const code = await new Promise<number | null>((resolve) => {
    // Processes that the stage leaves running would keep its output pipes open.
    child.on('exit', () => kill(child, 'SIGKILL'))
    child.on('close', resolve)
    child.on('error', () => resolve(null))
  })
  clearInterval(progress)
  if (isTerminal) process.stderr.write('\r\x1b[K')
  await new Promise<void>((resolve) => file.end(resolve))
  const lines = stripVTControlCharacters(readFileSync(log, 'utf8')).split('\n')
  const found = lines.filter((text) => /\bFAIL(ED)?\b|\bdiffers\b|^\w*Error: /.test(text))
  return {
    name,
    passed: code === 0,
    seconds: seconds(),
    slow: lines.filter((text) => /^\s*slow /.test(text)).map((text) => text.trim()),
    failures: code === 0 ? [] : found.length > 0 ? found.slice(0, 20) : lines.slice(-15),
    log,
  }
}

async function stop(): Promise<void> {
  if (running !== undefined) {
    kill(running, 'SIGTERM')
    await Promise.race([
      new Promise((resolve) => running!.on('exit', resolve)),
      new Promise((resolve) => setTimeout(resolve, 10_000)),
    ])
    kill(running, 'SIGKILL')
  }
  process.exit(130)
}

/** Sends a signal to the stage's process group, which may already have exited. */
function kill({ pid }: ChildProcess, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, signal)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}

function line({ name, passed, seconds, slow }: Outcome): string {
  const figures = slow.length === 0 ? '' : `  ${slow.length} slow`
  return `${name.padEnd(12)} ${passed ? 'passed' : 'FAILED'} ${clock(seconds).padStart(6)}${figures}`
}

function clock(seconds: number): string {
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`
}

/** Prints progress to stderr, because stdout carries the result. */
function say(text: string): void {
  process.stderr.write(`${text}\n`)
}

function print(text: string): void {
  process.stdout.write(`${text}\n`)
}
