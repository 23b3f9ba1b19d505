// Chooses the port of the console: the requested one, or the first free one from the default on.
import type { Server } from 'node:net'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { openPort } from '../../net/open-port.ts'

/** The default port, chosen to resemble Kafka's 9092. */
export const CONSOLE_PORT = 8092
export const MAX_PORT_ATTEMPTS = 100

/**
 * Listens on `port` and returns the bound port. If `port` is undefined, uses the first free port
 * from CONSOLE_PORT upwards. Rejects with StartFailure.
 */
export async function listenOnFreePort(
  server: Server,
  host: string,
  port: number | undefined,
): Promise<number> {
  for (let tries = 0; ; tries++) {
    const wanted = port ?? CONSOLE_PORT + tries
    try {
      return await openPort(server, { host, port: wanted })
    } catch (error) {
      const { code } = error as { readonly code?: string }
      if (port === undefined && code === 'EADDRINUSE' && tries < MAX_PORT_ATTEMPTS) continue
      const why = code === 'EADDRINUSE' ? 'it is already in use' : String(code ?? error)
      throw new StartFailure(
        `Cannot open the console on port ${wanted}: ${why}.`,
        EXIT_FAILURE,
        error,
      )
    }
  }
}
