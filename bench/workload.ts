// The types that describe a workload: its question, its peers, its metrics and their goals. Other
// modules run workloads and print the results.
import type { Cluster } from '../test/e2e/apache-kafka/cluster.ts'
import type { TlsListener } from './servers/tls-listener.ts'

/**
 * The programs that can be measured. The `samsa-*` peers are Samsa with other settings, without
 * the native module (`samsa-portable`), with the code cache of its build (`samsa-prebuilt`), or from
 * another built checkout (`$BENCH_BEFORE`).
 * `apache-small` is Apache Kafka tuned for a quick start and little memory.
 */
export const PEERS = [
  'samsa',
  'apache',
  'apache-small',
  'samsa-development',
  'samsa-memory',
  'samsa-portable',
  'samsa-prebuilt',
  'samsa-before',
  'sink',
  'mock',
  'kfake',
  'kcat',
  'mosquitto',
] as const
export type PeerName = (typeof PEERS)[number]

export function isSamsa(name: string): boolean {
  return name.startsWith('samsa')
}

/** Bounds for Samsa's median divided by Apache Kafka's, in a full run. */
export interface Goal {
  readonly ratioAtMost?: number
  readonly ratioAtLeast?: number
}

export interface Row {
  /** The metric's key in `Measurement.figures`. */
  readonly figure: string
  readonly what: string
  readonly unit: string
  readonly better: 'less' | 'more'
  readonly digits?: number
  readonly goal?: Goal
  /** The Samsa variant that the row and its goal refer to (default: samsa). */
  readonly side?: PeerName
  /** The timer or rule that decides this result. Such a row gets no ratio and no winner. */
  readonly wait?: string
}

/** A workload's parameters, such as counts, sizes and durations. */
export type Size = Readonly<Record<string, number>>

export interface Form {
  /** The number of counted runs of each peer. One more round comes first, and does not count. */
  readonly rounds: number
  readonly size: Size
  /** The approximate total duration, used for the printed estimate. */
  readonly seconds: number
}

export interface Measurement {
  readonly figures: Readonly<Record<string, number>>
  /** The fraction of the machine's CPU time that the hypervisor stole during the measured part. */
  readonly steal: number
}

export interface Server extends Cluster {
  /** Set if the workload has `needsTls`. */
  readonly tls?: TlsListener
}

export type Variables = Readonly<Record<string, string>>

/** A workload's access to one peer. */
export interface Target {
  readonly peer: PeerName
  /** The peer's server for this workload. The other peers' servers are suspended meanwhile. */
  readonly warm: Server
  /** Returns a topic name that has not been used before. */
  topic(): string
  /**
   * Allocates a data directory and port where a new server of this peer can be started, killed and
   * restarted.
   */
  place(): Promise<Place>
}

/** A server's data directory and port, which stay the same across restarts. */
export interface Place {
  readonly peer: PeerName
  /** Undefined if the server chooses its port at startup. */
  readonly port: number | undefined
  readonly dataDir: string
  /** Resolves when the server reports that it is ready. Only Samsa reads `variables`. */
  start(variables?: Variables): Promise<Cluster>
  remove(): void
}

export interface Workload {
  readonly name: string
  /** The question that the workload answers, in one sentence. */
  readonly answers: string
  /** The method, and what a reader must know to judge a result. It is printed with each result. */
  readonly note: string
  readonly peers: readonly PeerName[]
  readonly rows: readonly Row[]
  readonly full: Form
  readonly quick?: Form & { readonly peers: readonly PeerName[] }
  /** Whether the workload starts its own servers. If so, `Target.warm` is unavailable. */
  readonly isFresh?: boolean
  /** Set if the workload cannot measure `samsa-before`. */
  readonly isOnlyThisCheckout?: boolean
  /** Whether `Target.warm` gets a TLS listener. */
  readonly needsTls?: boolean
  /**
   * Downloads and builds the workload's own programs, before any measurement of a session. Returns
   * their versions by name.
   */
  install?(): Readonly<Record<string, string>>
  /** Called for each peer before its warm-up. */
  prepare?(target: Target, size: Size): Promise<void>
  /** Runs the workload unmeasured for about `seconds`. */
  warmUp?(target: Target, size: Size, seconds: number): Promise<unknown>
  measure(target: Target, size: Size): Promise<Measurement>
}
