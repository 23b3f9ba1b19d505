// The state that all detectors share: the time, the findings so far, and the last disturbance.
import type { Clock } from '../../../base/clock.ts'
import { type Finding, type FindingKind, MAX_FINDINGS } from '../../telemetry/finding.ts'
import { fixFor } from './fixes.ts'
import type { Peer } from './peer.ts'

type Details = Omit<Finding, 'kind' | 'fix' | 'clientId' | 'timestamp'>

export class Evidence {
  readonly clock: Clock
  /** The IDs of the brokers that a test has stopped. */
  readonly stoppedBrokers = new Set<number>()
  readonly #findings = new Map<string, Finding>()
  #disturbedAt = -Infinity

  constructor(clock: Clock) {
    this.clock = clock
  }

  disturb(): void {
    this.#disturbedAt = this.clock.monotonic()
  }

  /**
   * Whether a test has interfered with the clients at or after this monotonic time. Always true
   * while a test keeps a broker stopped.
   */
  isDisturbedSince(time: number): boolean {
    return this.#disturbedAt >= time || this.stoppedBrokers.size > 0
  }

  /**
   * Records a finding and returns a function that withdraws it. Returns undefined if the same
   * finding already exists, or for Samsa's own clients, including its streams library, which
   * manages its offsets itself.
   */
  report(kind: FindingKind, peer: Peer, details: Details): (() => void) | undefined {
    if (peer.library === 'samsa') return undefined
    const { clientId, library } = peer
    const key = JSON.stringify([kind, clientId, details.group, details.topic, details.partition])
    const findings = this.#findings
    if (findings.has(key)) return undefined
    if (findings.size >= MAX_FINDINGS) findings.delete(findings.keys().next().value!)
    const fix = fixFor(kind, library)
    const finding = { kind, ...details, fix, clientId, timestamp: this.clock.now() }
    findings.set(key, finding)
    return () => {
      if (findings.get(key) === finding) findings.delete(key)
    }
  }

  reported(): Iterable<Finding> {
    return this.#findings.values()
  }

  clear(): void {
    this.#findings.clear()
    this.disturb()
  }
}
