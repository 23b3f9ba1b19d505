// The Testcontainers libraries expect the ports of all containers on one host, and Samsa's brokers
// listen only on loopback. If the engine publishes ports on another host, as it does for a
// development container, Samsa forwards loopback ports to them, and reports those ports instead.
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { openPort } from '../../net/open-port.ts'
import { userProperty, type UserSettings } from '../docker-host.ts'
import { asFields, type Fields, listIn, objectIn, textIn } from '../json-fields.ts'

export interface HostOverride {
  readonly host: string
  /** The variable or property that names the host. */
  readonly origin: string
}

/** Above this limit, the least recently used port is closed. */
const MAX_PORTS = 1000
const MAX_CONNECTIONS = 2048

/** Returns the host of the engine's published ports, unless that is localhost. */
export function hostOverride(settings: UserSettings): HostOverride | undefined {
  const { environment } = settings
  const variable = ['TESTCONTAINERS_HOST_OVERRIDE', 'TC_HOST'].find((name) => environment[name])
  const value = variable ? environment[variable] : userProperty(settings, 'host.override')?.value
  const host = value?.replace(/^\[(.*)\]$/, '$1')
  if (host === undefined || /^(localhost|127\.0\.0\.1|0\.0\.0\.0)$/i.test(host)) return undefined
  return { host, origin: variable ?? 'host.override in ~/.testcontainers.properties' }
}

export class PublishedPorts {
  readonly #override: HostOverride
  readonly #notify: (message: string) => void
  /** The loopback listeners by the engine's port, the least recently used first. */
  readonly #servers = new Map<number, Promise<Server>>()
  readonly #clients = new Set<Socket>()
  #isClosed = false

  constructor(override: HostOverride, notify: (message: string) => void) {
    this.#override = override
    this.#notify = notify
  }

  /** Replaces the TCP ports in the response to an inspect request. */
  async forwardInspected(container: Fields): Promise<void> {
    const ports = objectIn(objectIn(container, 'NetworkSettings'), 'Ports')
    const requested = objectIn(objectIn(container, 'HostConfig'), 'PortBindings')
    for (const name of Object.keys(ports).filter((each) => each.endsWith('/tcp'))) {
      const fixed = objectsIn(requested, name).map((binding) => textIn(binding, 'HostPort'))
      for (const binding of objectsIn(ports, name)) {
        const port = textIn(binding, 'HostPort')
        if (!Number(port)) continue
        const local = await this.#forward(Number(port), fixed.includes(port))
        Object.assign(binding, { HostPort: String(local) })
      }
    }
  }

  /** Replaces the TCP ports in a list entry, which does not show whether a port is fixed. */
  async forwardListed(container: Fields): Promise<void> {
    for (const binding of objectsIn(container, 'Ports')) {
      const port = Number(binding['PublicPort'])
      if (!port || binding['Type'] !== 'tcp') continue
      Object.assign(binding, { PublicPort: await this.#forward(port, true) })
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all([...this.#servers.keys()].map((port) => this.#closePort(port)))
    for (const client of this.#clients) client.destroy()
  }

  /** Resolves with the loopback port. A fixed port keeps its number if that is free. */
  async #forward(port: number, isFixed: boolean): Promise<number> {
    if (this.#isClosed) return port
    const server =
      this.#markUsed(port) ??
      this.#listen(port, isFixed ? port : 0).catch(() => this.#listen(port, 0))
    this.#servers.set(port, server)
    if (this.#servers.size > MAX_PORTS) void this.#closePort(this.#servers.keys().next().value!)
    try {
      return ((await server).address() as AddressInfo).port
    } catch (error) {
      this.#servers.delete(port)
      throw error
    }
  }

  #markUsed(port: number): Promise<Server> | undefined {
    const server = this.#servers.get(port)
    if (this.#servers.delete(port)) this.#servers.set(port, server!)
    return server
  }

  async #listen(port: number, localPort: number): Promise<Server> {
    const options = { allowHalfOpen: true, noDelay: true }
    const server = createServer(options, (client) => this.#proxyConnection(client, port))
    await openPort(server, { host: '127.0.0.1', port: localPort })
    return server.on('error', (error) => this.#report(port, error.message))
  }

  async #closePort(port: number): Promise<void> {
    const listening = this.#servers.get(port)
    this.#servers.delete(port)
    const server = await listening?.catch(() => undefined)
    server?.close()
  }

  #proxyConnection(client: Socket, port: number): void {
    if (this.#clients.size >= MAX_CONNECTIONS) {
      client.destroy()
      return this.#report(port, `the limit of ${MAX_CONNECTIONS} connections is reached`)
    }
    void this.#markUsed(port)
    this.#clients.add(client)
    const upstream = connect({
      host: this.#override.host,
      port,
      allowHalfOpen: true,
      noDelay: true,
    })
    const report = (error: Error): void => this.#report(port, codeOf(error) || error.message)
    upstream.once('error', report).once('connect', () => upstream.off('error', report))
    upstream.on('error', () => client.destroy())
    client.on('error', () => upstream.destroy())
    client.once('close', () => {
      this.#clients.delete(client)
      // If both directions have ended, the upstream socket closes after its last write.
      if (!client.readableEnded || !upstream.readableEnded) upstream.destroy()
    })
    client.pipe(upstream).pipe(client)
  }

  #report(port: number, reason: string): void {
    const { host, origin } = this.#override
    this.#notify(
      `Cannot forward a connection to port ${port} of ${host} (from ${origin}): ${reason}.`,
    )
  }
}

function objectsIn(fields: Fields, name: string): Fields[] {
  return listIn(fields, name).map((item) => asFields(item, name))
}
