// Runs the client commands against an in-memory broker.
import { consume } from '../../src/cli/consume/command.ts'
import { deadLetters } from '../../src/cli/dead-letters/command.ts'
import type { CommandContext } from '../../src/cli/shared/context.ts'
import { groups } from '../../src/cli/groups/command.ts'
import { produce } from '../../src/cli/produce/command.ts'
import { topics } from '../../src/cli/topics/command.ts'
import { StartFailure } from '../../base/start-failure.ts'
import type { BrokerHarness } from '../support/broker-harness.ts'
import { passing } from '../support/broker-client.ts'
import { fakeContext } from './fake-context.ts'

// commands.ts is bypassed, because virtual time would run out during its dynamic imports.
const COMMANDS = { consume, 'dead-letters': deadLetters, groups, produce, topics }

/** Starts a command line. In a string, the words are separated by spaces. */
export function launch(
  harness: BrokerHarness,
  line: string | readonly string[],
  more: Partial<CommandContext> = {},
) {
  const context = fakeContext({
    network: async () => harness.network,
    clock: harness.clock,
    ...more,
  })
  const [name, ...words] = typeof line === 'string' ? line.split(' ') : line
  const running = COMMANDS[name as keyof typeof COMMANDS](context, words).catch(
    (error: unknown) => {
      if (!(error instanceof StartFailure)) throw error
      context.error(`${error.message}\n`)
      return error.exitCode
    },
  )
  const finished = async () => ({ code: await passing(harness, running), ...context.printed })
  const stop = () => {
    context.signal('SIGINT')
    return finished()
  }
  return { printed: context.printed, finished, stop }
}

export function run(harness: BrokerHarness, line: string, text: string | Uint8Array = '') {
  const input = async function* () {
    yield Buffer.from(text)
  }
  return launch(harness, line, { input }).finished()
}
