// Probes and occupies ports, for the tests of options that take a port number.
import { connect, createServer, type Server } from 'node:net'
import { onTestFinished } from 'vitest'

/** Returns the loopback addresses that this machine has. */
export async function loopbacks(): Promise<string[]> {
  const server = await listen('::1', 0)
  server?.close()
  return server === undefined ? ['127.0.0.1'] : ['127.0.0.1', '::1']
}

/** Holds the port until the test ends. */
export async function occupy(host: string, port: number): Promise<void> {
  const server = await listen(host, port)
  onTestFinished(() => void server!.close())
}

export function accepts(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, host, () => {
      socket.destroy()
      resolve(true)
    })
    socket.on('error', () => resolve(false))
  })
}

function listen(host: string, port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer().on('error', () => resolve(undefined))
    server.listen(port, host, () => resolve(server))
  })
}
