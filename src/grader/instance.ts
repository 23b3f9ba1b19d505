// One run of the learner's program: its process, its output, and its part in the check.
import type { ChildProcess } from 'node:child_process'
import process from 'node:process'
import { isError } from '../../base/built-in-types.ts'
import { printable, startOf } from '../../base/printable.ts'
import type { Environment } from '../config/environment.ts'
import { withKind } from '../../base/failure-kind.ts'
import { usageFailure } from '../../base/start-failure.ts'
import { hasSignals, signalTo } from '../platform/signals.ts'
import { commandSpawner } from '../platform/spawn.ts'
import { killProcessTree } from '../platform/process-tree.ts'

const MAX_LINE_LENGTH = 500

export interface Launch {
  readonly command: readonly string[]
  readonly environment: Environment
  /** Receives each line that the program prints. */
  readonly print: (line: string) => void
}

export class Instance {
  /** Counts the starts of the program in this check, from 1. */
  readonly number: number
  readonly name: string
  /**
   * Once an instance is `cut`, the broker ignores its requests. For Kafka, this is the moment of
   * its death, however long the operating system then takes to kill it.
   */
  state: 'running' | 'stopping' | 'cut' = 'running'
  /** The exit code or the name of the signal. Undefined while the process is running. */
  exit: number | string | undefined
  requestCount = 0
  #child: ChildProcess | undefined
  #exited: Promise<unknown> = Promise.resolve()

  constructor(number: number) {
    this.number = number
    this.name = `Instance ${number}`
  }

  /** Rejects with StartFailure if the command cannot be started. */
  async start({ command, environment, print }: Launch): Promise<void> {
    const spawn = await commandSpawner(process.platform)
    // In its own process group, a descendant can be found even after its parent has exited.
    const detached = hasSignals(process.platform)
    try {
      const child = spawn(command, { env: environment, detached, windowsHide: true })
      await new Promise((resolve, reject) => {
        child.once('spawn', () => resolve(this.#watch(child, detached, print))).on('error', reject)
      })
    } catch (error) {
      if (!isError(error)) throw error
      const why = 'code' in error && error.code === 'ENOENT' ? 'command not found' : error.message
      const message = `Cannot run ${command[0]}: ${why}.${commandAdvice(command)}`
      throw withKind({ name: 'program-not-started' }, usageFailure(message))
    }
  }

  #watch(child: ChildProcess, hasGroup: boolean, print: Launch['print']): void {
    this.#child = child
    // A write fails only if the program has exited or closed its input.
    child.stdin?.on('error', () => undefined)
    const printLine = (text: string): void => {
      if (text.trim() !== '')
        print(printable(startOf(text, MAX_LINE_LENGTH).replaceAll('\t', '  ')))
    }
    for (const stream of [child.stdout, child.stderr]) {
      let rest = ''
      stream?.setEncoding('utf8').on('data', (text: string) => {
        const lines = (rest + text).split(/\r?\n/)
        rest = lines.pop()!.slice(0, MAX_LINE_LENGTH)
        for (const line of lines) printLine(line)
      })
      stream?.on('end', () => printLine(rest))
    }
    this.#exited = new Promise((resolve) => {
      // On Windows, a command that cmd.exe does not find reports an error in place of its exit.
      const ended = (exit: number | string): void => resolve((this.exit ??= exit))
      child.once('error', () => ended(1))
      child.once('exit', (code, signal) => {
        if (hasGroup) signalTo(-child.pid!, 'SIGKILL')
        ended(code ?? signal ?? 1)
      })
    })
  }

  writeLines(lines: readonly string[]): void {
    this.#child?.stdin?.write(lines.map((line) => `${line}\n`).join(''))
  }

  /** Asks the program to finish. Unlike a signal, the end of its input also works on Windows. */
  closeInput(): void {
    if (this.state === 'running') this.state = 'stopping'
    this.#child?.stdin?.end()
  }

  /**
   * Kills the process and its descendants without warning. A descendant escapes if it has outlived
   * its parent and, on Linux and macOS, has left its process group.
   */
  async kill(): Promise<void> {
    this.state = 'cut'
    const child = this.#child
    if (child === undefined) return
    await killProcessTree(child)
    await this.#exited
    // A descendant that escaped must not keep this process alive through the pipes.
    for (const stream of [child.stdin, child.stdout, child.stderr]) stream?.destroy()
  }
}

function commandAdvice([program = '', ...words]: readonly string[]): string {
  if (words.length === 0 && program.includes(' ')) return ' Write the command without quotes.'
  if (!/\.(py|[cm]?[jt]s|java|jar)$/.test(program)) return ''
  return ' Put its interpreter first, such as python3, node or java.'
}
