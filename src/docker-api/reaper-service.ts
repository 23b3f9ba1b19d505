// Stands in for Ryuk, the container that cleans up after a Testcontainers session. Each process of
// the session keeps a connection open and sends label filters, one per line. When all connections
// have closed, the containers that match a filter are removed, and the reaper with them.
//
// A broker therefore stops 10 seconds after its session has ended, unless its container has stopped
// or the command has exited before.
import type { Alarm, Clock } from '../../base/clock.ts'
import type { Socket, SocketEvents } from '../net/network.ts'
import type { Container, Service } from './container.ts'

const PORT = 8080
/** Ryuk's default. Another process of the session may connect during this time. */
const RECONNECTION_TIMEOUT_MS = 10_000
const MAX_CONNECTIONS = 1024
const MAX_FILTERS = 1024
const MAX_LINE_LENGTH = 4096

/** Calls `reap` when the session has ended. Each filter is a list of `KEY=VALUE` labels. */
export async function startReaperService(
  container: Container,
  clock: Clock,
  reap: (filters: readonly (readonly string[])[]) => void,
): Promise<Service> {
  const sockets = new Set<Socket>()
  const filters = new Set<string>()
  let timeout: Alarm | undefined
  const endSession = (): void => {
    const parsed = Array.from(filters, (filter) => new URLSearchParams(filter).getAll('label'))
    reap(parsed.filter((labels) => labels.length > 0))
  }
  const accept = (socket: Socket): SocketEvents | undefined => {
    if (sockets.size >= MAX_CONNECTIONS) return undefined
    sockets.add(socket)
    timeout?.cancel()
    let pending = ''
    return {
      bytes: (chunk) => {
        const lines = (pending + chunk.toString('latin1')).split('\n')
        pending = lines.pop()!
        if (pending.length > MAX_LINE_LENGTH) return socket.destroy()
        for (const line of lines) {
          const isFull = filters.size >= MAX_FILTERS || socket.unsent > MAX_LINE_LENGTH
          if (isFull || line.length > MAX_LINE_LENGTH) return socket.destroy()
          filters.add(line.trim())
          socket.send([Buffer.from('ACK\n')])
        }
      },
      drained: () => undefined,
      closed: () => {
        if (!sockets.delete(socket) || sockets.size > 0) return
        timeout = clock.at(clock.monotonic() + RECONNECTION_TIMEOUT_MS, endSession)
      },
    }
  }
  const listening = await container.network.listen({ host: '', port: PORT }, accept)
  container.log.write('INFO Started!')
  return {
    stop: async () => {
      timeout?.cancel()
      const open = [...sockets]
      sockets.clear()
      for (const socket of open) socket.destroy()
      await listening.close()
    },
  }
}
