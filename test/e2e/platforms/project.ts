// A user's project with the tarball installed, and the processes that a runtime runs in it.
// Standard input and output are files, because Node under Wine cannot use Unix pipes.
import assert from 'node:assert/strict'
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { cp } from 'node:fs/promises'
import path from 'node:path'
import { signalTo } from '../../../src/platform/signals.ts'
import { logTail } from '../../support/program.ts'
import { Subprocess } from '../../support/subprocess.ts'
import { until } from '../../support/until.ts'
import { npm } from './npm.ts'
import type { Runtime } from './runtimes.ts'

/** Only detects a hang. A step takes seconds on a quiet machine. */
const STEP_TIMEOUT_MS = 240_000
const POLL_INTERVAL_MS = 200

/** Relative to the project. Windows accepts forward slashes too. */
const SAMSA = 'node_modules/samsa/bin/samsa'

/** The part of a runtime that starts its processes. */
export type Launcher = Omit<Runtime, 'test' | 'testFiles' | 'isWindows'>

export interface Child {
  /** Resolves with the exit code, or with null if the process was killed. */
  readonly exited: Promise<number | null>
  isRunning(): boolean
  stdout(): string
  /** The command, and the last lines of its output. */
  describe(): string
  /** Kills the process without a clean shutdown. This works on every system. */
  kill(): Promise<void>
  /** Acts like Ctrl-C on a process that was started with `isJob`, and waits for its exit. */
  pressCtrlC(): Promise<void>
  /** Like `pressCtrlC`, and expects exit code 130. */
  interrupt(): Promise<void>
}

interface SpawnOptions {
  /** Default: the project's directory. */
  readonly cwd?: string
  readonly env?: NodeJS.ProcessEnv
  /** On Linux, gives the process its own process group, as a shell does. */
  readonly isJob?: boolean
}

export class Project<R extends Launcher = Runtime> {
  readonly runtime: R
  readonly directory: string
  readonly #children: Child[] = []
  readonly #servers: Child[] = []
  #lastPollError: Error | undefined
  #isClosed = false

  /** Users' paths contain spaces, commas and characters outside ASCII. */
  constructor(runtime: R, folder = 'Doe, Jörg') {
    this.runtime = runtime
    this.directory = path.join(runtime.directory, folder)
    mkdirSync(this.path('logs'), { recursive: true })
  }

  async install(tarball: string): Promise<void> {
    writeFileSync(this.path('package.json'), '{ "private": true }\n')
    const flags = ['--ignore-scripts', '--no-audit', '--no-fund', '--fetch-retries=5']
    npm(['install', ...flags, ...(this.runtime.installArgs ?? []), tarball], this.directory)
    await cp(path.join(import.meta.dirname, 'project'), this.directory, { recursive: true })
    // `deno test` type-checks Samsa's declarations, which refer to Node's.
    for (const name of ['kafkajs', '@types/node', 'undici-types']) {
      const source = path.join(import.meta.dirname, '../../..', 'node_modules', name)
      await cp(source, this.path('node_modules', name), { recursive: true })
    }
  }

  path(...names: string[]): string {
    return path.join(this.directory, ...names)
  }

