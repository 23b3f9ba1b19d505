// Runs a server or a service as a child process. It reports the program's warnings and its exit,
// and never lets the program outlive the example.
import { type ChildProcess, spawn, type SpawnOptions } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { INTERRUPTED, onExit, pendingExitCode, warn } from './exit.ts'

const IS_WINDOWS = process.platform === 'win32'
const START_TIMEOUT_MS = 120_000
const RUN_TIMEOUT_MS = 180_000
const STOP_TIMEOUT_MS = 15_000
const REPORTED_LINES = 12
/** These lines of a stack trace would displace its error from the last lines. */
const LIBRARY_FRAME = /^\s+at .*(node_modules|node:)/

type Command = readonly [string, ...string[]]

export interface ProcessOptions extends Pick<SpawnOptions, 'cwd' | 'env' | 'uid' | 'gid'> {
  /** The signal that stops the program when the example exits. Default: SIGTERM. */
  stopSignal?: NodeJS.Signals
}

export interface ProgramOptions extends ProcessOptions {
  /** Matches the line with which the program says that it has started. */
  ready: RegExp
  /** Matches the lines that are repeated in the terminal. */
  show?: RegExp
  /** The file to which all lines are appended. */
  logFile?: string
  /** If true, the example exits with the program. Otherwise the other programs keep running. */
  isEssential?: boolean
}

export interface Program {
  /** Ends the process with SIGKILL, as in a crash. */
  kill(): Promise<void>
}

/** Resolves when the program is ready. Rejects with its last lines if it fails to start. */
export async function startProgram(
  name: string,
  command: Command,
  options: ProgramOptions,
): Promise<Program> {
  if (pendingExitCode() !== undefined) return never()
  const { child, exited } = launch(name, command, options)
  const output = watchOutput(name, child, options)
  const report = (event: string) => `${name} ${event}.${output.lastLines()}`

  const timeout = after(START_TIMEOUT_MS, `was not ready after ${START_TIMEOUT_MS / 1000} s`)
  const failure = await Promise.race([output.ready, exited, timeout])
  if (pendingExitCode() !== undefined) return never()
  if (failure !== undefined) throw new Error(report(failure))

  void exited.then((event) => {
    if (child.killed) return
    if (options.isEssential) throw new Error(report(event))
    warn(`${report(event)}\nThe other programs keep running without ${name}. Press Ctrl-C to stop.`)
  })
  return {
    async kill() {
      child.kill('SIGKILL')
      await exited
    },
  }
}

/** Runs a setup command to its end. Rejects with its standard error if it fails. */
export async function runProgram(
  name: string,
  command: Command,
  options: ProcessOptions = {},
): Promise<void> {
  if (pendingExitCode() !== undefined) return never()
  const { child, exited } = launch(name, command, options)
  let errors = ''
  child.stdout.resume()
  child.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text))

  const timeout = after(RUN_TIMEOUT_MS, `did not finish within ${RUN_TIMEOUT_MS / 1000} s`)
  const event = await Promise.race([exited, timeout])
  if (pendingExitCode() !== undefined) return never()
  if (child.exitCode !== 0) throw new Error(`${name} ${event}.\n${errors}`.trim())
}

/** Starts a process that ends with the example. `exited` resolves with how it has ended. */
function launch(name: string, [command, ...args]: Command, options: ProcessOptions) {
  const { cwd, env, uid, gid, stopSignal = 'SIGTERM' } = options
  // Ctrl-C does not reach a detached program, so the example can stop its programs in order.
  const detached = !IS_WINDOWS
  const child = spawn(command, args, { cwd, env, uid, gid, detached, stdio: 'pipe' })
  if (!IS_WINDOWS) killWithThisProcess(child)

  const exited = new Promise<string>((resolve) => {
    child.once('error', (error) => resolve(`could not run: ${error.message}`))
    child.once('close', (code, signal) => resolve(`exited with ${signal ?? `code ${code}`}`))
  })
  onExit(() => stop(name, child, exited, stopSignal))
  return { child, exited }
}

function watchOutput(name: string, child: ChildProcess, { ready, show, logFile }: ProgramOptions) {
  const recent: string[] = []
  return {
    lastLines: () =>
      recent.length === 0
        ? ''
        : ` Its last lines:\n${recent.map((line) => `  ${line}`).join('\n')}`,
    ready: new Promise<undefined>((resolve) => {
      for (const stream of [child.stdout!, child.stderr!]) {
        let isShown = false
        createInterface(stream).on('line', (line) => {
          if (logFile !== undefined) appendFileSync(logFile, `${line}\n`)
          if (!LIBRARY_FRAME.test(line)) recent.push(line)
          if (recent.length > REPORTED_LINES) recent.shift()
          if (ready.test(line)) resolve(undefined)
          // An indented line continues the message before it.
          const isIndented = line.startsWith(' ')
          if (!isIndented) isShown = show?.test(line) ?? false
          if (isShown) warn(isIndented ? line : `${name}: ${line}`)
        })
      }
    }),
  }
}

async function stop(
  name: string,
  child: ChildProcess,
  exited: Promise<string>,
  signal: NodeJS.Signals,
): Promise<void> {
  // On Windows, every signal kills a process, but Ctrl-C has reached it too.
  const isStopping = IS_WINDOWS && pendingExitCode() === INTERRUPTED && signal !== 'SIGKILL'
  if (!isStopping) child.kill(signal)
  if (await Promise.race([exited, after(STOP_TIMEOUT_MS, false)])) return
  console.error(`${name} did not stop within ${STOP_TIMEOUT_MS / 1000} s, so it is killed.`)
  child.kill('SIGKILL')
  await exited
}

/**
 * Starts a guard that kills the child when its pipe from this process closes, as after `kill -9`.
 * On Windows, Node.js already ends the children of a process together with it.
 */
function killWithThisProcess(child: ChildProcess): void {
  if (child.pid === undefined) return
  const guard = spawn('/bin/sh', ['-c', `read line; kill -9 -${child.pid}`], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  })
  guard.on('error', (error) => warn(`A program may outlive this example: ${error.message}`))
  child.once('exit', () => guard.kill('SIGKILL'))
}

function after<Value>(ms: number, value: Value): Promise<Value> {
  return new Promise((resolve) => setTimeout(resolve, ms, value).unref())
}

/** Keeps a start that Ctrl-C has interrupted from taking its next step. */
function never(): Promise<never> {
  return new Promise(() => undefined)
}
