// The `samsa` program. Owns the process: arguments, environment, streams, signals, exit code. It
// hands them to the commands as one context; nothing else in src/cli touches the process.
import path from 'node:path'
import tty from 'node:tty'
import { pause, systemClock } from '../../base/clock.ts'
import { systemRandom } from '../../base/random.ts'
import { nodeFileSystem } from '../../storage/fs/node-fs.ts'
import { runCommand } from './commands.ts'
import type { CommandContext } from './context.ts'
import { shellWord } from './hints.ts'
import { thisMachine } from './machine.ts'
import { launcherSignal } from './platform/signals.ts'
import {
  logLine,
  OF_CLUSTER,
  outliveTerminal,
  stopSignal,
  tellLauncher,
  watchOutput,
} from './process-life.ts'

/** Runs the command line of this process; ends by setting the exit code. */
export async function main(): Promise<void> {
  watchOutput()
  outliveTerminal()
  process.exitCode = await runCommand(contextOfProcess(), process.argv.slice(2))
}

function contextOfProcess(): CommandContext {
  return {
    program: programName(process.argv[1] ?? 'samsa', process.cwd(), process.env['PATH'] ?? ''),
    environment: process.env,
    fs: nodeFileSystem(),
    network: async () => (await import('../net/tcp-network.ts')).tcpNetwork(),
    clock: systemClock(),
    random: systemRandom(),
    pause,
    uptime: () => process.uptime() * 1000,
    out: (text) => {
      process.stdout.write(text)
    },
    log: logLine,
    flushed,
    error: (text) => {
      process.stderr.write(text)
    },
    // process.stdin would load and open a stream, which most commands never read.
    isInteractive: tty.isatty(0) && tty.isatty(1),
    input: () => process.stdin,
    ready: tellLauncher,
    screen: () => ({
      rows: process.stdout.rows ?? Infinity,
      columns: process.stdout.columns ?? Infinity,
    }),
    machine: thisMachine(),
    openConsole: async (options) => {
      return (await import('./console-door.ts')).openConsoleDoor(options)
    },
    run: async (words, environment) => (await import('./child.ts')).runProgram(words, environment),
    programs: async () => (await import('./run/programs.ts')).programsHere(),
    stopSignal: process.env[OF_CLUSTER] === undefined ? stopSignal : stopSignalOfNode,
  }
}

function stopSignalOfNode(): Promise<string> {
  return Promise.race([launcherSignal(process.platform), stopSignal()])
}

function flushed(): Promise<void> {
  if (!process.stdout.writableNeedDrain) return Promise.resolve()
  return new Promise((resolve) => {
    process.stdout.once('drain', resolve)
  })
}

/** What a person types in `directory` to run this program again. */
export function programName(script: string, directory: string, searchPath: string): string {
  const name = path.basename(script, '.js')
  const folders = searchPath.split(path.delimiter)
  // npm and npx put this folder on the path of what they start; it is not on that of a terminal.
  const [project, ...inModules] = script.split(`${path.sep}node_modules${path.sep}`)
  const ofProject = path.join(project!, 'node_modules', '.bin')
  if (inModules.length > 0 && folders.includes(ofProject)) return `npx ${name}`
  if (folders.includes(path.dirname(script))) return name
  const relative = path.relative(directory, script)
  return shellWord(relative.startsWith('..') ? script : relative)
}
