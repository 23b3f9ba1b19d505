// What a check is given: a place to say what it expects and measured, temp directories and brokers that
// end with it.
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Cluster } from '../apache/cluster.ts'
import { stablePort } from '../apache/port.ts'
import { logTail } from '../kit/program.ts'
import { startSamsa, type SamsaOptions } from '../apache/samsa.ts'

// Only for the files in matrix/ that are fingerprinted in apache.json. Import test/kit/until.ts elsewhere.
export { sleep, until } from '../kit/until.ts'

export interface Check {
  readonly name: string
  readonly about: string
  /** It mostly waits for its programs: it runs beside the other checks, on a port of its own. */
  readonly isMostlyAsleep?: boolean
  run(trial: Trial): Promise<void>
}

/** Where a story says what it expects, and what has to end with it. */
export type Judge = Pick<Trial, 'expect' | 'equal' | 'after'>

export interface TrialOptions {
  /** Every combination, where a check has a chosen few. */
  readonly isFull?: boolean
  /** Takes each line of the report. */
  readonly print: (line: string) => void
  /** Logs and directories of a check that fails stay for whoever looks for the cause. */
  readonly keepsFailed: boolean
  /** samsa.profile. */
  readonly profile: string
  /** `--name=value` of the command line. */
  readonly settings?: ReadonlyMap<string, string>
  /** Files that a check generates are to be written, not only compared. */
  readonly isWriting?: boolean
  /** Clusters ask for TLS and a login on each listener. */
  readonly isSecure?: boolean
}

/** What Apache's own server.properties says for one node. */
const SINGLE_NODE = {
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'group.initial.rebalance.delay.ms': '0',
}

export class Trial {
  /** Asked for: every combination, where a check has a chosen few. */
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

  /** One line of the report; a failure does not stop the check. */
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

  /** A bound on time, CPU or memory: outside it the machine may be busy, so this fails nothing. */
  bound(what: string, isWithin: boolean, found?: unknown): void {
    if (isWithin) this.#print(`  ok     ${what}`)
    else this.#print(`  slow   ${what}${found === undefined ? '' : `: ${show(found)}`}`)
  }

  /** A measured number. */
  figure(what: string, value: string | number): void {
    this.#print(`         ${what}: ${value}`)
  }

  /** Runs when the check ends, last first. */
  after(cleanUp: () => Promise<void> | void): void {
    this.#cleanUps.push(cleanUp)
  }

  /** A part of a check with a trial of its own: what it started ends with it, and the next part runs after a crash. */
  async part(name: string, play: (trial: Trial) => Promise<void>): Promise<void> {
    this.#print(`  ${name}`)
    const own = new Trial({ ...this.#options, print: (line) => this.#print(`  ${line}`) })
    try {
      await play(own)
    } catch (error) {
      own.expect(
        `it comes to its end: ${error instanceof Error ? error.stack : String(error)}`,
        false,
      )
    }
    await own.end(false)
    this.passed += own.passed
    this.failures.push(...own.failures)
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
    this.after(() => cluster.stop({ keep: this.#isKept }))
    return cluster
  }

  /** `hasCrashed`: the check threw, which is a failure without a line of its own. */
  async end(hasCrashed: boolean): Promise<void> {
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
