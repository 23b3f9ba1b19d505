// The console's port in the process of a broker, which must not feel the console: it accepts
// connections and does nothing else. The first one starts a process that serves them all; until
// then there is a socket that listens, and no more.
import { createServer } from 'node:net'
import type { AskNodes } from '../process/asking.ts'
import type { ConsoleProcess } from './process.ts'
import { listenNear } from './port.ts'

export interface ConsoleDoor {
  readonly port: number
  close(): void
}

export interface DoorOptions {
  readonly host: string
  /** undefined: the first free one. */
  readonly port: number | undefined
  /** HOST:PORT of the brokers. */
  readonly bootstrap: string
  /** Asks the brokers what Kafka's protocol does not tell. */
  readonly askNodes: AskNodes
  /** The URL of the brokers' schema registry. */
  readonly registry?: string | undefined
  /** Password of the page; without it there is none. */
  readonly token?: string
}

/** Connections that the console has not taken yet: they hold descriptors of the broker. */
const MOST_WAITING = 256

/** `start` makes the process that takes the connections. Rejects with StartFailure. */
export async function openConsoleDoor(
  options: DoorOptions,
  start = startProcess,
): Promise<ConsoleDoor> {
  let serving: Promise<ConsoleProcess> | undefined
  const server = createServer({ pauseOnConnect: true }, (socket) => {
    socket.on('error', () => undefined)
    if (serving === undefined) {
      const own = start(options, () => {
        if (serving === own) serving = undefined
      })
      serving = own
    }
    void serving.then((child) => child.take(socket))
  })
  server.maxConnections = MOST_WAITING
  const port = await listenNear(server, options.host, options.port)
  // What fails from now on is one accept (too many open files), which must not end the broker.
  server.on('error', () => undefined)
  // The broker decides how long its process lives.
  server.unref()
  return {
    port,
    close: () => {
      server.close()
      void serving?.then((child) => child.end())
    },
  }
}

async function startProcess(options: DoorOptions, ended: () => void): Promise<ConsoleProcess> {
  return (await import('./process.ts')).startConsole(options, ended)
}
