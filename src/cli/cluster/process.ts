// One node of `samsa cluster` as a process: its log, its pid file, and what it said last. A
// launcher that was killed leaves paused nodes behind, which the next one ends by these files.
import { spawn } from 'node:child_process'
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import path from 'node:path'
import { readFile, removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import type { CommandContext } from '../context.ts'
import { OF_CLUSTER, READY } from '../process/process-life.ts'
import { Asker } from '../process/asking.ts'
import { hasSignals, isAlive, nodeInput, nodeSignaller, signalTo } from '../platform/signals.ts'
import { IN_BACKGROUND } from '../platform/spawn.ts'
import type { NodeProcess, ProcessEvents } from './nodes.ts'
import { logFile, pidFile, settingsFile } from './plan.ts'
import { isApacheKafka, processOf } from './process-table.ts'

export function startProcess(
  context: CommandContext,
  directory: string,
  id: number,
  events: ProcessEvents,
): NodeProcess {
  const log = logFile(directory, id)
  const output = openSync(log, 'a')
  const { size: start } = fstatSync(output)
  // Variables that configure one broker would give all nodes the same ports.
  const others = Object.entries(context.environment).filter(
    ([name]) => !/^(KAFKA|SAMSA)_/.test(name),
  )
  const child = spawn(
    process.execPath,
    [...process.execArgv, process.argv[1]!, 'start', settingsFile(directory, id)],
    {
      // Ctrl-C reaches the launcher alone, which stops the nodes.
      ...IN_BACKGROUND,
      stdio: [nodeInput(process.platform), output, output, 'ipc'],
      env: { ...Object.fromEntries(others), [OF_CLUSTER]: path.basename(directory) },
    },
  )
  closeSync(output)
  const started = `${child.pid ?? ''}\n${settingsFile(directory, id)}\n`
  try {
    writeFile(context.fs, pidFile(directory, id), Buffer.from(started))
  } catch (error) {
    // A node starts on a full disk, and only a paused one that was left behind needs this file.
    if (shortageOf(error) !== 'space') throw error
  }
  const asker = new Asker((message) => {
    if (child.connected) child.send(message)
  })
  child.on('message', (message) => {
    if (message === READY) events.ready()
    else asker.heard(message)
  })
  child.on('error', (error) => events.ended('no process', error.message))
  child.on('exit', (code, killedBy) => {
    removeFile(context.fs, pidFile(directory, id))
    events.ended(killedBy ?? `exit code ${code}`, reasonIn(textFrom(log, start), log))
  })
  const signal = nodeSignaller(process.platform, child)
  return {
    pid: child.pid ?? -1,
    signal,
    ask: (question) => asker.ask(question),
    end: () => {
      // Before it listens to the launcher there is nothing to close.
      if (child.connected) child.disconnect()
      else signal('SIGTERM')
    },
  }
}

/** The end of a log, where a process says why it ended. */
const TAIL_BYTES = 16 * 1024

export function textFrom(file: string, start: number, mostBytes = TAIL_BYTES): string {
  const log = openSync(file, 'r')
  const { size } = fstatSync(log)
  const bytes = Buffer.alloc(Math.max(0, Math.min(size - start, mostBytes)))
  readSync(log, bytes, { position: size - bytes.length })
  closeSync(log)
  return bytes.toString()
}

/** Why a process ended, by what it has written to `log`. */
export function reasonIn(text: string, log: string): string {
  const lines = text.trimEnd().split('\n')
  const sentence = lines.findLast((line) => line.startsWith('samsa: '))?.slice('samsa: '.length)
  // The node advises another port for itself alone.
  const taken = sentence === undefined ? undefined : /^Port \d+ is taken/.exec(sentence)?.[0]
  if (taken !== undefined) {
    return `${taken}: stop what listens there, or start the cluster with another --port.`
  }
  const failure = lines.findLast((line) => /^\w*Error\b|^\S+ ERROR /.test(line))
  return sentence ?? `${failure === undefined ? '' : `${failure}; `}see ${log}.`
}

const LOOK_MS = 50
/** A node stops within 5 s. */
const LONGEST_MS = 5000

/** Nodes end with their launcher, unless they are paused: those go on here, and end. */
export async function endLeftovers(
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
    if (pid > 0 && settings !== '' && isLeft()) {
      // Without signals a paused node resumes when its launcher exits. The pid may belong to
      // another program by now, so it is only waited for.
      if (hasSignals(platform)) signalTo(pid, 'SIGCONT')
      for (let waited = 0; waited < LONGEST_MS && isLeft(); waited += LOOK_MS) await pause(LOOK_MS)
      if (hasSignals(platform) && isLeft()) signalTo(pid, 'SIGKILL')
    }
    removeFile(fs, file)
  }
}
