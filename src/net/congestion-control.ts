// BBR paces packets with timers even on loopback, where they take a third of the CPU time of a
// broker with many consumers. A connection inherits the pacing when it is accepted, so the
// algorithm must be chosen on the listener.
import { readFileSync } from 'node:fs'
import type { AddressInfo, Server } from 'node:net'
import { accelerator } from '../../base/accelerator.ts'
import { descriptorOf } from './scratch-socket.ts'

/** Returns Linux's default algorithm, or '' if it is unknown. */
export function defaultCongestionControl(): string {
  const { platform, versions } = process
  // Deno would ask the user for permission to read /proc.
  if (platform !== 'linux' || 'deno' in versions) return ''
  try {
    return readFileSync('/proc/sys/net/ipv4/tcp_congestion_control', 'utf8').trim()
  } catch {
    return ''
  }
}

/**
 * Replaces BBR with Reno on the loopback listeners of one network. It waits for the first large
 * response, so that a broker that sends little never loads the native module. Earlier connections
 * keep their pacing, which a change of their algorithm would not end.
 */
export class LoopbackPacing {
  readonly #algorithm: () => string
  /** The loopback listeners that still have the default algorithm. */
  readonly #listeners = new Set<Server>()

  constructor(algorithm = defaultCongestionControl) {
    this.#algorithm = algorithm
  }

  add(server: Server): void {
    if (!/^(127\.|::1$)/.test((server.address() as AddressInfo).address)) return
    this.#listeners.add(server)
    server.once('close', () => this.#listeners.delete(server))
  }

  /** Call this before a large response is sent. */
  avoid(): void {
    if (this.#listeners.size === 0) return
    if (this.#algorithm().startsWith('bbr')) {
      for (const server of this.#listeners) accelerator().useReno(descriptorOf(server))
    }
    this.#listeners.clear()
  }
}
