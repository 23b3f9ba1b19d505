// Runs `samsa` commands as child processes, and stops them when the example exits. An application
// that connects to an existing Kafka cluster does not need this file.
import { spawn } from 'node:child_process'
import { createRequire } from 'node:module'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { withLocation } from './errors.ts'
import { choosePort } from './ports.ts'

const MANIFEST = createRequire(import.meta.url).resolve('samsa/package.json')
const SAMSA = path.join(path.dirname(MANIFEST), 'bin', 'samsa')
const START_TIMEOUT_MS = 120_000

const cleanups: (() => Promise<unknown>)[] = []
let isExiting = false

/** Makes Ctrl-C and uncaught errors clean up before the process exits. */
export function handleExit(): void {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGBREAK']) {
    process.on(signal, () => void exit(130))
  }
  // The default of 10 frames can end before the stack reaches the example's code.
  Error.stackTraceLimit = 30
  process.on('uncaughtException', (error) => {
    // These errors are usually bugs, which are easier to find with a stack trace.
    const isBug = /^(Type|Reference|Syntax)Error$/.test(error.name) && !('code' in error)
    if (error.name === 'StreamsError') warn(withLocation(error))
    else warn(isBug ? error : error.message)
    void exit(1)
  })
}

/** Registers a cleanup step. The steps run in reverse order. */
export function onExit(cleanup: () => Promise<unknown>): void {
  cleanups.push(cleanup)
}

export async function exit(code: number): Promise<void> {
  if (isExiting) return
  isExiting = true
  for (let cleanup = cleanups.pop(); cleanup; cleanup = cleanups.pop()) {
    await cleanup().catch((error: Error) => console.error(error.message))
  }
  process.exit(code)
}

/** Prints a problem, except during the exit, when all clients lose their connections. */
export function warn(problem: unknown): void {
  if (!isExiting) console.error(problem)
}

/** Starts an in-memory broker with the topics of a seed folder, and with its web console. */
export async function startBroker(seed: URL, options: string[] = []) {
  const port = await choosePort('KAFKA_PORT', 9092)
  const consolePort = await choosePort('CONSOLE_PORT', 8092)
  const ports = [`--port=${port}`, `--console-port=${consolePort}`]
  const args = ['start', '--memory', `--seed=${fileURLToPath(seed)}`, ...ports, ...options]
  await startSamsa(args, { ready: /is ready after/ })
  return { bootstrapServers: `localhost:${port}`, mapUrl: `http://localhost:${consolePort}/flow` }
}

export interface SamsaProcess {
  /** Ends the process with SIGKILL, as in a crash. */
  kill(): Promise<void>
}

/** Resolves when the command logs a line that matches `ready`. Prints lines that match `show`. */
export function startSamsa(
  args: string[],
  { ready, show = /^\S+ (WARN|ERROR) / }: { ready: RegExp; show?: RegExp },
): Promise<SamsaProcess> {
  // The broker would take the example's KAFKA_PORT for a configuration key, and warn about it.
  const variables = Object.entries(process.env).filter(([name]) => !name.startsWith('KAFKA_PORT'))
  const child = spawn(process.execPath, [SAMSA, ...args], {
    env: Object.fromEntries(variables),
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const exited = new Promise((resolve) => child.once('exit', resolve).once('error', resolve))
  const kill = async () => {
    child.kill('SIGKILL')
    await exited
  }
  onExit(kill)
  void exited.then((reason) => {
    if (!child.killed) throw new Error(`samsa ${args[0]} exited unexpectedly (${reason}).`)
  })

  return new Promise((resolve, reject) => {
    const timeout = new Error(`samsa ${args[0]} was not ready after ${START_TIMEOUT_MS / 1000} s.`)
    setTimeout(reject, START_TIMEOUT_MS, timeout).unref()
    let isShown = false
    createInterface(child.stdout).on('line', (line) => {
      if (ready.test(line)) resolve({ kill })
      // An indented line continues the message before it.
      if (!line.startsWith(' ')) isShown = show.test(line)
      if (isShown) warn(line)
    })
  })
}
