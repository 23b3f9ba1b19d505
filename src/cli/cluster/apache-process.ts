// Starts an Apache Kafka process for one node, or finds one that is already running. The process
// has no pid file and no IPC channel, so it can outlive the launcher. The next launcher finds it by
// its command line, no matter who started it.
import { spawn } from 'node:child_process'
import { closeSync, fstatSync, openSync, readSync, statSync } from 'node:fs'
import path from 'node:path'
import { signalChild, signalTo } from '../../platform/signals.ts'
import { IN_BACKGROUND } from '../../platform/spawn.ts'
import type { ApacheProcess, NodeProcess, ProcessEvents } from './nodes.ts'
import { apacheScript, apacheSettingsFile, logFile, settingsFile } from './plan.ts'
import {
  apacheProcesses,
  isApacheKafka,
  processOf,
  settingsArgument,
  workingDirectoryOf,
} from '../../platform/process-table.ts'
import { realPath } from './real-path.ts'

const POLL_INTERVAL_MS = 100
const STARTED = 'Kafka Server started'

export function startApache(directory: string, id: number, events: ProcessEvents): NodeProcess {
  const log = logFile(directory, id)
  const output = openSync(log, 'a')
  const { size: start } = fstatSync(output)
  const child = spawn('sh', [path.resolve(apacheScript(directory, id))], {
    // Only the launcher receives Ctrl-C, and it then stops the nodes.
    ...IN_BACKGROUND,
    stdio: ['ignore', output, output],
  })
  closeSync(output)
  let read = start
  const looks = setInterval(() => {
    const size = sizeOf(log)
    if (size === read) return
    const isReady =
      size > read &&
      textFrom(log, Math.max(start, read - STARTED.length), Infinity).includes(STARTED)
    read = size
    if (!isReady) return
    clearInterval(looks)
    events.ready()
  }, POLL_INTERVAL_MS)
  const ended = (how: string, why: string): void => {
    clearInterval(looks)
    events.ended(how, why)
  }
  child.on('error', (error) => ended('no process', error.message))
  child.on('exit', (code, signal) => ended(signal ?? `exit code ${code}`, reasonSince(log, start)))
  const release = (): void => {
    clearInterval(looks)
    child.unref()
  }
  const apache = { isByHand: false, wasPaused: false, release }
  return nodeProcess(child.pid ?? -1, (name) => signalChild(child, name), apache)
}

export function findApache(
  directory: string,
  id: number,
  events: Pick<ProcessEvents, 'ended'>,
): NodeProcess | undefined {
  const found = runningApache(directory, id)
  if (found === undefined) return undefined
  const { pid, isByHand, wasPaused } = found
  const log = logFile(directory, id)
  const start = sizeOf(log)
  const looks = setInterval(() => {
    const words = processOf(pid)?.words
    if (words !== undefined && (words.length === 0 || isApacheKafka(words))) return
    clearInterval(looks)
    events.ended(
      'Apache Kafka',
      isByHand ? 'it was started manually, so its log is not available.' : reasonSince(log, start),
    )
  }, POLL_INTERVAL_MS)
  const apache = { isByHand, wasPaused, release: () => clearInterval(looks) }
  return nodeProcess(pid, (name) => signalTo(pid, name), apache)
}

/**
 * Returns the running Apache Kafka process that uses one of the node's two properties files, if
 * there is one.
 */
export function runningApache(
  directory: string,
  id: number,
): { readonly pid: number; readonly isByHand: boolean; readonly wasPaused: boolean } | undefined {
  const ofSamsa = realPath(settingsFile(directory, id))
  const ofApache = realPath(apacheSettingsFile(directory, id))
  for (const candidate of apacheProcesses()) {
    const { pid, isPaused: wasPaused } = candidate
    const file = realPath(path.resolve(workingDirectoryOf(pid), settingsArgument(candidate)))
    if (file === ofApache || file === ofSamsa) return { pid, wasPaused, isByHand: file === ofSamsa }
  }
  return undefined
}

function nodeProcess(
  pid: number,
  signal: (name: NodeJS.Signals) => unknown,
  apache: ApacheProcess,
): NodeProcess {
  return {
    pid,
    signal: (name) => void signal(name),
    // Apache Kafka has no IPC channel, so the console can only query it over the Kafka protocol.
    query: () => Promise.resolve(undefined),
    end: () => void signal('SIGTERM'),
    apache,
  }
}

/** Returns '' if the file has been removed or cannot be opened. */
function textFrom(file: string, start: number, mostBytes: number): string {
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

function sizeOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? 0
}

/**
 * How many bytes of the log are searched for the reason why the process exited. The limit is large
 * because several stack traces follow the first failure.
 */
const REASON_BYTES = 256 * 1024

function reasonSince(log: string, start: number): string {
  const reason = javaReason(textFrom(log, start, REASON_BYTES))
  return `${reason === undefined ? '' : `${reason}; `}see ${log}.`
}

/**
 * Extracts the reason for an exit from the output of Java or Apache Kafka. The reason is the root
 * cause of the last exception, or else the first error of the JVM or the shell.
 */
export function javaReason(text: string): string | undefined {
  const lines = text.split('\n').map((line) => line.trimEnd())
  const thrown =
    /^(?:Caused by: |Exception in thread "\S+" )?(?:\w+\.)+(\w*(?:Exception|Error)\b.*)/
  const ofJava =
    /^Error\b|^Unrecognized |^Invalid .* size|^Could not reserve|: not found$|No such file/
  const exception = lines.findLast((line) => thrown.test(line))
  const reason = exception?.replace(thrown, '$1') ?? lines.find((line) => ofJava.test(line))
  return reason?.replace(/\.$/, '')
}
