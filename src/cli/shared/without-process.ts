// The members of a context for a command that has no process of its own, such as a Kafka tool that
// a test executes in a container. It has no terminal, launcher, signals or access to the host.
import { StartFailure } from '../../../base/start-failure.ts'
import type { CommandContext } from './context.ts'

const ignore = (): undefined => undefined
const never = (): Promise<never> => new Promise(ignore)

function deny(): never {
  throw new StartFailure('This command has no access to the host.')
}

export const WITHOUT_PROCESS = {
  flushed: async () => undefined,
  limitLog: ignore,
  outputClosed: never,
  onBrokenPipe: ignore,
  isInteractive: false,
  isOutputTerminal: false,
  isErrorTerminal: false,
  screen: () => ({ rows: Infinity, columns: Infinity }),
  input: async function* () {},
  inputFile: ignore,
  ready: ignore,
  tellLauncher: ignore,
  serveRequests: async () => deny(),
  openConsole: async () => deny(),
  run: async () => deny(),
  machine: {
    names: () => ['localhost'],
    absolute: (path) => path,
    changeDirectory: deny,
    writePrivateFile: deny,
    appendPrivateFile: deny,
    temporary: deny,
  },
  programs: async () => ({ behind: async () => [], isRunning: async () => false }),
  services: async () => async (connections) => connections.map(ignore),
  stopSignal: never,
  ignoreInterrupts: ignore,
  pid: 0,
  exit: ignore,
} satisfies Partial<CommandContext>
