// A child process that reads and writes lines of text. Its standard error, and any line that the
// caller cannot parse, is kept for failure reports.
import { Subprocess } from '../../support/subprocess.ts'

/** Enough for one or two stack traces. */
const MAX_ERROR_CHARACTERS = 3000

export class LineProcess extends Subprocess {
  /** Resolves after the last line, with the exit code or null. Rejects if the start failed. */
  readonly ended: Promise<number | null>
  #hasEnded = false
  #errorOutput = ''

  constructor(command: string, args: readonly string[], onLine: (line: string) => void) {
    let partialLine = ''
    super(command, args, {
      onStdout(text) {
        const lines = (partialLine + text).split('\n')
        partialLine = lines.pop()!
        for (const line of lines) onLine(line)
      },
      onStderr: (text) => this.complain(text),
    })
    this.ended = this.closed.finally(() => (this.#hasEnded = true))
  }

  /** Returns whether the process has exited and all its lines have been delivered. */
  hasEnded(): boolean {
    return this.#hasEnded
  }

  /** Writes a line to the standard input of the process. */
  say(line: string): void {
    this.write(`${line}\n`)
  }

  /** Adds text to the error output that `complaints` returns. */
  complain(text: string): void {
    this.#errorOutput = (this.#errorOutput + text).slice(-MAX_ERROR_CHARACTERS)
  }

  /** Returns the end of the error output. */
  complaints(): string {
    return this.#errorOutput
  }
}
