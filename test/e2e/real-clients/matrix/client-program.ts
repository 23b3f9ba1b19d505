// Describes a client in the matrix: its name, its pinned versions, and how to build its program on
// a fresh machine.

export interface ClientProgram {
  /** A short name for the command line and the report: `franz-go`, `kafka-clients-3.9.2`. */
  readonly name: string
  /** The display name: `franz-go 1.19.5`, `Java kafka-clients 3.9.2`. */
  readonly title: string
  /** `Java`, `Python`, `Go`, `Rust`, `Node`, `C`. */
  readonly language: string
  /**
   * The program's sources and pins, relative to the checkout. When any of these files changes, the
   * program runs against Apache Kafka again.
   */
  readonly files: readonly string[]
  /** Set if the client cannot be a partner in a group, because it cannot commit chosen offsets. */
  readonly isAlone?: true
  /** A remark for the compatibility page about behaviour that no scenario covers. */
  readonly remark?: string
  /**
   * Fetches and builds anything that is missing from the cache outside the repository. This is fast
   * if the cache is complete. Returns the command line, to which the runner appends `HOST:PORT`. If
   * a prerequisite is missing, throws an error that says what to install.
   */
  prepare(): readonly string[]
}
