// What may end this process: an output that nobody reads any more, a closed terminal, signals.
import { readFileSync } from 'node:fs'
import process from 'node:process'
import tty from 'node:tty'
import type { Question } from '../../telemetry/report.ts'
import { answerTo } from './asking.ts'

/** Whether output that cannot be written ends the process. A broker lives on without its log. */
let needsOutput = true

export function watchOutput(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (!needsOutput) return
    // `samsa consume | head` closes the pipe: that is a normal end.
    if (error.code === 'EPIPE') process.exit(0)
    process.stderr.write(`samsa: the output cannot be written: ${error.message}\n`)
    process.exit(1)
  })
  process.stderr.on('error', () => undefined)
}

/** Writes a line of a log. From here on what cannot be written is lost. */
export function logLine(text: string): void {
  needsOutput = false
  process.stdout.write(text)
}

/** Node takes back that `nohup` had SIGHUP ignored. What nohup leaves to be seen is that neither
 * output is a terminal's; then the end of a terminal is none of our affair. */
export function outliveTerminal(): void {
  if (!isOfTerminal()) process.on('SIGHUP', () => undefined)
}

/** Set for the nodes of `samsa cluster`, which end with their launcher. */
export const OF_CLUSTER = 'NODE_OF_CLUSTER'

/** What stopSignal settles with when all nodes of the cluster stop. */
export const WITH_CLUSTER = 'the end of the cluster'

/** The launcher of a cluster waits for this. */
export const READY = 'ready'

/** `answers` are those to the launcher's questions. */
export function tellLauncher(answers?: (question: Question) => Promise<unknown>): void {
  if (process.env[OF_CLUSTER] === undefined) return
  if (answers !== undefined) {
    process.on('message', (message) => {
      void answerTo(message, answers, (answer) => process.send?.(answer))
    })
  }
  process.send?.(READY)
}

/** Settles at the first signal that asks for an end; after it that signal's own effect is back. The
 * end of a terminal is told twice, by the kernel and by the shell. */
export function stopSignal(): Promise<string> {
  return new Promise((resolve) => {
    for (const signal of ['SIGTERM', 'SIGINT']) process.once(signal, () => resolve(signal))
    if (isOfTerminal()) process.on('SIGHUP', () => resolve('SIGHUP'))
    if (isChildOfNpm()) whenParentIsGone(() => resolve('the end of npm'))
    if (process.env[OF_CLUSTER] !== undefined) {
      process.once('disconnect', () => resolve(WITH_CLUSTER))
      // A start that failed ends although the launcher is there.
      process.channel?.unref()
      if (!process.connected) resolve(WITH_CLUSTER)
    }
  })
}

/** npm runs a command as `sh -c COMMAND` and passes SIGTERM to that shell only. dash, the `sh` of
 * Debian, ends without passing it on. */
function isChildOfNpm(): boolean {
  const script = process.env['npm_lifecycle_script']
  if (script === undefined || process.platform !== 'linux') return false
  try {
    const commandLine = readFileSync(`/proc/${process.ppid}/cmdline`, 'utf8')
    return isWaitingShell(commandLine.split('\0'), script)
  } catch {
    // The parent is gone already: nothing tells whether it waited for this process.
    return false
  }
}

/** Whether a parent with these arguments is the shell in which npm runs `script`, and waits for its
 * commands. A command that the script puts into the background outlives the shell. */
export function isWaitingShell([, flag, text = '']: readonly string[], script: string): boolean {
  return flag === '-c' && text.startsWith(script) && !/&/.test(text.replace(/&&|>&|&>/g, ''))
}

const PARENT_CHECK_MS = 250

function whenParentIsGone(tell: () => void): void {
  const parent = process.ppid
  let wasGone = false
  const checks = setInterval(() => {
    // Only the second check counts: the end of a terminal reaches the shell and this process at
    // once, and SIGHUP has to be seen first.
    if (wasGone) tell()
    wasGone = process.ppid !== parent
  }, PARENT_CHECK_MS).unref()
  // Under `nohup npm start` the shell ends with its terminal, the broker does not.
  process.once('SIGHUP', () => clearInterval(checks))
}

function isOfTerminal(): boolean {
  return tty.isatty(1) || tty.isatty(2)
}
