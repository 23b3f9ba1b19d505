// Chooses the ports of an example, so that it can run next to other servers.
import { createServer } from 'node:net'

const MAX_ATTEMPTS = 100
// On macOS and Windows, a server on one of these addresses does not block the others.
const HOSTS = ['127.0.0.1', '::1', '0.0.0.0', '::']

// A chosen port stays free until its server has started.
const chosen = new Set<number>()

/** Returns the port in an environment variable, or else the first free port from `usual` up. */
export async function choosePort(variable: string, usual: number): Promise<number> {
  const given = process.env[variable]
  if (given) {
    if (!/^[1-9]\d*$/.test(given) || Number(given) > 65_535) {
      throw new Error(`Invalid value '${given}' for ${variable}: expected a port from 1 to 65535.`)
    }
    chosen.add(Number(given))
    return Number(given)
  }
  for (let port = usual; port < usual + MAX_ATTEMPTS; port++) {
    if (chosen.has(port) || !(await isFree(port))) continue
    chosen.add(port)
    return port
  }
  throw new Error(
    `Port ${usual} and the ports after it are in use. Set ${variable} to a free port.`,
  )
}

async function isFree(port: number): Promise<boolean> {
  for (const host of HOSTS) {
    const error = await new Promise<NodeJS.ErrnoException | undefined>((resolve) => {
      const server = createServer((socket) => socket.destroy())
      server.once('error', resolve).listen(port, host, () => server.close(resolve))
    })
    // Other errors mean that the machine has no IPv6.
    if (error?.code === 'EADDRINUSE' || error?.code === 'EACCES') return false
  }
  return true
}
