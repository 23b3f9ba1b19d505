// A `CommandContext` for tests. Files are in memory, output is captured, and the test supplies
// input and signals. It has no terminal and no launcher, and opens no socket or port itself.
import { seededRandom } from '../../base/random.ts'
import { VirtualClock } from '../../base/virtual-clock.ts'
import type { BrokerDetails, CommandContext } from '../../src/cli/shared/context.ts'
import { WITHOUT_PROCESS } from '../../src/cli/shared/without-process.ts'
import { memoryNetwork } from '../../src/net/memory-network.ts'
import { MemoryFileSystem } from '../../storage/fs/memory-fs.ts'
import { parentOf } from '../../storage/fs/path.ts'
import { writeFile } from '../../storage/fs/whole-file.ts'
import { fakeMachine } from './fake-machine.ts'

export interface FakeContext extends CommandContext {
  readonly printed: { out: string; error: string }
  readonly signal: (name: string) => void
  readonly addFile: (path: string, text: string) => void
  /** Resolves with the details of the broker of `samsa start` when it is ready. */
  readonly started: () => Promise<BrokerDetails>
}

export function fakeContext(more: Partial<CommandContext> = {}): FakeContext {
  const clock = new VirtualClock()
  const fs = new MemoryFileSystem({ defer: (run) => clock.endOfTurn(run), now: () => clock.now() })
  const printed = { out: '', error: '' }
  let signal: (name: string) => void = () => {}
  const stopped = new Promise<string>((resolve) => {
    signal = resolve
  })
  const ready = Promise.withResolvers<void>()
  let control: (request: unknown) => Promise<unknown>
  return {
    ...WITHOUT_PROCESS,
    program: 'bin/samsa',
    programAnywhere: '/clone/bin/samsa',
    environment: {},
    fs,
    network: async () => memoryNetwork(clock),
    clock,
    random: seededRandom(1),
    pause: (ms) => {
      clock.advance(ms)
      return Promise.resolve()
    },
    uptime: () => 47.6,
    out: (text) => {
      printed.out += typeof text === 'string' ? text : Buffer.from(text).toString()
    },
    log: (text) => {
      printed.out += text
    },
    error: (text) => {
      printed.error += text
    },
    ready: () => ready.resolve(),
    serveRequests: async (_, handle) => {
      control = handle
      return { isReachable: () => true, close: () => undefined }
    },
    machine: fakeMachine(more.fs ?? fs),
    openConsole: async ({ port }) => ({ port: port || 8092, close: () => undefined }),
    run: () => Promise.reject(new Error('This command needs run(): pass one to fakeContext()')),
    stopSignal: () => stopped,
    printed,
    signal,
    started: () => ready.promise.then(() => control({ name: 'status' }) as Promise<BrokerDetails>),
    addFile(path, text) {
      fs.mkdir(parentOf(path))
      writeFile(fs, path, Buffer.from(text))
    },
    ...more,
  }
}
