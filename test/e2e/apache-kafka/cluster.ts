// The interface through which scenarios use a running broker without knowing whether it is Apache
// Kafka (apache.ts) or Samsa (samsa.ts).

export interface Endpoint {
  readonly host: string
  readonly port: number
}

export interface Cluster {
  /** The name shown in reports, such as "apache 4.4.0" or "samsa". */
  readonly name: string
  readonly bootstrap: Endpoint
  readonly clusterId: string
  readonly pid: number
  /** The configured data directory. */
  readonly dataDir: string
  /** The path of the file that holds the process's output. */
  readonly logFile: string
  /**
   * Sends SIGTERM, then SIGKILL after ten seconds. Removes the temporary directory unless `keep` is
   * set.
   */
  stop(options?: { keep?: boolean; graceMs?: number }): Promise<void>
  /** Sends SIGKILL and keeps the directory, for crash tests. */
  kill(): Promise<void>
}

export interface RestartableCluster extends Cluster {
  /** Shuts the broker down cleanly, and starts it again with the same directory and port. */
  restart(whileStopped?: () => Promise<void>): Promise<void>
}

/** Long enough for a clean shutdown on an overloaded machine. */
export const RESTART_GRACE_MS = 300_000
