// Compares `leader-epoch-checkpoint` (epochs.ts) with the epochs in the batches. An epoch may start
// before its first batch, but never after it or inside another epoch.
import type { BatchView } from '../../protocol/records/batch.ts'
import type { Report } from './finding.ts'
import { readCheckpoint } from './text-files.ts'

interface EpochRun {
  readonly epoch: number
  readonly firstOffset: number
  /** The base offset of the last batch in the run. */
  lastOffset: number
}

interface Entry {
  readonly epoch: number
  readonly startOffset: number
  readonly position: number
}

export class EpochCheck {
  readonly #report: Report
  /** undefined if the file is missing or unusable. */
  readonly #entries: readonly Entry[] | undefined
  readonly #fileExists: boolean
  /** Runs of consecutive batches with the same epoch. */
  readonly #runs: EpochRun[] = []

  /** `bytes` is the file's content, or undefined if it is missing. */
  constructor(bytes: Uint8Array | undefined, report: Report) {
    this.#report = report
    this.#fileExists = bytes !== undefined
    this.#entries = bytes === undefined ? undefined : readEntries(bytes, report)
  }

  /**
   * The start offset of the first epoch. Records below it may have been deleted from the log while
   * they are still present in the segment file.
   */
  get startOffset(): number | undefined {
    return this.#entries?.[0]?.startOffset
  }

  batch(batch: BatchView): void {
    const epoch = batch.partitionLeaderEpoch
    const last = this.#runs.at(-1)
    if (last?.epoch === epoch) last.lastOffset = batch.baseOffset
    else if (epoch >= 0) {
      const { baseOffset } = batch
      this.#runs.push({ epoch, firstOffset: baseOffset, lastOffset: baseOffset })
    }
  }

  /** Discards the latest run, because its batch turned out to have a wrong epoch. */
  discardLastRun(): void {
    this.#runs.pop()
  }

  /** Finishes the check. `log.startOffset` is undefined if the log start offset is unknown. */
  end(log: { readonly startOffset: number | undefined; readonly endOffset: number }): void {
    const entries = this.#entries
    if (!this.#fileExists && this.#runs.length > 0) {
      this.#report({
        position: 0,
        code: 'missing-file',
        severity: 'warning',
        remedy: 'start',
        what: 'the file is missing',
      })
    }
    if (entries === undefined) return
    this.#compare(entries, log.startOffset)
    const [first] = this.#runs
    if (first !== undefined && entries.length > 0 && first.firstOffset < entries[0]!.startOffset) {
      const what = `has no epoch for offsets below ${entries[0]!.startOffset}`
      const { position } = entries[0]!
      this.#report({
        position,
        code: 'checkpoint-mismatch',
        severity: 'note',
        remedy: 'none',
        what,
      })
    }
    const last = entries.at(-1)
    if (last === undefined || last.startOffset <= log.endOffset) return
    const { epoch, startOffset, position } = last
    const what = `epoch ${epoch} starts at ${startOffset}, but the log ends at ${log.endOffset}`
    this.#report({
      position,
      code: 'checkpoint-mismatch',
      severity: 'warning',
      remedy: 'start',
      what,
    })
  }

  #compare(entries: readonly Entry[], startOffset: number | undefined): void {
    const from = startOffset ?? this.startOffset ?? 0
    const wrong = new Set<number>()
    for (const { epoch, firstOffset, lastOffset } of this.#runs) {
      for (const offset of [firstOffset, lastOffset]) {
        const covering = entries.findLast((entry) => entry.startOffset <= offset)
        const position = covering?.position ?? 0
        if (offset < from || covering?.epoch === epoch || wrong.has(position)) continue
        wrong.add(position)
        const description = covering === undefined ? 'no epoch' : `epoch ${covering.epoch}`
        const what = `lists ${description} for offset ${offset}, but that batch has epoch ${epoch}`
        const severity = covering === undefined ? 'warning' : 'error'
        this.#report({ position, code: 'checkpoint-mismatch', severity, remedy: 'remove', what })
      }
    }
  }
}

function readEntries(bytes: Uint8Array, report: Report): Entry[] | undefined {
  const lines = readCheckpoint(bytes, 2, report)
  if (lines === undefined) return undefined
  const entries: Entry[] = []
  for (const { words, position } of lines) {
    const [epoch, startOffset] = words.map(Number) as [number, number]
    const last = entries.at(-1)
    if (last !== undefined && (epoch <= last.epoch || startOffset < last.startOffset)) {
      const what = `epoch ${epoch} at offset ${startOffset} is out of order after epoch ${last.epoch}`
      report({ position, code: 'invalid-checkpoint', severity: 'error', remedy: 'remove', what })
      return undefined
    }
    entries.push({ epoch, startOffset, position })
  }
  return entries
}
