// Handles the events that can end this process: a closed output pipe, a closed terminal, and
// signals.
import { closeSync, fstatSync, openSync, rmSync, readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import process from 'node:process'
import type { Writable } from 'node:stream'
import tty from 'node:tty'
import type { Query } from '../../telemetry/report.ts'
import { responseTo } from './ipc-queries.ts'
import { withoutBlocking } from './non-blocking-output.ts'
import { type LauncherMessage, READY } from './launcher-channel.ts'

/**
 * Whether a failed write to standard output ends the process. A broker keeps running without its
 * log.
 */
let needsOutput = true
let restoresTerminal = false
let handleBrokenPipe = (): void => process.exit(0)

export function onBrokenPipe(handle: () => void): void {
  handleBrokenPipe = handle
}

export function watchOutput(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (!needsOutput) return
    // A closed pipe, as in `samsa consume | head`, is a normal way to exit.
    if (error.code === 'EPIPE') return handleBrokenPipe()
    process.stderr.write(`samsa: Cannot write to standard output: ${error.message}\n`)
    process.exit(1)
  })
  process.stderr.on('error', () => undefined)
}

/**
 * At exit, Node restores the terminal settings that it saw at startup, on each standard descriptor
 * that is unchanged. In `samsa consume | less`, those can be the pager's settings, without echo.
 */
export function keepTerminalSettings(): void {
  if (process.platform === 'win32' || tty.isatty(1)) return
  // A listener would run before those that are added later, and they may still print.
  process.emit = new Proxy(process.emit.bind(process), {
    apply(emit, self, values): unknown {
      const hadListeners: unknown = Reflect.apply(emit, self, values)
      if (values[0] === 'exit' && !restoresTerminal) detachTerminal()
      return hadListeners
    },
  })
  // Node prints an uncaught error after the exit event.
  process.once('uncaughtExceptionMonitor', restoreTerminalAtExit)
}

/** Undoes keepTerminalSettings(). Call this before another program may change the settings. */
export function restoreTerminalAtExit(): void {
  restoresTerminal = true
}

function detachTerminal(): void {
  try {
    for (const fd of [0, 2].filter(tty.isatty)) {
      closeSync(fd)
      // libuv aborts if later code is given a standard descriptor for something else.
      openSync('/dev/null', 'r+')
    }
  } catch {
    // A sandbox may deny /dev/null, which must not change the exit code.
  }
}

/**
 * Resolves when the operating system has accepted all earlier writes. If one has failed, the
 * stream's error event comes first. Waiting for `drain` would miss both a short buffered write and
 * a failure, and a consumer would commit records that it has not printed.
 */
export function waitForFlush(output: Writable): Promise<void> {
  if (output.writableLength === 0 && output.errored === null) return Promise.resolve()
  return new Promise((resolve) => {
    output.write('', () => resolve())
  })
}

const MAX_UNREAD_LOG_BYTES = 4 * 1024 * 1024
/** Errors have more room, so that a full log does not displace the reason for a failed start. */
const MAX_UNREAD_ERROR_BYTES = MAX_UNREAD_LOG_BYTES + 1024 * 1024
const UNREAD_LOG_TIMEOUT_MS = 1000
/** The streams that replace standard output and standard error after limitLog(). */
let limited: { readonly out: Socket; readonly error: Socket } | undefined
let mayAbandonLog = false
let hasFinished = false
/** The number of lines that each stream has dropped since it last accepted one. */
const droppedLines = new Map<Socket, number>()

export function print(text: string | Uint8Array): void {
  write(limited?.out, process.stdout, text, MAX_UNREAD_LOG_BYTES)
}

export function printError(text: string): void {
  write(limited?.error, process.stderr, text, MAX_UNREAD_ERROR_BYTES)
}

/** Writes a log line. After the first call, failed writes no longer end the process. */
export function logLine(text: string): void {
  needsOutput = false
  print(text)
}

