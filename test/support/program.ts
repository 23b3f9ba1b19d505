// Runs external programs: in the background with a log file (`startProgram`), or to completion
// (`programOutput` and `runProgram`).
import { execFile, spawnSync } from 'node:child_process'
import { createWriteStream, readFileSync } from 'node:fs'
import { killOnExit, Subprocess } from './subprocess.ts'

/** A background process whose output is written to a log file. */
export interface Program {
  readonly pid: number
  readonly logFile: string
  /** Resolves with the exit code, or with null after a signal or a failed start. */
  readonly ended: Promise<number | null>
  /** Resolves with the first match in past or future output. Rejects if the process exits first. */
  line(pattern: RegExp, timeoutMs: number): Promise<RegExpMatchArray>
  /** Like `line`, but kills the process if the line does not appear. */
  ready(pattern: RegExp, timeoutMs: number): Promise<RegExpMatchArray>
  /** Sends SIGTERM, then SIGKILL after `graceMs` (default: 10 s). Resolves like `ended`. */
  stop(graceMs?: number): Promise<number | null>
  kill(): Promise<void>
}

interface ProgramOptions {
  readonly logFile: string
  readonly cwd?: string
  readonly env?: NodeJS.ProcessEnv
}

/** How much recent output `line` searches. The log file has all of it. */
const MAX_SEARCHED_CHARACTERS = 200_000

export function startProgram(
  command: string,
  args: readonly string[],
  { logFile, cwd, env }: ProgramOptions,
): Program {
  const log = createWriteStream(logFile, { flags: 'a' })
  const watchers = new Set<() => void>()
  let output = ''
  const onOutput = (text: string) => {
    log.write(text)
    output = (output + text).slice(-MAX_SEARCHED_CHARACTERS)
    for (const watcher of watchers) watcher()
  }
  const child = new Subprocess(command, args, {
    cwd,
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
    onStdout: onOutput,
    onStderr: onOutput,
  })
  let hasEnded = false
  const ended = child.exited
    .catch((error: Error) => {
      output += `\nCannot start ${command}: ${error.message}\n`
      return null
    })
    .finally(() => {
      hasEnded = true
      for (const watcher of watchers) watcher()
    })
  void child.closed.catch(() => null).then(() => log.end())

  function line(pattern: RegExp, timeoutMs: number): Promise<RegExpMatchArray> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => settle(null, `within ${timeoutMs} ms`), timeoutMs)
      const check = () => {
        const found = output.match(pattern)
        if (found !== null || hasEnded) settle(found, 'before it exited')
      }
      const settle = (found: RegExpMatchArray | null, when: string) => {
        clearTimeout(timer)
        watchers.delete(check)
        if (found !== null) resolve(found)
        else
          reject(new Error(`${command} did not print ${pattern} ${when}\n${output.slice(-4000)}`))
      }
      watchers.add(check)
      check()
    })
  }

  return {
    pid: child.pid,
    logFile,
    ended,
    line,
    ready: (pattern, timeoutMs) =>
      line(pattern, timeoutMs).catch(async (error: unknown) => {
        await child.kill()
        throw error
      }),
    stop: (graceMs) => child.stop(graceMs),
    kill: () => child.kill(),
  }
}

/** Only detects a program that hangs, so it is generous enough for a slow machine. */
const DEFAULT_TIMEOUT_MS = 600_000

interface RunOptions {
  readonly input?: string
  readonly cwd?: string
  readonly timeoutMs?: number
}

/**
 * Runs a program to completion and resolves with its standard output. Rejects with the output if the
 * exit code is not 0. It does not block, so other checks in this process keep running.
 */
export function programOutput(
  command: string,
  args: readonly string[],
  { input, cwd, timeoutMs = DEFAULT_TIMEOUT_MS }: RunOptions = {},
): Promise<string> {
  return new Promise((resolve, reject) => {
    const settings = {
      maxBuffer: 64 << 20,
      timeout: timeoutMs,
      ...(cwd === undefined ? {} : { cwd }),
    }
    const child = execFile(command, args, settings, (error, stdout, stderr) => {
      if (error === null) resolve(stdout)
      else
        reject(
          new Error(describeFailure(command, args, error.code ?? error.signal, stdout, stderr)),
        )
    })
    killOnExit(child)
    // Writing to a process that has already exited fails with EPIPE.
    child.stdin!.on('error', () => undefined)
    child.stdin!.end(input)
  })
}

/** The synchronous form of `programOutput`, for setup steps during which nothing else runs. */
export function runProgram(
  command: string,
  args: readonly string[],
  options: RunOptions & { readonly showsStderr?: boolean } = {},
): string {
  const result = spawnSync(command, args, {
    encoding: 'utf8',
    stdio: ['pipe', 'pipe', options.showsStderr === true ? 'inherit' : 'pipe'],
    maxBuffer: 64 << 20,
    timeout: options.timeoutMs ?? DEFAULT_TIMEOUT_MS,
    ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
    ...(options.input === undefined ? {} : { input: options.input }),
  })
  if (result.error !== undefined) {
    throw new Error(`cannot run ${command}: ${result.error.message}`, { cause: result.error })
  }
  if (result.status !== 0) {
    throw new Error(
      describeFailure(command, args, result.status, result.stdout, result.stderr ?? ''),
    )
  }
  return result.stdout
}

function describeFailure(
  command: string,
  args: readonly string[],
  status: unknown,
  ...printed: readonly string[]
): string {
  const words = [command, ...args.slice(0, 8)].join(' ')
  return `${words} ended with ${String(status)}:\n${printed.join('\n').slice(-6000)}`
}

/** Returns the last lines of a log file, for a failure report. */
export function logTail(file: string, lines = 40): string {
  return readFileSync(file, 'utf8').trimEnd().split('\n').slice(-lines).join('\n')
}