  /** Starts a command of the runtime in the project's directory. */
  spawn(command: readonly string[], input = '', options: SpawnOptions = {}): Child {
    assert.ok(!this.#isClosed, 'The smoke test has ended')
    const prefix = this.path('logs', String(this.#children.length))
    writeFileSync(`${prefix}.in`, input)
    const stdio = [
      openSync(`${prefix}.in`, 'r'),
      openSync(`${prefix}.out`, 'w'),
      openSync(`${prefix}.err`, 'w'),
    ]
    const isGroup = options.isJob === true && process.platform === 'linux'
    const setsid = isGroup ? ['/usr/bin/setsid'] : []
    const [executable, ...args] = [...setsid, ...this.runtime.launcher, ...command]
    // The first command starts without a code cache, and later ones use it, as a user's do.
    const own = { NO_COLOR: '1', XDG_CACHE_HOME: this.path('cache'), ...this.runtime.env }
    const env = { ...process.env, ...own, ...options.env }
    const cwd = options.cwd ?? this.directory
    const spawned = new Subprocess(executable!, args, { cwd, env, stdio })
    for (const descriptor of stdio) closeSync(descriptor)
    const child: Child = {
      exited: spawned.exited,
      isRunning: () => spawned.isRunning(),
      stdout: () => readFileSync(`${prefix}.out`, 'utf8'),
      describe: () =>
        [`> ${command.join(' ')}`, logTail(`${prefix}.out`), logTail(`${prefix}.err`)].join('\n'),
      kill() {
        if (isGroup && spawned.isRunning()) signalTo(-spawned.pid, 'SIGKILL')
        return spawned.kill()
      },
      async pressCtrlC() {
        signalTo(isGroup ? -spawned.pid : spawned.pid, 'SIGINT')
        await spawned.exited
      },
      async interrupt() {
        await child.pressCtrlC()
        await expectExit(child, 130)
      },
    }
    this.#children.push(child)
    return child
  }

  spawnSamsa(args: readonly string[], input?: string, options?: SpawnOptions): Child {
    return this.spawn([...this.runtime.run, SAMSA, ...args], input, options)
  }

  /** Runs `samsa ARGS`, expects exit code 0 and returns its standard output. */
  async samsa(args: readonly string[], input?: string): Promise<string> {
    const child = this.spawnSamsa(args, input)
    await expectExit(child, 0)
    return child.stdout()
  }

  /** Starts `samsa ARGS` and waits until it prints that it is ready. */
  async startServer(args: readonly string[]): Promise<Child> {
    const server = this.spawnSamsa(args)
    this.#servers.push(server)
    await this.printed(server, /\bready after\b/)
    assert.ok(server.isRunning(), `samsa ${args.join(' ')} exited during start-up`)
    return server
  }

  /** Waits for a match in the child's output, and returns its last group. */
  async printed(child: Child, pattern: RegExp): Promise<string> {
    await this.eventually(() => child.isRunning() && assert.match(child.stdout(), pattern))
    return (pattern.exec(child.stdout()) ?? assert.fail(child.describe())).at(-1)!
  }

  /** Prints the child's output until it exits. */
  async follow(child: Child): Promise<void> {
    let shown = 0
    await this.eventually(() => {
      const output = child.stdout()
      process.stdout.write(output.slice(shown))
      shown = output.length
      assert.ok(!child.isRunning(), 'The command is still running')
    })
  }

  /** Retries `check` until it does not throw. The timeout of the step ends the retries. */
  async eventually(check: () => unknown): Promise<void> {
    const passes = async () => {
      if (this.#isClosed) throw new Error('The smoke test has ended')
      try {
        await check()
        this.#lastPollError = undefined
        return true
      } catch (error) {
        this.#lastPollError = error as Error
        return false
      }
    }
    await until('the check to pass', Infinity, passes, POLL_INTERVAL_MS)
  }

  async withTimeout(step: Promise<void>, timeoutMs = STEP_TIMEOUT_MS): Promise<void> {
    let timer: NodeJS.Timeout | undefined
    const timeout = new Promise<never>((_, reject) => {
      timer = setTimeout(() => {
        const detail = this.#lastPollError?.message ?? this.#children.at(-1)?.describe()
        reject(new Error(`Timed out after ${timeoutMs / 1000} s: ${detail}`))
      }, timeoutMs)
    })
    await Promise.race([step, timeout]).finally(() => clearTimeout(timer))
  }

  /** Returns the last output of the most recently started broker or cluster. */
  serverLogs(): string {
    return this.#servers.at(-1)?.describe() ?? ''
  }

  /** The nodes of a cluster and the console exit when their parent process does. */
  async killAll(): Promise<void> {
    this.#isClosed = true
    await Promise.all(this.#children.map((child) => child.kill()))
  }
}

export async function expectExit(child: Child, expected: number): Promise<void> {
  const code = await child.exited
  assert.ok(code === expected, `Expected exit code ${expected}, got ${code}\n${child.describe()}`)
}