function write(
  preferred: Socket | undefined,
  standard: Writable,
  text: string | Uint8Array,
  maxBytes: number,
): void {
  if (preferred?.writable !== true) standard.write(text)
  else if (preferred.writableLength <= maxBytes) {
    reportDropped(preferred)
    preferred.write(text)
  } else {
    const lines = Buffer.from(text).toString().split('\n').length - 1
    droppedLines.set(preferred, (droppedLines.get(preferred) ?? 0) + lines)
  }
}

/** Reports on standard error, because a program may parse each line of standard output as JSON. */
function reportDropped(stream: Socket): void {
  const count = droppedLines.get(stream)
  if (!droppedLines.delete(stream)) return
  printError(`samsa: Dropped ${count} of the log's lines, because the output was not read.\n`)
}

/**
 * Allows unread output to be dropped, so that it never blocks this process or its exit. A command
 * that `hasResults` still waits for its reader at the end, unless it has received SIGTERM.
 */
export function limitLog({ hasResults = false } = {}): void {
  mayAbandonLog ||= !hasResults
  if (limited !== undefined) return
  const limit = (standard: typeof process.stdout | typeof process.stderr): Socket => {
    const stream = withoutBlocking(standard, () => mayAbandonLog)
    return stream.on('drain', () => reportDropped(stream))
  }
  const out = limit(process.stdout)
  // One stream keeps the lines of both in order.
  limited = { out, error: isSharedOutput() ? out : limit(process.stderr) }
}

function isSharedOutput(): boolean {
  // Windows has no inodes for these, and a process has only one console.
  if (process.platform === 'win32') return tty.isatty(1) && tty.isatty(2)
  const out = fstatSync(1)
  const error = fstatSync(2)
  return out.ino !== 0 && out.ino === error.ino && out.dev === error.dev
}

/** Call this when the command has finished. Exits once the reader of a limited log stalls. */
export function abandonUnreadLog(): void {
  hasFinished = true
  if (limited === undefined || !mayAbandonLog) return
  const streams = [...new Set([limited.out, limited.error])]
  const unread = new Set<Partial<Socket>>(streams.filter((one) => one.writableLength > 0))
  // A socket's timeout restarts whenever a part of a write is accepted. A file has no timeout.
  for (const stream of unread) {
    stream.setTimeout?.(UNREAD_LOG_TIMEOUT_MS, () => {
      unread.delete(stream)
      if (unread.size === 0) process.exit()
    })
  }
}

/**
 * Makes `nohup` work. Node resets the ignored SIGHUP that it inherits from nohup, so ignore it
 * again if neither standard output nor standard error is a terminal.
 */
export function outliveTerminal(): void {
  if (!hasTerminal()) process.on('SIGHUP', () => undefined)
  // `kafka-server-start.sh -daemon` returns when this file is gone.
  const file = process.env.STARTING_FILE_OF_SAMSA
  if (file !== undefined) rmSync(file, { force: true })
}

/** Ignores Ctrl-C, unless a user started this process with a terminal as its standard input. */
export function ignoreInterrupts(): void {
  if (!tty.isatty(0)) process.on('SIGINT', () => undefined)
}

/** The environment variable that marks a node of `samsa cluster`, which exits with its launcher. */
export const CLUSTER_NODE_VARIABLE = 'NODE_OF_CLUSTER'

/**
 * The environment variable that marks the broker of `samsa start --detach`. Its name does not start
 * with SAMSA_, because such variables are read as configuration keys.
 */
export const BACKGROUND_VARIABLE = 'DETACHED_SAMSA_BROKER'

/** The value of stopSignal() when the whole cluster is stopping. */
export const CLUSTER_SHUTDOWN = 'cluster shutdown'

/**
 * Notifies the launcher, if there is one, that this broker is ready. `responses` handles the
 * launcher's queries.
 */
