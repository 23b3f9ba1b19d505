// Allocates loopback ports for the brokers that the harnesses start.
import { createServer } from 'node:net'

/**
 * These ports are below the ephemeral range, so no outgoing connection takes a broker's port while
 * it restarts.
 */
const FIRST_PORT = 20_000
const PORT_COUNT = 12_000

/**
 * Starts at an offset derived from the process ID, so that concurrent harnesses use different
 * ports.
 */
let next = process.pid * 997

/**
 * Returns a free port that this process hands out only once, so it stays free until its broker
 * starts and during restarts.
 */
export async function stablePort(): Promise<number> {
  for (;;) {
    const port = FIRST_PORT + (next++ % PORT_COUNT)
    const isFree = await new Promise<boolean>((resolve) => {
      const probe = createServer()
      probe.on('error', () => resolve(false))
      probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(true)))
    })
    if (isFree) return port
  }
}

/** Returns the first of `count` consecutive ports from `stablePort`. */
export async function freePorts(count: number): Promise<number> {
  let first = await stablePort()
  for (let last = first; last - first + 1 < count;) {
    const port = await stablePort()
    if (port !== last + 1) first = port
    last = port
  }
  return first
}
