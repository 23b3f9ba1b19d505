// A `Trial` is one run of an interoperability check. It records assertions and measurements, and
// provides temporary directories and brokers that are cleaned up when the check ends.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { reportsBug } from '../../../base/assert.ts'
import type { Cluster } from '../apache-kafka/cluster.ts'
import { stablePort } from '../../support/port.ts'
import { logTail } from '../../support/program.ts'
import { startSamsa, type SamsaOptions } from '../apache-kafka/samsa.ts'

// Exported only for the files whose fingerprints are recorded in matrix/apache.json. All other
// files import test/support/until.ts.
export { sleep, until } from '../../support/until.ts'

export interface Check {
  readonly name: string
  readonly about: string
  /**
   * Set if the check mostly waits for other processes. It then runs in parallel with the other
   * checks, on its own port.
   */
  readonly isMostlyAsleep?: boolean
  run(trial: Trial): Promise<void>
}

/** The part of a trial that a scenario needs to make assertions and register cleanups. */
export type Judge = Pick<Trial, 'expect' | 'equal' | 'after'>

export interface TrialOptions {
  /** Runs every combination in checks that normally run only a selection. */
  readonly isFull?: boolean
  /** Called with each line of the report. */
  readonly print: (line: string) => void
  /** Keeps the logs and directories of a failed check, for debugging. */
  readonly keepsFailed: boolean
  /** The value of `samsa.profile`. */
  readonly profile: string
  /** The `--name=value` options from the command line. */
  readonly settings?: ReadonlyMap<string, string>
  /** Writes the files that a check generates, instead of only comparing them. */
  readonly isWriting?: boolean
  /** Makes clusters require TLS and authentication on every listener. */
  readonly isSecure?: boolean
}

/** The single-node settings from Apache Kafka's sample server.properties. */
const SINGLE_NODE = {
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'group.initial.rebalance.delay.ms': '0',
}

export class Trial {
  /** Whether to run every combination in checks that normally run only a selection. */
  readonly isFull: boolean
  readonly settings: ReadonlyMap<string, string>
  readonly isWriting: boolean
  readonly isSecure: boolean
  readonly failures: string[] = []
  passed = 0
  readonly #profile: string
  readonly #print: (line: string) => void
  readonly #keepsFailed: boolean
  readonly #options: TrialOptions
  #isKept = false
  readonly #cleanUps: (() => Promise<void> | void)[] = []
  readonly #brokers: Cluster[] = []
  readonly #logs: (() => readonly string[])[] = []

  constructor(options: TrialOptions) {
    this.#options = options
    this.#profile = options.profile
    this.isFull = options.isFull ?? false
    this.settings = options.settings ?? new Map<string, string>()
    this.isWriting = options.isWriting ?? false
    this.isSecure = options.isSecure ?? false
    this.#print = options.print
    this.#keepsFailed = options.keepsFailed
  }

  /** Records an assertion as one line of the report. A failure does not stop the check. */
  expect(what: string, isTrue: boolean, found?: unknown): void {
    if (isTrue) this.passed++
    else this.failures.push(what)
    const shown = isTrue || found === undefined ? '' : `: ${show(found)}`
    this.#print(`  ${isTrue ? 'ok    ' : 'FAILED'} ${what}${shown}`)
  }

  equal(what: string, found: unknown, expected: unknown): void {
    const isEqual = JSON.stringify(found) === JSON.stringify(expected)
    this.expect(what, isEqual, isEqual ? undefined : { found, expected })
  }

  /**
   * Reports whether a limit on time, CPU or memory was met. Exceeding it is not a failure, because
   * the machine may be busy.
   */
  bound(what: string, isWithin: boolean, found?: unknown): void {
    if (isWithin) this.#print(`  ok     ${what}`)
    else this.#print(`  slow   ${what}${found === undefined ? '' : `: ${show(found)}`}`)
  }

  /** Reports a measurement. */
  figure(what: string, value: string | number): void {
    this.#print(`         ${what}: ${value}`)
  }

  /** Registers a cleanup. Cleanups run in reverse order when the check ends. */
  after(cleanUp: () => Promise<void> | void): void {
    this.#cleanUps.push(cleanUp)
  }

  /**
   * Runs part of a check in a nested trial, which is cleaned up when the part ends. If the part
   * throws, that counts as a failure and the check continues.
   */
  async part(name: string, play: (trial: Trial) => Promise<void>): Promise<void> {
    this.#print(`  ${name}`)
    const own = new Trial({ ...this.#options, print: (line) => this.#print(`  ${line}`) })
    try {
      await play(own)
    } catch (error) {
      own.expect(
        `finishes without throwing: ${error instanceof Error ? error.stack : String(error)}`,
        false,
      )
    }
    await own.end(false)
    this.passed += own.passed
    this.failures.push(...own.failures)
  }

  /** Makes `end` fail the check if one of these logs has a failed assertion or an exception. */
  watchLogs(files: () => readonly string[]): void {
    this.#logs.push(files)
  }

  directory(): string {
    const dir = mkdtempSync(path.join(tmpdir(), 'samsa-interop-'))
    this.after(() => {
      if (this.#isKept) this.#print(`  kept ${dir}`)
      else rmSync(dir, { recursive: true, force: true })
    })
    return dir
  }

  async broker(options: SamsaOptions = {}): Promise<Cluster> {
    const config = { ...(this.#profile === 'kafka' ? SINGLE_NODE : {}), ...options.config }
    const cluster = await startSamsa({
      ...options,
      port: options.port ?? (await stablePort()),
      config: { 'samsa.profile': this.#profile, ...config },
    })
    this.#brokers.push(cluster)
    this.watchLogs(() => [cluster.logFile])
    this.after(() => cluster.stop({ keep: this.#isKept }))
    return cluster
  }

  /**
   * Runs the cleanups. `hasCrashed` means that the check threw, which is a failure that is not
   * listed in `failures`.
   */
  async end(hasCrashed: boolean): Promise<void> {
    const logs = this.#logs.flatMap((files) => files()).filter((file) => existsSync(file))
    const bugs = logs.flatMap((file) => readFileSync(file, 'utf8').split('\n').filter(reportsBug))
    if (logs.length > 0) this.equal(`${logs.length} broker logs report no bug`, bugs, [])
    const isFailed = hasCrashed || this.failures.length > 0
    this.#isKept = this.#keepsFailed && isFailed
    if (isFailed) {
      const last = this.#brokers.at(-1)
      const isLogged = last !== undefined && existsSync(last.logFile)
      if (isLogged) this.#print(`  log ${last.logFile}:\n${logTail(last.logFile, 15)}`)
    }
    for (const cleanUp of this.#cleanUps.reverse()) await cleanUp()
  }
}

function show(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return text.length > 1000 ? `${text.slice(0, 1000)} ...` : text
}
