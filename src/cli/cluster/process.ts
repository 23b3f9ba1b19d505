// Runs one Samsa node of `samsa cluster` as a child process, with a log file and a pid file. A
// killed launcher leaves paused nodes behind, and the next launcher uses the pid files to stop
// them.
//
// On macOS, users must delete node*.pid in a copy of a running cluster's directory. A start in the
// copy could otherwise stop the original nodes.
import { spawn } from 'node:child_process'
import { closeSync, existsSync, openSync, realpathSync } from 'node:fs'
import path from 'node:path'
import { readFile, removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import type { CommandContext } from '../shared/context.ts'
import { afterLastMessage, type LauncherMessage, READY } from '../process/launcher-channel.ts'
import { CLUSTER_NODE_VARIABLE } from '../process/process-life.ts'
import { IpcClient } from '../process/ipc-queries.ts'
import { hasSignals, isAlive, nodeInput, nodeSignaller, signalTo } from '../../platform/signals.ts'
import { IN_BACKGROUND } from '../../platform/spawn.ts'
import { NodeReport } from './node-report.ts'
import type { NodeProcess, ProcessEvents } from './nodes.ts'
import { logFile, pidFile, settingsFile } from './plan.ts'
import { isApacheKafka, processOf, workingDirectoryOf } from '../../platform/process-table.ts'

const STARTUP_CHECK_MS = 3000

export function startProcess(
  context: CommandContext,
  directory: string,
  id: number,
  events: ProcessEvents,
): NodeProcess {
  const log = logFile(directory, id)
  const output = openSync(log, 'a')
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
  const report = new NodeReport(context, id, log)
  const startupCheck = setInterval(() => report.explainDelay(), STARTUP_CHECK_MS).unref()
  child.on('message', (message: LauncherMessage) => {
    if (message === READY) {
      clearInterval(startupCheck)
      report.ready()
      events.ready()
    } else if ('warning' in message) events.warned?.(message.warning)
    else if ('change' in message) events.changed?.(message.change)
    else if (!report.take(message)) requester.onMessage(message)
  })
  child.on('error', (error) => events.ended('no process', error.message))
  afterLastMessage(child, (code, killedBy) => {
    clearInterval(startupCheck)
    tryRemove(context, pidFile(directory, id))
    events.ended(killedBy ?? `exit code ${code}`, report.exitReason())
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

function tryRemove({ fs }: CommandContext, file: string): void {
  try {
    removeFile(fs, file)
  } catch {
    // The directory is inaccessible. A killed launcher leaves its pid files behind too.
  }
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
