// One replica for tests of samsa.record.age=arrival: a log on a machine whose wall clock can be set
// back, which can restart, crash, be copied and move the log to another directory.
import { expect } from 'vitest'
import type { Clock } from '../../../base/clock.ts'
import { FutureReplica } from '../../../src/broker/partition/future-replica.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import type { Log, LogOptions } from '../../../storage/log/log.ts'
import { expireSegments } from '../../../storage/log/retention.ts'
import type { LogLimits } from '../../../storage/segment/log-context.ts'
import { CleanerKit } from '../cleaner/cleaner-kit.ts'

export const HOUR_MS = 3_600_000
export const RETENTION_MS = 10 * HOUR_MS

export class ArrivalReplica extends CleanerKit {
  /** How far the machine's wall clock is behind the true time, which `clock` has. */
  behindMs = 0
  #directories = 0
  readonly #machineClock: Clock = {
    now: () => this.clock.now() - this.behindMs,
    monotonic: () => this.clock.monotonic(),
    at: (deadline, run) => this.clock.at(deadline, run),
    endOfTurn: (run) => this.clock.endOfTurn(run),
  }

  constructor(limits: Partial<LogLimits> = {}) {
    super({ agesByArrival: true, retentionMs: RETENTION_MS, fileDeleteDelayMs: 0, ...limits })
    this.reopen()
  }

  /** Runs a retention check as the broker does, and returns the log start offset. */
  retain(): number {
    const { log } = this
    log.storeArrivals()
    expect(expireSegments(log, log.writtenEndOffset, Infinity)).toHaveProperty('end')
    expect(log.dropBelowStart(Infinity)).toBe('done')
    this.clock.settle()
    return log.logStartOffset
  }

  restart(whileStopped: () => void = () => undefined): void {
    this.clock.settle()
    expect(this.log.close()).toBeUndefined()
    whileStopped()
    this.reopen({ cleanShutdown: true })
  }

  /** Without `survives`, only the process ends. With it, the machine loses power. */
  crash(survives?: Parameters<typeof this.memory.crash>[0]): void {
    this.clock.settle()
    this.log.abandon()
    if (survives !== undefined) this.memory.crash(survives)
    this.reopen()
  }

  /** Continues with a copy of the files, which all have this modification time. */
  copy(mtimeMs: number, isStopped: boolean): void {
    const { memory, log } = this
    this.clock.settle()
    if (isStopped) expect(log.close()).toBeUndefined()
    log.abandon()
    const directory = this.#newDirectory()
    const names = memory.stat(log.directory) === undefined ? [] : memory.readdir(log.directory)
    for (const name of names) {
      const path = `${directory}/${name}`
      writeFile(memory, path, readFile(memory, `${log.directory}/${name}`)!, true)
      memory.setModifiedTime(path, mtimeMs)
    }
    memory.syncDirectory(directory)
    this.reopen({ directory, cleanShutdown: isStopped })
  }

  /** Moves the log to another log directory. */
  move(): void {
    const source = this.log
    const directory = this.#newDirectory()
    const future = new FutureReplica(this.reopen({ directory, logStartOffset: 0 }))
    while (!future.isCaughtUp(source)) future.copy(source, 200)
    this.clock.settle()
    future.close(source)
    source.abandon()
    this.reopen({ cleanShutdown: true })
  }

  reopen(options: Partial<LogOptions> = {}): Log {
    const { directory, logStartOffset } = this.log
    const own = { clock: this.#machineClock, cleanShutdown: false }
    return this.open({ directory, logStartOffset, ...own, ...options })
  }

  #newDirectory(): string {
    const directory = `/logs/t-${++this.#directories}`
    this.memory.mkdir(directory)
    this.memory.syncDirectory('/logs')
    return directory
  }
}
