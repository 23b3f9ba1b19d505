// Finds ports for brokers that open them themselves.
import { createServer, type Server } from 'node:net'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { openPort } from '../../net/open-port.ts'

export const HOST = '127.0.0.1'
const MAX_ATTEMPTS = 1000
/** The blocks are below the ports of outgoing connections, which could take a node's port. */
const FIRST_PORT = 10_000
const BLOCKS = 2500
const BLOCK_PORTS = 4

export interface Reservation {
  readonly ports: readonly number[]
  readonly release?: () => void
}

/**
 * Reserves up to three ports against other checks on this machine. A node's port is free until the
 * node has started, so the check listens on the first port of a block, and the nodes get the rest.
 */
export async function reservePorts(
  count: number,
  firstBlock = Math.floor(Math.random() * BLOCKS),
): Promise<Reservation> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const start = FIRST_PORT + ((firstBlock + attempt) % BLOCKS) * BLOCK_PORTS
    const lock = await listen(start)
    if (lock === undefined) continue
    lock.unref()
    const ports = Array.from({ length: count }, (_, i) => start + 1 + i)
    if ((await Promise.all(ports.map(isFree))).every(Boolean))
      return { ports, release: () => lock.close() }
    lock.close()
  }
  throw new StartFailure(`Cannot find ${count} free ports on ${HOST}.`, EXIT_FAILURE)
}

/** Returns free ports from `first` on. */
export async function freePorts(count: number, first: number): Promise<number[]> {
  const ports: number[] = []
  for (let port = first; port < first + MAX_ATTEMPTS; port++) {
    if (await isFree(port)) ports.push(port)
    if (ports.length === count) return ports
  }
  throw new StartFailure(`Cannot find a free port on ${HOST} from ${first} on.`, EXIT_FAILURE)
}

async function isFree(port: number): Promise<boolean> {
  const server = await listen(port)
  if (server === undefined) return false
  await new Promise((closed) => server.close(closed))
  return true
}

function listen(port: number): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy()).on('error', () => undefined)
  return openPort(server, { host: HOST, port }).then(
    () => server,
    () => undefined,
  )
}
