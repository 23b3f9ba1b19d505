// Defines a stage of `npm run verify`, and the parts that several stages share.

export interface Stage {
  readonly name: string
  readonly covers: string
  /** A shell command. It can read the seed of this run from $SEED. Exit code 77 means skipped. */
  readonly command: string
  /**
   * A quicker command that can fail for the same reasons as `command`. Omit it if `command` takes
   * about a minute.
   */
  readonly short?: string
  /**
   * The product files that the stage exercises, as path prefixes. `FOLDER/*` omits subfolders.
   * Harness files need no entry, because verify-inputs.ts derives them from the commands.
   */
  readonly sources: readonly string[]
  /**
   * The stage is skipped unless all of these are available: `root`, a program on the PATH, or
   * `python:MODULE` for a module of the system's Python.
   */
  readonly needs?: readonly string[]
  /** Additional needs of `command` that `short` does not have. */
  readonly fullNeeds?: readonly string[]
  /** Set if the stage does not use dist/. For all other stages, an outdated dist/ is rebuilt. */
  readonly skipsBuild?: boolean
  /** Set if the stage reads its sources without running them. It then covers none of them. */
  readonly isStatic?: boolean
}

export const JAVA = ['java', 'mvn']
export const LIBRDKAFKA = ['kcat', 'python:confluent_kafka']
/** The code that decides the response to a request. */
export const REQUESTS = [
  'protocol/',
  'src/broker/handlers/',
  'src/broker/coordinator/',
  'src/broker/controller/',
  'src/broker/share/',
]
export const LOGS = ['storage/', 'src/broker/partition/']
export const REPLICATION = ['src/broker/raft/', 'src/broker/controller/', 'src/broker/partition/']
export const FIXTURE = [
  'src/testing/',
  'src/diagnostics/consumers/',
  'src/addons/trace/',
  'src/cli/run/',
  'src/cli/embed/',
]

export const interop = (...runs: string[]): string =>
  runs.map((words) => `npm run interop -- ${words}`).join(' && ')
export const tsx = (...runs: string[]): string =>
  runs.map((words) => `npx tsx ${words}`).join(' && ')
/** Runs each kind of simulation with the given number of seeds, which may be a shell expression. */
export const sim = (counts: Readonly<Record<string, number | string>>): string =>
  Object.entries(counts)
    .map(([kind, count]) => `npm run sim -- ${kind} --seeds $SEED-$((SEED + ${count} - 1))`)
    .join(' && ')
