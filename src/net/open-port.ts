// Opens Samsa's TCP ports, with the same conflicts on every system. macOS and Windows let one
// program bind localhost while another listens on all addresses, as Docker Desktop does. One of
// them would then silently get the other's connections.
import { lookup } from 'node:dns'
import { type AddressInfo, connect, type Server } from 'node:net'
import { networkInterfaces } from 'node:os'
import process from 'node:process'
import type { Address } from './network.ts'
import { codeOf } from '../../storage/fs/fs-error.ts'
import { PortDenied } from './denied-sockets.ts'

export const LOOPBACKS: readonly string[] = ['127.0.0.1', '::1']
const PROBE_TIMEOUT_MS = 1000

/**
 * Listens, and returns the bound port. The host '' stands for all addresses. Rejects with Node's
 * error, whose code is EADDRINUSE if the port is taken, or with PortDenied.
 */
export async function openPort(
  server: Server,
  { host, port }: Address,
  platform = process.platform,
): Promise<number> {
  // Binding the wildcard address would find the conflict too, but would trigger a firewall prompt.
  for (const address of port === 0 || platform === 'linux' ? [] : await addressesToProbe(host)) {
    if (!(await isListening({ host: address, port }))) continue
    const error = new Error(`listen EADDRINUSE: address already in use ${address}:${port}`)
    throw Object.assign(error, { code: 'EADDRINUSE', address, port })
  }
  return new Promise((resolve, reject) => {
    const listening = (): void => {
      server.off('error', failed)
      resolve((server.address() as AddressInfo).port)
    }
    const failed = (error: Error): void => {
      server.off('listening', listening)
      reject(codeOf(error) === 'EPERM' ? new PortDenied({ host, port }, error) : error)
    }
    server.once('error', failed).once('listening', listening)
    if (host === '::1' && canSkipLookup(server)) server['_listen2'](host, port, 6)
    else server.listen({ port, ...(host === '' ? {} : { host }) })
  })
}

export function isLoopback(host: string): boolean {
  return /^(localhost|::1|127(\.\d+){1,3})$/.test(host)
}

/** Whether a server accepts a connection to this address within a second. */
export function isListening({ host, port }: Address): Promise<boolean> {
  const socket = connect({ host, port, timeout: PROBE_TIMEOUT_MS })
  return new Promise<boolean>((resolve) => {
    // A socket that gets the free port as its own port connects to itself.
    socket.on('connect', () => resolve(socket.localPort !== port))
    socket.on('error', () => resolve(false)).on('timeout', () => resolve(false))
  }).finally(() => socket.destroy())
}

/** Omits the addresses of other machines, for which the bind reports the right error. */
async function addressesToProbe(host: string): Promise<readonly string[]> {
  if (LOOPBACKS.includes(host)) return [host]
  if (host === '0.0.0.0') return ['127.0.0.1']
  if (host === '' || host === '::') return LOOPBACKS
  const found = await new Promise<string>((resolve) => lookup(host, (_, one) => resolve(one)))
  const own = Object.values(networkInterfaces()).flatMap((all) => all ?? [])
  return own.some(({ address }) => address === found) ? [found] : []
}

/**
 * `listen` compiles a large regular expression to recognize an IPv6 address, which takes 2% of the
 * startup time. It then calls `_listen2`, which Node keeps for compatibility, except in a cluster
 * worker. Bun and Deno have their own implementations.
 */
function canSkipLookup(
  server: Server,
): server is Server & { _listen2(address: string, port: number, family: 6): void } {
  const { versions } = process
  if ('bun' in versions || 'deno' in versions || process.send !== undefined) return false
  return '_listen2' in server && typeof server['_listen2'] === 'function'
}
