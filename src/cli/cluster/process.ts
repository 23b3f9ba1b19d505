// Runs one Samsa node of `samsa cluster` as a child process, with a log file and a pid file. A
// killed launcher leaves paused nodes behind, and the next launcher uses the pid files to stop
// them.
//
// On macOS, users must delete node*.pid in a copy of a running cluster's directory. A start in the
// copy could otherwise stop the original nodes.
import { spawn } from 'node:child_process'
import { closeSync, existsSync, fstatSync, openSync, readSync, realpathSync } from 'node:fs'
import path from 'node:path'
import { readFile, removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import type { CommandContext } from '../shared/context.ts'
import { CLUSTER_NODE_VARIABLE, READY } from '../process/process-life.ts'
import { IpcClient } from '../process/ipc-queries.ts'
import { hasSignals, isAlive, nodeInput, nodeSignaller, signalTo } from '../../platform/signals.ts'
import { IN_BACKGROUND } from '../../platform/spawn.ts'
import { notice } from '../shared/notice.ts'
import type { NodeProcess, ProcessEvents } from './nodes.ts'
import { logFile, pidFile, settingsFile } from './plan.ts'
import { isApacheKafka, processOf, workingDirectoryOf } from '../../platform/process-table.ts'
import type { Warning } from '../../telemetry/finding.ts'

export function startProcess(
  context: CommandContext,
  directory: string,
  id: number,
  events: ProcessEvents,
): NodeProcess {
  const log = logFile(directory, id)
  const output = openSync(log, 'a')
  const { size: start } = fstatSync(output)
  // Drop the variables that configure a broker, because they would give all nodes the same ports.
  const others = Object.entries(context.environment).filter(
    ([name]) => !/^(KAFKA|SAMSA)_/.test(name),
  )
  const child = spawn(
    process.execPath,
    [...process.execArgv, process.argv[1]!, 'start', settingsFile(directory, id)],
    {
      // Only the launcher receives Ctrl-C, and it then stops the nodes.
      ...IN_BACKGROUND,
      stdio: [nodeInput(process.platform), output, output, 'ipc'],
      env: { ...Object.fromEntries(others), [CLUSTER_NODE_VARIABLE]: path.basename(directory) },
    },
  )
  closeSync(output)
  writePidFile(context, directory, id, child.pid)
  const requester = new IpcClient((message) => {
    if (child.connected) child.send(message)
  })
  const startupCheck = setInterval(() => {
    const cause = joinFailureIn(textFrom(log, start))
    if (cause === undefined) return
    clearInterval(startupCheck)
    context.error(`samsa: Node ${id} is not ready yet: ${cause}\nSee ${log}.\n`)
  }, STARTUP_CHECK_MS).unref()
  const repeat = warningRepeater(context, id, log)
  child.on('message', (message) => {
    if (message === READY) {
      clearInterval(startupCheck)
      for (const warning of fileWarningsIn(textFrom(log, start), id)) repeat(warning)
      events.ready()
    } else if (typeof message === 'object' && 'warning' in message)
      events.warned?.(message.warning as Warning)
    else if (typeof message === 'object' && 'change' in message)
      events.changed?.(message.change as string)
    else if (typeof message === 'object' && 'recordsLost' in message)
      repeat(message.recordsLost as string)
    else requester.onMessage(message)
  })
  child.on('error', (error) => events.ended('no process', error.message))
  child.on('exit', (code, killedBy) => {
    clearInterval(startupCheck)
    tryRemove(context, pidFile(directory, id))
    events.ended(killedBy ?? `exit code ${code}`, reasonIn(textFrom(log, start), log))
  })
  const signal = nodeSignaller(process.platform, child)
  return {
    pid: child.pid ?? -1,
    signal,
    query: (query) => requester.query(query),
    end: () => {
      // Disconnecting the IPC channel stops the node. Without a channel, fall back to a signal.
      if (child.connected) child.disconnect()
      else signal('SIGTERM')
    },
  }
}

function writePidFile(
  context: CommandContext,
  directory: string,
  id: number,
  pid: number | undefined,
): void {
  const started = `${pid ?? ''}\n${settingsFile(directory, id)}\n`
  try {
    writeFile(context.fs, pidFile(directory, id), Buffer.from(started))
  } catch (error) {
    // A node must start even on a full disk. The pid file is only needed to clean up a paused node.
    if (shortageOf(error) !== 'space') throw error
  }
}

const MAX_REPEATED_WARNINGS = 3

/** Returns a function that prints the first few warnings of a node, and then points to its log. */
function warningRepeater(context: CommandContext, id: number, log: string) {
  let count = 0
  return (warning: string): void => {
    count++
    if (count <= MAX_REPEATED_WARNINGS) context.error(notice(`Node ${id}: ${warning}`))
    if (count === MAX_REPEATED_WARNINGS + 1) context.error(notice(`${log} has more such warnings.`))
  }
}

/** Returns a node's warnings about its data directory, which can mean lost records. */
function fileWarningsIn(text: string, id: number): string[] {
  return text.match(new RegExp(`(?<=^\\S+ (WARN |ERROR) ).*\\bnode${id}[\\\\/].*`, 'gm')) ?? []
}

function tryRemove({ fs }: CommandContext, file: string): void {
  try {
    removeFile(fs, file)
  } catch {
    // The directory is inaccessible. A killed launcher leaves its pid files behind too.
  }
}

const STARTUP_CHECK_MS = 3000
const JOIN_FAILURE = /^\S+ WARN +((?:cannot connect to the node|denied an inter-node).*)/m

/** Returns a warning in a node's log about a TLS, SASL or ACL failure between nodes. */
function joinFailureIn(text: string): string | undefined {
  return (JOIN_FAILURE.exec(text) ?? /^\S+ WARN +(controller \d+ rejected.*)/m.exec(text))?.[1]
}

/** How much of the end of a log is searched for the reason of an exit. */
const TAIL_BYTES = 16 * 1024

/** Returns '' if the file has been removed or cannot be opened. */
export function textFrom(file: string, start: number, mostBytes = TAIL_BYTES): string {
  let log: number
  try {
    log = openSync(file, 'r')
  } catch {
    return ''
  }
  const { size } = fstatSync(log)
  const bytes = Buffer.alloc(Math.max(0, Math.min(size - start, mostBytes)))
  readSync(log, bytes, { position: size - bytes.length })
  closeSync(log)
  return bytes.toString()
}

const PORT_IN_USE = /^Port \d+ is (?:taken|already in use)/
const PORT_HOLDER = /^Port \d+ is held by (process .*)\.$/

/** Extracts the reason for an exit from `text`, the output that the process wrote to `log`. */
export function reasonIn(text: string, log: string): string {
  const lines = text.trimEnd().split('\n')
  const message = lines.findLast((line) => line.startsWith('samsa: '))?.slice('samsa: '.length)
  // Replace the node's own advice, which suggests changing only its own port.
  const taken = message === undefined ? undefined : PORT_IN_USE.exec(message)?.[0]
  if (taken !== undefined) {
    const holder = PORT_HOLDER.exec(lines.at(-1)!)?.[1] ?? 'the process that is using it'
    return `${taken}. Stop ${holder}, or start the cluster with another --port.`
  }
  if (message?.startsWith('Could not register') === true) {
    const cause = joinFailureIn(text)
    return `${message}\n${cause === undefined ? '' : `Likely cause: ${cause}\n`}See ${log}.`
  }
  const failure = lines.findLast((line) => /^\w*Error\b|^\S+ ERROR /.test(line))
  return message ?? `${failure === undefined ? '' : `${failure}; `}see ${log}.`
}

const POLL_INTERVAL_MS = 50
/** How long to wait for a leftover node to exit. After that it is killed, except on Windows. */
const STOP_TIMEOUT_MS = 5000

/**
 * Stops nodes left behind by a previous launcher. Nodes exit with their launcher unless they are
 * paused, so resuming them is usually enough.
 */
export async function stopOrphanedNodes(
  { fs, pause }: Pick<CommandContext, 'fs' | 'pause'>,
  directory: string,
  ids: readonly number[],
  platform = process.platform,
): Promise<void> {
  for (const id of ids) {
    const file = pidFile(directory, id)
    const [pidText = '', settings = ''] = readFile(fs, file)?.toString().split('\n') ?? []
    const pid = Number(pidText)
    const isLeft = (): boolean => {
      if (!hasSignals(platform)) return isAlive(pid)
      const words = processOf(pid)?.words ?? []
      return words.join(' ').includes(settings) && !isApacheKafka(words)
    }
    // A copy of a running cluster's directory has the pid files of the original.
    const used = path.resolve(workingDirectoryOf(pid), settings)
    const isOfOther = existsSync(used) && realPath(path.dirname(used)) !== realPath(directory)
    if (pid > 0 && settings !== '' && !isOfOther && isLeft()) {
      // Windows has no signals, and a paused node resumes there when its launcher exits. The pid
      // may belong to another program by now, so on Windows the process is only waited for.
      if (hasSignals(platform)) signalTo(pid, 'SIGCONT')
      for (let waited = 0; waited < STOP_TIMEOUT_MS && isLeft(); waited += POLL_INTERVAL_MS)
        await pause(POLL_INTERVAL_MS)
      if (hasSignals(platform) && isLeft()) signalTo(pid, 'SIGKILL')
    }
    removeFile(fs, file)
  }
}

export function realPath(file: string): string {
  // Node caches the working directory, so after a rename only the relative path still exists.
  const absolute = path.resolve(file)
  return existsSync(absolute) ? realpathSync(absolute) : absolute
}
