// Tracks the start offset of each leader epoch in a log (KIP-101), like Apache Kafka's
// LeaderEpochFileCache, and parses and formats `leader-epoch-checkpoint`. The log writes that file
// before the first batch of an epoch, so that a process crash never leaves a batch with an unknown
// epoch.
//
//   "0" | number of entries | one line "epoch startOffset" each, both increasing
import { formatCheckpoint, parseCheckpoint } from '../directory/checkpoint.ts'

export interface EpochEntry {
  readonly epoch: number
  readonly startOffset: number
}

export const LEADER_EPOCH_CHECKPOINT = 'leader-epoch-checkpoint'

export class LeaderEpochs {
  /** True if the entries differ from the file. */
  dirty = false
  #entries: EpochEntry[] = []

  /** Returns undefined if the text is not a valid leader epoch checkpoint. */
  static parse(text: string): LeaderEpochs | undefined {
    const lines = parseCheckpoint(text)
    if (lines === undefined) return undefined
    const epochs = new LeaderEpochs()
    for (const line of lines) {
      const [epoch, startOffset] = line.map(Number)
      const last = epochs.latest()
      if (line.length !== 2 || !isCount(epoch) || !isCount(startOffset)) return undefined
      if (last !== undefined && (epoch <= last.epoch || startOffset < last.startOffset)) {
        return undefined
      }
      epochs.#entries.push({ epoch, startOffset })
    }
    return epochs
  }

  format(): string {
    return formatCheckpoint(this.#entries.map((entry) => `${entry.epoch} ${entry.startOffset}`))
  }

  entries(): readonly EpochEntry[] {
    return this.#entries
  }

  latest(): EpochEntry | undefined {
    return this.#entries[this.#entries.length - 1]
  }

  earliest(): EpochEntry | undefined {
    return this.#entries[0]
  }

  /** Records that `epoch` starts at `startOffset`, and drops trailing entries that conflict. */
  assign(epoch: number, startOffset: number): void {
    const latest = this.latest()
    if (latest !== undefined && latest.epoch === epoch && startOffset >= latest.startOffset) return
    let last = latest
    while (last !== undefined && (last.epoch >= epoch || last.startOffset >= startOffset)) {
      this.#entries.pop()
      last = this.latest()
    }
    this.#entries.push({ epoch, startOffset })
    this.dirty = true
  }

  /**
   * Returns the end offset of `epoch`, or of the last known epoch before it. Returns undefined if
   * `epoch` is -1 or later than the latest epoch, or if there are no entries.
   */
  endOffsetFor(
    epoch: number,
    logEndOffset: number,
  ): { epoch: number; endOffset: number } | undefined {
    const latest = this.latest()
    if (epoch === -1 || latest === undefined) return undefined
    if (latest.epoch === epoch) return { epoch, endOffset: logEndOffset }
    const next = this.#entries.findIndex((entry) => entry.epoch > epoch)
    if (next < 0) return undefined
    const endOffset = this.#entries[next]!.startOffset
    return { epoch: this.#entries[next - 1]?.epoch ?? epoch, endOffset }
  }

  /** The epoch of the record at `offset`, undefined before the first entry. */
  epochFor(offset: number): number | undefined {
    for (let i = this.#entries.length - 1; i >= 0; i--) {
      const entry = this.#entries[i]!
      if (entry.startOffset <= offset) return entry.epoch
    }
    return undefined
  }

  /** Drops the epochs that start at or after the new end of the log. */
  truncateFromEnd(endOffset: number): void {
    let last = this.latest()
    while (last !== undefined && last.startOffset >= endOffset) {
      this.#entries.pop()
      this.dirty = true
      last = this.latest()
    }
  }

  /** Drops the epochs before `startOffset`. The epoch that covers it now starts there. */
  truncateFromStart(startOffset: number): void {
    let covering = -1
    while ((this.#entries[covering + 1]?.startOffset ?? Infinity) <= startOffset) covering++
    const entry = this.#entries[covering]
    if (entry === undefined || (covering === 0 && entry.startOffset === startOffset)) return
    this.#entries.splice(0, covering + 1, { epoch: entry.epoch, startOffset })
    this.dirty = true
  }

  clear(): void {
    if (this.#entries.length > 0) this.dirty = true
    this.#entries = []
  }
}

function isCount(value: number | undefined): value is number {
  return value !== undefined && Number.isSafeInteger(value) && value >= 0
}
