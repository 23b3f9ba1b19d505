// Wraps a child process for the slow harnesses, and ensures that it does not outlive the harness.
import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process'

export interface SubprocessOptions {
  readonly cwd?: string | undefined
  /** The complete environment (default: that of this process). */
  readonly env?: NodeJS.ProcessEnv | undefined
  /** Default: three pipes. */
  readonly stdio?: StdioOptions
  readonly onStdout?: (text: string) => void
  readonly onStderr?: (text: string) => void
}

export class Subprocess {
  /** The process ID, or -1 if the process could not be started. */
  readonly pid: number
  /** Resolves with the exit code, or with null after a signal. Rejects if the start failed. */
  readonly exited: Promise<number | null>
  /** Like `exited`, but also waits for the end of the output, which can arrive after the exit. */
  readonly closed: Promise<number | null>
  readonly #child: ChildProcess

  constructor(command: string, args: readonly string[], options: SubprocessOptions = {}) {
    const { cwd, env, stdio = 'pipe', onStdout, onStderr } = options
    const child = spawn(command, args, { ...(cwd && { cwd }), env: localEnvironment(env), stdio })
    killOnExit(child)
    child.stdout?.setEncoding('utf8').on('data', (text: string) => onStdout?.(text))
    child.stderr?.setEncoding('utf8').on('data', (text: string) => onStderr?.(text))
    // Writing to a process that has already exited fails with EPIPE.
    child.stdin?.on('error', () => undefined)
    this.#child = child
    this.pid = child.pid ?? -1
    this.exited = new Promise((resolve, reject) => child.on('exit', resolve).on('error', reject))
    this.closed = new Promise((resolve, reject) => child.on('close', resolve).on('error', reject))
    // Callers await only one of the two promises, and the other must not be an unhandled rejection.
    void Promise.allSettled([this.exited, this.closed])
  }

  isRunning(): boolean {
    return this.pid !== -1 && this.#child.exitCode === null && this.#child.signalCode === null
  }

  write(text: string): void {
    this.#child.stdin!.write(text)
  }

  endInput(): void {
    this.#child.stdin!.end()
  }

  /** Sends a signal, unless the process has exited. */
  signal(signal: NodeJS.Signals): void {
    if (this.isRunning()) this.#child.kill(signal)
  }

  /** Sends SIGTERM, then SIGKILL after `graceMs`. Resolves with the exit code, if there is one. */
  async stop(graceMs = 10_000): Promise<number | null> {
    this.signal('SIGTERM')
    const timer = setTimeout(() => this.signal('SIGKILL'), graceMs)
    const code = await this.exited.catch(() => null)
    clearTimeout(timer)
    return code
  }

  /** Kills the process without a clean shutdown, on any platform, and waits for it to exit. */
  async kill(): Promise<void> {
    this.signal('SIGKILL')
    await this.exited.catch(() => undefined)
  }
}

const runningPids = new Set<number>()
let hasExitHandler = false

/** Kills `child` when this process exits, including after a failure or Ctrl-C. */
export function killOnExit(child: ChildProcess): void {
  const { pid } = child
  if (pid === undefined) return
  runningPids.add(pid)
  child.on('exit', () => runningPids.delete(pid))
  if (hasExitHandler) return
  hasExitHandler = true
  process.on('exit', () => {
    for (const running of runningPids) process.kill(running, 'SIGKILL')
    runningPids.clear()
  })
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130))
}

/**
 * Returns the environment without NODE_EXTRA_CA_CERTS, for processes that connect only to this
 * machine. Node reads those certificates at every start, which doubles its start-up time.
 */
export function localEnvironment(from: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
  const { NODE_EXTRA_CA_CERTS: _, ...rest } = from
  return rest
}
