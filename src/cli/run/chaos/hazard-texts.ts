// The summary of each hazard in the output of `samsa run --chaos`, and its further reading.
import type { HazardKind } from '../../../testing/hazards/hazard.ts'

export interface HazardText {
  /** Describes the hazard in the line before its round. */
  readonly summary: string
  /** The lesson of `samsa learn` that explains it. */
  readonly lesson: { readonly number: number; readonly title: string }
  /** The section of the guide that shows the bug and its fix. */
  readonly guide: string
}

const OFFSETS = { number: 4, title: 'Committed offsets: at most once, at least once' }
const COMPACTION = { number: 6, title: 'Compaction and tombstones' }
const IDEMPOTENCE = { number: 11, title: 'Idempotence and transactions' }

/** Whether the hazard's round is judged by the clients' requests instead of the tests' results. */
export function isJudgedByBroker(hazard: unknown): boolean {
  return hazard === 'failed-send' || hazard === 'malformed'
}

export const HAZARD_TEXTS: Readonly<Record<HazardKind, HazardText>> = {
  redeliver: {
    summary: 'a consumer gets a record twice',
    lesson: OFFSETS,
    guide: 'docs/reference/chaos-bugs.md#a-consumer-gets-a-record-twice',
  },
  'lost-ack': {
    summary: 'a producer gets no response',
    lesson: IDEMPOTENCE,
    guide: 'docs/reference/chaos-bugs.md#a-producer-gets-no-response',
  },
  skew: {
    summary: 'one partition overtakes another',
    lesson: { number: 2, title: 'Keys and partitions' },
    guide: 'docs/reference/chaos-bugs.md#one-partition-overtakes-another',
  },
  gaps: {
    summary: 'offsets have gaps',
    lesson: COMPACTION,
    guide: 'docs/reference/chaos-bugs.md#offsets-have-gaps',
  },
  tombstones: {
    summary: 'a topic contains tombstones',
    lesson: COMPACTION,
    guide: 'docs/reference/chaos-bugs.md#a-topic-contains-tombstones',
  },
  'failed-send': {
    summary: 'a send fails',
    lesson: OFFSETS,
    guide: 'docs/guides/chaos.md#a-send-fails',
  },
  malformed: {
    summary: 'a topic contains a malformed record',
    lesson: OFFSETS,
    guide: 'docs/reference/chaos-bugs.md#a-topic-contains-a-malformed-record',
  },
  duplicates: {
    summary: 'a topic contains duplicates',
    lesson: IDEMPOTENCE,
    guide: 'docs/reference/chaos-bugs.md#a-topic-contains-duplicates',
  },
}
