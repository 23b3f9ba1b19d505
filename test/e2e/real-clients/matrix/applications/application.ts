// An application is an unmodified third-party program, rather than a client library, and has its
// own test. Like the scenarios, each test runs against both Samsa and Apache Kafka.
import type { Endpoint } from '../../../apache-kafka/cluster.ts'

export interface Application {
  /** A short name for the command line and the report: `word-count`. */
  readonly name: string
  /** The display name: `WordCountDemo of Kafka Streams 4.4.0`. */
  readonly title: string
  /** Describes what the test checks. */
  readonly about: string
  /** The files that define the test, relative to the checkout. */
  readonly files: readonly string[]
  /**
   * Fetches and builds anything that is missing. This is fast if the cache is complete. If a
   * prerequisite is missing, throws an error that says what to install.
   */
  prepare(): void
  /**
   * Runs the test, which creates its own topics, against an empty single-node cluster. `scratch` is
   * an empty directory that is deleted afterwards. Throws an error that describes any failures, and
   * leaves no process running.
   */
  run(cluster: Endpoint, scratch: string): Promise<void>
}
