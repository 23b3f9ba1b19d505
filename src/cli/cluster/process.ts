// Runs one Samsa node of `samsa cluster` as a child process, with a log file and an IPC channel.
import { spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import path from 'node:path'
import type { CommandContext } from '../shared/context.ts'
import { afterLastMessage, type LauncherMessage, READY } from '../process/launcher-channel.ts'
import { CLUSTER_NODE_VARIABLE } from '../process/process-life.ts'
import { IpcClient } from '../process/ipc-queries.ts'
import { nodeInput, nodeSignaller } from '../../platform/signals.ts'
import { IN_BACKGROUND } from '../../platform/spawn.ts'
import { NodeReport } from './node-report.ts'
import type { NodeProcess, ProcessEvents } from './nodes.ts'
import { removePidFile, writePidFile } from './pid-files.ts'
import { logFile, settingsFile } from './plan.ts'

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
    removePidFile(context, directory, id)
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
