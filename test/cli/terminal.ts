// Types command lines into `samsa`, next to an in-memory broker.
import { vi } from 'vitest'
import { runCommand } from '../../src/cli/commands.ts'
import type { CommandContext } from '../../src/cli/shared/context.ts'
import { Machine } from '../advice/machine.ts'
import { stepUntil } from '../support/until.ts'
import { fakeContext } from './fake-context.ts'

/** Splits a line as a POSIX shell does, as far as single quotes go. */
export function wordsOf(line: string): string[] {
  return Array.from(line.matchAll(/(?:'[^']*'|\\'|[^\s'])+/g), ([word]) =>
    word.replaceAll(/'([^']*)'|\\(')/g, '$1$2'),
  )
}

export async function rejection(line: string, more: Partial<CommandContext> = {}) {
  const context = fakeContext({ program: 'samsa', ...more })
  const code = await runCommand(context, wordsOf(line))
  return { code, ...context.printed }
}

export class Terminal extends Machine {
  static async open(...set: string[]) {
    const terminal = new Terminal()
    await terminal.start({ set: ['listeners=PLAINTEXT://localhost:19092', 'log.dirs=/d', ...set] })
    return terminal
  }

  /** Adds the broker's address. A command that follows a topic is interrupted after 20 seconds. */
  run(line: string, input: string | Uint8Array = '') {
    return this.paste(`samsa ${line} -b localhost:19092`, input)
  }

  async paste(line: string, text: string | Uint8Array = '') {
    const { clock, fs, network } = this
    const words = wordsOf(line)
    const input = words[0] === 'echo' ? `${words[1]}\n` : text
    const context = fakeContext({
      program: 'samsa',
      clock,
      fs,
      network: async () => network,
      pause: (ms) => new Promise((resolve) => clock.at(clock.monotonic() + ms, resolve)),
      async *input() {
        yield Buffer.from(input)
      },
    })
    let code: unknown
    const exit = (result) => (code = result)
    runCommand(context, words.slice(words.indexOf('samsa') + 1)).then(exit, exit)
    const interruptAt = clock.monotonic() + 20_000
    const step = async () => {
      await vi.dynamicImportSettled()
      if (words.includes('--follow') && clock.monotonic() > interruptAt) context.signal('SIGINT')
      await this.pass(200)
    }
    await stepUntil(
      () => code !== undefined,
      2000,
      step,
      () => context.printed.error,
    )
    return { code, ...context.printed }
  }
}
