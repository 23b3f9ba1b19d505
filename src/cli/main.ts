// The entry point of the `samsa` program. It passes the process's arguments, environment, streams
// and signals to the commands as a CommandContext, and sets the exit code.
import { existsSync, realpathSync } from 'node:fs'
import tty from 'node:tty'
import { keepProcessAlive, pause, systemClock } from '../../base/clock.ts'
import { systemRandom } from '../../base/random.ts'
import { nodeFileSystem } from '../../storage/fs/node-fs.ts'
import { runCommand } from './commands.ts'
import type { CommandContext } from './shared/context.ts'
import { serveRequests } from './process/control-channel.ts'
import { inputFile, standardInput } from './process/input-file.ts'
import { thisMachine } from './process/machine.ts'
import { type Invocation, programAnywhere, programName } from '../platform/shell.ts'
import { launcherSignal } from '../platform/signals.ts'
import {
  abandonUnreadLog,
  CLUSTER_NODE_VARIABLE,
  ignoreInterrupts,
  keepTerminalSettings,
  limitLog,
  logLine,
  notifyLauncher,
  tellLauncher,
  onBrokenPipe,
  outliveTerminal,
  print,
  printError,
  reportCrashes,
  restoreTerminalAtExit,
  stopSignal,
  waitForFlush,
  watchOutput,
} from './process/process-life.ts'

/** Runs the command line of this process and sets the exit code. */
export async function main(): Promise<void> {
  watchOutput()
  keepTerminalSettings()
  outliveTerminal()
  reportCrashes()
  // A command that retries or stops may wait only for a Clock alarm. Node would exit with code 0.
  process.exitCode = await keepProcessAlive(() =>
    runCommand(contextOfProcess(), process.argv.slice(2)),
  )
  abandonUnreadLog()
}

function contextOfProcess(): CommandContext {
  const invocation = invocationOfProcess()
  return {
    program: programName(invocation),
    programAnywhere: programAnywhere(invocation),
    environment: process.env,
    fs: nodeFileSystem(),
    network: async () => (await import('../net/tcp-network.ts')).tcpNetwork(),
    clock: systemClock(),
    random: systemRandom(),
    pause,
    uptime: () => process.uptime() * 1000,
    out: print,
    log: logLine,
    limitLog,
    flushed: () => waitForFlush(process.stdout),
    onBrokenPipe,
    outputClosed: async () => (await import('./process/closed-output.ts')).outputClosed(),
    error: printError,
    // Avoid process.stdin here, because it would open a stream that most commands never read.
    isInteractive: tty.isatty(0) && tty.isatty(1),
    isOutputTerminal: tty.isatty(1),
    isErrorTerminal: tty.isatty(2),
    input: standardInput,
    inputFile,
    ready: notifyLauncher,
    serveRequests,
    tellLauncher,
    screen: () => ({
      rows: process.stdout.rows ?? Infinity,
      columns: process.stdout.columns ?? Infinity,
    }),
    machine: thisMachine(),
    openConsole: async (options) => {
      return (await import('./process/console-port.ts')).openConsolePort(options)
    },
    run: async (words, environment, stop, options) => {
      restoreTerminalAtExit()
      return (await import('./process/child.ts')).runProgram(words, environment, stop, options)
    },
    programs: async () => (await import('../platform/programs.ts')).localPrograms(),
    services: async () => (await import('./process/services.ts')).localServices(),
    stopSignal: process.env[CLUSTER_NODE_VARIABLE] === undefined ? stopSignal : stopSignalOfNode,
    ignoreInterrupts,
    pid: process.pid,
    exit: (exitCode) => {
      process.stdout.write('', () => process.exit(exitCode))
    },
  }
}

function invocationOfProcess(): Invocation {
  const script = process.argv[1] ?? 'samsa'
  return {
    platform: process.platform,
    runtime: (['bun', 'deno'] as const).find((name) => name in process.versions) ?? 'node',
    script,
    linkTarget: existsSync(script) ? realpathSync(script) : undefined,
    workingDirectory: process.cwd(),
    environment: process.env,
  }
}

function stopSignalOfNode(): Promise<string> {
  return Promise.race([launcherSignal(process.platform), stopSignal()])
}
