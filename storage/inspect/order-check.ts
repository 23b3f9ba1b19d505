// Checks that offsets and leader epochs never decrease from batch to batch. The batch checksum
// covers neither. If one batch is out of line between two consistent ones, that batch is reported
// instead of the one after it.
import type { BatchView } from '../../protocol/records/batch.ts'
import { MAX_RELATIVE_OFFSET } from '../segment/offset-index.ts'
import type { FindingCode, Report } from './finding.ts'

interface ReportPosition {
  readonly position: number
  readonly report: Report
}

export interface BatchLocation extends ReportPosition {
  /** The base offset of the batch's segment. */
  readonly base: number
  /** The base offset of the next segment, if there is one. */
  readonly nextBase: number | undefined
  /** True if the batch follows corrupt bytes, so the previous offset is unknown. */
  readonly isAfterDamage: boolean
}

export type Judgement = 'right' | 'wrong' | 'the one before was wrong'

export class OrderCheck {
  /** The offset after the last batch. */
  nextOffset = 0
  /** The number of offset gaps inside segments, which indicate compaction. */
  gaps = 0
  /** The base offset of the last segment that has such a gap. */
  lastSegmentWithGap = 0
  #firstGap: (ReportPosition & { readonly what: string }) | undefined
  #epoch = -1
  /** The previous batch, if it followed an offset gap. */
  #batchAfterGap: (ReportPosition & { readonly offset: number; readonly next: number }) | undefined
  /** The previous batch, if it was the first of its epoch. */
  #firstBatchOfEpoch: (ReportPosition & { readonly from: number }) | undefined

  batch(batch: BatchView, place: BatchLocation): { offsets: Judgement; epoch: Judgement } {
    return { offsets: this.#checkOffsets(batch, place), epoch: this.#checkEpoch(batch, place) }
  }

  /** Reports all gaps in a single note. */
  end(): void {
    if (this.#firstGap === undefined || this.gaps === 0) return
    const { position, report, what } = this.#firstGap
    const more = this.gaps === 1 ? '' : ` (and ${this.gaps - 1} more such gaps)`
    const reason = 'the log was compacted, or is a copy of one that was'
    report({
      position,
      code: 'offset-gap',
      severity: 'note',
      remedy: 'none',
      what: `${what}${more}: ${reason}`,
    })
  }

  #checkOffsets(batch: BatchView, place: BatchLocation): Judgement {
    const expected = Math.max(this.nextOffset, place.base)
    const { baseOffset, lastOffsetDelta, recordCount } = batch
    const fault = this.#offsetFault(batch, place)
    const before = this.#batchAfterGap
    const isBefore = fault !== undefined && before !== undefined && baseOffset >= before.next
    const next = expected + lastOffsetDelta + 1
    this.#batchAfterGap = baseOffset > expected ? { ...place, offset: baseOffset, next } : undefined
    if (isBefore) {
      reportErrorAt(
        before,
        'wrong-offset',
        `offset ${before.offset} is out of order: the next batch starts at ${baseOffset}`,
      )
      this.gaps = Math.max(0, this.gaps - 1)
      this.#batchAfterGap = undefined
    } else if (fault !== undefined) {
      reportErrorAt(place, 'wrong-offset', fault)
      this.nextOffset = next
      this.#batchAfterGap = undefined
      return 'wrong'
    }
    if (!isBefore && !place.isAfterDamage && baseOffset > expected) {
      this.#recordGap(place, `offsets ${expected} to ${baseOffset - 1} are not in any batch`)
    } else if (recordCount - 1 !== lastOffsetDelta) {
      this.#recordGap(
        place,
        `a batch spans ${lastOffsetDelta + 1} offsets but has ${recordCount} records`,
      )
    }
    this.nextOffset = batch.nextOffset
    return isBefore ? 'the one before was wrong' : 'right'
  }

  #offsetFault(batch: BatchView, { base, nextBase }: BatchLocation): string | undefined {
    const { baseOffset, lastOffset } = batch
    if (baseOffset < base) return `offset ${baseOffset} is below the segment's base ${base}`
    if (lastOffset - base > MAX_RELATIVE_OFFSET)
      return `offset ${lastOffset} is too far from the segment's base ${base}`
    if (nextBase !== undefined && lastOffset >= nextBase) {
      return `offset ${lastOffset} belongs to the next segment, which begins at ${nextBase}`
    }
    if (baseOffset >= this.nextOffset) return undefined
    return `offset ${baseOffset} is out of order: the previous batch ends at ${this.nextOffset - 1}`
  }

  #checkEpoch(batch: BatchView, place: BatchLocation): Judgement {
    const epoch = batch.partitionLeaderEpoch
    if (epoch < -1) {
      reportErrorAt(place, 'wrong-leader-epoch', `invalid leader epoch ${epoch}`)
      return 'wrong'
    }
    // Batches written before Kafka had leader epochs.
    if (epoch === -1) return 'right'
    const before = this.#firstBatchOfEpoch
    const last = this.#epoch
    if (epoch >= last) {
      this.#firstBatchOfEpoch = epoch > last ? { ...place, from: last } : undefined
      this.#epoch = epoch
      return 'right'
    }
    this.#firstBatchOfEpoch = undefined
    if (before === undefined || epoch < before.from) {
      reportErrorAt(
        place,
        'wrong-leader-epoch',
        `leader epoch ${epoch} comes after the higher epoch ${last}`,
      )
      return 'wrong'
    }
    reportErrorAt(
      before,
      'wrong-leader-epoch',
      `leader epoch ${last} is followed by the lower epoch ${epoch}`,
    )
    this.#epoch = epoch
    return 'the one before was wrong'
  }

  #recordGap({ position, report, base }: BatchLocation, what: string): void {
    this.lastSegmentWithGap = base
    this.gaps++
    this.#firstGap ??= { position, report, what }
  }
}

function reportErrorAt(
  { position, report }: ReportPosition,
  code: FindingCode,
  what: string,
): void {
  report({ position, code, severity: 'error', remedy: 'restore', what })
}
