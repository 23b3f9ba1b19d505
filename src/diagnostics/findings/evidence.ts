// The state that all detectors share: the time, the findings so far, and the last disturbance.
//
// The checks for stuck-on-record, too-slow and commit-moved-back start over when a test interferes.
// Findings use real time, so advancing the broker's clock has no other effect.
import { pickEvicted } from '../../../base/maps.ts'
import type { Clock } from '../../../base/clock.ts'
import {
  type Finding,
  type FindingKind,
  MAX_FINDINGS,
  type Warning,
  type WarningKind,
} from '../../telemetry/finding.ts'
import type { Claim } from '../consumers/attribution.ts'
import type { Peer } from '../consumers/peer.ts'
import { fixFor } from './fixes.ts'
import type { Subject } from '../../telemetry/ignored.ts'

type Details = Omit<Finding, 'kind' | 'fix' | 'clientId' | 'timestamp'>

export class Evidence {
  readonly clock: Clock
  /** The IDs of the brokers that a test has stopped. */
  readonly stoppedBrokers = new Set<number>()
  /** Whether `samsa.findings.ignore` silences a finding or a warning. */
  isIgnored: (subject: Subject) => boolean = () => false
  readonly #findings = new Map<string, Finding>()
  readonly #warnings = new Map<string, Warning & { readonly kind: WarningKind }>()
  /** The wall-clock time at which a finding last happened again. */
  readonly repeatedAt = new WeakMap<object, number>()
  forgotten = 0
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
   * finding already exists or is ignored, or for Samsa's own clients, including its streams
   * library, which manages its offsets itself.
   */
  report(kind: FindingKind, peer: Peer, details: Details): (() => void) | undefined {
    return this.#add(this.#findings, kind, peer, details)
  }

  /** Like `report`, for one of several consumers. It names the group only if that is certain. */
  reportOneOf(
    kind: FindingKind,
    claims: readonly Claim[],
    describe: (group: string | undefined) => Details,
  ): (() => void) | undefined {
    const peer = claims[0]?.by.peer
    if (peer === undefined) return undefined
    const groups = [...new Set(claims.map(({ by }) => by.group))]
    const only = groups.length === 1 ? groups[0] : undefined
    const details = { ...describe(only), ...(only !== undefined && { group: only }) }
    const subject = { kind, clientId: peer.clientId, ...details }
    if (groups.some((group) => this.isIgnored({ ...subject, group }))) return undefined
    return this.report(kind, peer, details)
  }

  /** Like `report`, for a warning. */
  warn(kind: WarningKind, peer: Peer, details: Details): (() => void) | undefined {
    return this.#add(this.#warnings, kind, peer, details)
  }

  reported(): Iterable<Finding> {
    return this.#findings.values()
  }

  warned(): Iterable<Warning> {
    return this.#warnings.values()
  }

  clear(): void {
    this.#findings.clear()
    this.#warnings.clear()
    this.disturb()
  }

  #add<Kind extends FindingKind | WarningKind>(
    all: Map<string, Omit<Finding, 'kind'> & { readonly kind: Kind }>,
    kind: Kind,
    { clientId, library, isUnchecked }: Peer,
    details: Details,
  ): (() => void) | undefined {
    if (library === 'samsa' || isUnchecked) return undefined
    if (this.isIgnored({ kind, clientId, ...details })) return undefined
    const key = JSON.stringify([kind, clientId, details.group, details.topic, details.partition])
    if (all.has(key)) return void this.repeatedAt.set(all.get(key)!, this.clock.now())
    if (all.size >= MAX_FINDINGS) {
      all.delete(pickEvicted(all, ([, one]) => this.repeatedAt.get(one) ?? one.timestamp)[0])
      this.forgotten++
    }
    const fix = fixFor(kind, library)
    const added = { kind, ...details, fix, clientId, timestamp: this.clock.now() }
    all.set(key, added)
    return () => {
      if (all.get(key) === added) all.delete(key)
    }
  }
}
