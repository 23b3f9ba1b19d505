// Runs command lines in this process, with the real disk, network and clock.
import { expect } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { systemRandom } from '../../base/random.ts'
import { runCommand } from '../../src/cli/commands.ts'
import { tcpNetwork } from '../../src/net/tcp-network.ts'
import { nodeFileSystem } from '../../storage/fs/node-fs.ts'
import { fakeContext } from '../cli/fake-context.ts'

export function begin(words: string[], more = {}) {
  const context = fakeContext({
    fs: nodeFileSystem(),
    network: async () => tcpNetwork(),
    clock: systemClock(),
    random: systemRandom(),
    ...more,
  })
  return { context, ended: runCommand(context, words) }
}

/** Returns the standard output of a command that must succeed. */
export async function run(words: string[]): Promise<string> {
  const { context, ended } = begin(words)
  expect(await ended, context.printed.error).toBe(0)
  return context.printed.out
}
