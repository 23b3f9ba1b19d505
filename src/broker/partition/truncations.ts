// Truncates the logs of followers to what their leaders have, in the background: after a leader of
// thousands of partitions was killed, all of them may diverge at once. First the files of all logs
// are truncated, then the offset checkpoints are written once for all, then the producers of each
// log are read again. Until then a partition takes no batches and is not fetched, and a new role
// that the metadata gives it waits. Does not decide where a log is cut (replica-fetcher.ts).
import type { Clock } from '../../../base/clock.ts'
import { inSlices } from '../../../base/slices.ts'
import type { Log, Truncated } from '../../../storage/log/log.ts'
import type { LogDirectories } from './log-directories.ts'
import type { Partition } from './partition.ts'

export interface TruncationsOptions {
  readonly clock: Clock
  readonly directories: LogDirectories
  readonly unexpected: (error: unknown) => void
  /** The partition was truncated, and has another role than before. */
  readonly reopened: (partition: Partition) => void
}

interface Job {
  readonly partition: Partition
  /** The partition has another one when it was reopened meanwhile. */
  readonly log: Log
}

/** After checkpoints that could not be written: without them no truncated log may grow. */
const RETRY_MS = 1000

export class Truncations {
  readonly #options: TruncationsOptions
  /** Their files are being truncated. */
  readonly #cutting = new Set<Job>()
  /** Those of #cutting that do not wait for an fsync. */
  readonly #ready: Job[] = []
  /** Truncated since the last round of checkpoints. */
  #cut: Job[] = []
  /** In the checkpoints. The producers of the first are being read. */
  #unread: Job[] = []
  #isRunning = false
  #isStopped = false

  constructor(options: TruncationsOptions) {
    this.#options = options
  }

  /** Removes the records of a follower from `offset` on, or all, so that it goes on at `offset`. */
  add(partition: Partition, offset: number, removed: Truncated = 'end'): void {
    const { log } = partition
    if (this.#isStopped) return
    partition.beginTruncation()
    const job = { partition, log }
    if (log.beginTruncation(offset, removed) !== undefined) return partition.fence()
    this.#cutting.add(job)
    this.#resume(job)
  }

  /** Logs close on their own, in the middle too. */
  stop(): void {
    this.#isStopped = true
  }

  #resume(job: Job): void {
    this.#ready.push(job)
    this.#run()
  }

  /** One slice in each turn, however many logs there are. */
  #run(): void {
    if (this.#isRunning || this.#isStopped) return
    this.#isRunning = true
    const { clock, unexpected } = this.#options
    clock.endOfTurn(() =>
      inSlices(clock, this.#steps(), (error) => {
        this.#isRunning = false
        if (error === undefined) return
        unexpected(error)
        this.#run()
      }),
    )
  }

  *#steps(): Generator<void, void> {
    while (!this.#isStopped) {
      const ready = this.#ready.shift()
      const job = ready ?? this.#unread[0]
      if (job === undefined) return
      if (ready === undefined) this.#read(job)
      else this.#truncate(job)
      yield
    }
  }

  #truncate(job: Job): void {
    const step = job.log.truncationStep(() => this.#resume(job))
    if (step === 'waiting') return
    if (step === 'more') {
      this.#ready.push(job)
      return
    }
    this.#cutting.delete(job)
    if (step === 'cut') {
      job.partition.wasCut()
      this.#cut.push(job)
    } else this.#end(job)
    if (this.#cutting.size === 0) this.#writeCheckpoints()
  }

  #writeCheckpoints(): void {
    const { clock, directories } = this.#options
    const cut = this.#cut
    if (cut.length === 0) return
    this.#cut = []
    const partitions = cut.map(({ partition }) => partition)
    directories.writeLater(partitions, (isWritten) => {
      if (isWritten) {
        this.#unread = this.#unread.concat(cut)
        this.#run()
        return
      }
      clock.at(clock.monotonic() + RETRY_MS, () => {
        this.#cut = this.#cut.concat(cut)
        // Otherwise they share the round of those.
        if (this.#cutting.size === 0 && !this.#isStopped) this.#writeCheckpoints()
      })
    })
  }

  #read(job: Job): void {
    if (job.log.truncationStep(() => this.#run()) !== 'over') return
    this.#unread.shift()
    this.#end(job)
  }

  /** The log is open again, or has failed, or the partition was deleted. */
  #end({ partition, log }: Job): void {
    if (partition.log !== log) return
    if (log.state === 'failed') partition.fence()
    else if (log.state === 'open' && partition.truncated()) this.#options.reopened(partition)
  }
}