export function notifyLauncher(responses?: (query: Query) => Promise<unknown>): void {
  if (process.env[CLUSTER_NODE_VARIABLE] !== undefined && responses !== undefined) {
    process.on('message', (message) => {
      void responseTo(message, responses, (response) => process.send?.(response))
    })
  }
  tellLauncher(READY)
}

export function tellLauncher(message: LauncherMessage): void {
  // Without a callback, a launcher that has just exited would cause an uncaught error.
  if (hasLauncher()) process.send?.(message, () => undefined)
}

/** Reports a crash, whose stack trace the runtime writes only to the log. */
export function reportCrashes(): void {
  if (hasLauncher())
    process.on('uncaughtExceptionMonitor', (error) => tellLauncher({ error: String(error) }))
}

function hasLauncher(): boolean {
  const isMarked = [CLUSTER_NODE_VARIABLE, BACKGROUND_VARIABLE].some((name) => name in process.env)
  return isMarked && process.connected
}

/**
 * Resolves on the first stop signal. SIGTERM and SIGINT are each handled once, so repeating the
 * same signal terminates the process. SIGHUP stays handled, because a closing terminal sends it
 * twice, from the kernel and from the shell.
 */
export function stopSignal(): Promise<string> {
  return new Promise((resolve) => {
    process.once('SIGINT', () => resolve('SIGINT'))
    process.once('SIGTERM', () => {
      mayAbandonLog = true
      if (hasFinished) abandonUnreadLog()
      resolve('SIGTERM')
    })
    if (hasTerminal()) process.on('SIGHUP', () => resolve('SIGHUP'))
    whenNpmExits(() => resolve('npm exited'))
    if (process.env[CLUSTER_NODE_VARIABLE] !== undefined) {
      process.once('disconnect', () => resolve(CLUSTER_SHUTDOWN))
      // The IPC channel must not keep the process alive after a failed start.
      process.channel?.unref()
      if (!process.connected) resolve(CLUSTER_SHUTDOWN)
    }
  })
}

/**
 * Whether the parent is a shell that npm started, on Linux. npm runs a command as `sh -c COMMAND`
 * and passes SIGTERM to that shell only. dash, the `sh` of Debian, exits without passing it on.
 */
function isChildOfNpm(): boolean {
  const script = process.env['npm_lifecycle_script']
  if (script === undefined || process.platform !== 'linux') return false
  try {
    const commandLine = readFileSync(`/proc/${process.ppid}/cmdline`, 'utf8')
    return isWaitingShell(commandLine.split('\0'), script)
  } catch {
    // The parent has already exited, so it is unknown whether it was waiting for this process.
    return false
  }
}

/**
 * Whether a parent process with these arguments is the shell in which npm runs `script`. Returns
 * false if the script uses `&`, because a background command is meant to outlive the shell.
 */
export function isWaitingShell([, flag, text = '']: readonly string[], script: string): boolean {
  return flag === '-c' && text.startsWith(script) && !/&/.test(text.replace(/&&|>&|&>/g, ''))
}

const PARENT_CHECK_MS = 250

/**
 * Calls `onExit` once if npm has started this process and exits. Returns a function that cancels
 * this.
 */
export function whenNpmExits(onExit: () => void): () => void {
  if (!isChildOfNpm()) return () => undefined
  const parent = process.ppid
  let wasGone = false
  const checks = setInterval(() => {
    // Act only on the second check. A closing terminal signals the shell and this process at the
    // same time, and the SIGHUP must be handled first.
    if (wasGone) {
      cancel()
      onExit()
    }
    wasGone = process.ppid !== parent
  }, PARENT_CHECK_MS).unref()
  const cancel = (): void => clearInterval(checks)
  // Under `nohup npm start`, the shell exits with its terminal but the broker must keep running.
  process.once('SIGHUP', cancel)
  return () => {
    cancel()
    process.off('SIGHUP', cancel)
  }
}

function hasTerminal(): boolean {
  return tty.isatty(1) || tty.isatty(2)
}
