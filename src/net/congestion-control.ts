// BBR paces packets with timers even on loopback, where they take a third of the CPU time of a
// broker with many consumers. A connection inherits the pacing when it is accepted, so the
// algorithm must be chosen on the listener.
import { readFileSync } from 'node:fs'
import type { AddressInfo, Server } from 'node:net'
import { accelerator } from '../../base/accelerator.ts'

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

export function avoidLoopbackPacing(server: Server, algorithm = defaultCongestionControl()): void {
  const { address } = server.address() as AddressInfo
  if (!algorithm.startsWith('bbr') || !/^(127\.|::1$)/.test(address)) return
  accelerator().useReno((server as { _handle?: { fd?: number } })._handle?.fd ?? -1)
}
