// The labels and colours of events.
import { plural } from '../../../../base/number-text.ts'
import type { ShownEvent, Timeline } from '../document.ts'
import { durationText, type EventKind } from '../events.ts'

/** Each tone is a CSS class. In the lanes, a later tone covers an earlier one. */
export const TONES = ['idle', 'plain', 'commit', 'delivery', 'write', 'warn', 'bad'] as const

export type Tone = (typeof TONES)[number]

const KINDS: Readonly<Record<EventKind, readonly [label: string, tone: Tone]>> = {
  write: ['Wrote', 'write'],
  retry: ['Retried', 'warn'],
  delivery: ['Received', 'delivery'],
  commit: ['Committed', 'commit'],
  acknowledge: ['Acknowledged', 'commit'],
  poll: ['Polled', 'idle'],
  position: ['Looked up', 'plain'],
  join: ['Joined', 'plain'],
  assign: ['Assigned', 'plain'],
  rebalance: ['Rebalance', 'plain'],
  leave: ['Left', 'plain'],
  eviction: ['Evicted', 'bad'],
  disconnect: ['Disconnected', 'warn'],
  transaction: ['Transaction', 'commit'],
  admin: ['Admin', 'plain'],
  error: ['Error', 'bad'],
  fault: ['Fault', 'warn'],
  hazard: ['Hazard', 'warn'],
  finding: ['Finding', 'bad'],
  clock: ['Clock', 'warn'],
  reset: ['Reset', 'plain'],
  gap: ['Paused', 'warn'],
  read: ['Read', 'delivery'],
  wait: ['Waiting', 'plain'],
  'wait-end': ['Waited', 'plain'],
  timeout: ['Timed out', 'bad'],
  note: ['Note', 'plain'],
}

export function labelOf({ kind, error }: ShownEvent): string {
  if (error !== undefined && kind === 'write') return 'Write failed'
  if (error !== undefined && kind === 'commit') return 'Commit failed'
  return KINDS[kind][0]
}

export function toneOf({ kind, error, outcome }: ShownEvent): Tone {
  if (error !== undefined) return 'bad'
  return outcome === 'aborted' ? 'warn' : KINDS[kind][1]
}

export function isProblem(event: ShownEvent): boolean {
  return ['warn', 'bad'].includes(toneOf(event)) || event.nth !== undefined
}

export type Badge = readonly [text: string, tone: '' | 'warn' | 'bad']

export function badgesOf(event: ShownEvent, { records }: Timeline): Badge[] {
  const { kind, nth, count, durationMs = 0, error, record, outcome } = event
  const badges: Badge[] = []
  const transaction =
    kind === 'write' ? records[record!]!.transaction : kind === 'commit' && outcome
  if (kind === 'write' && error !== undefined) badges.push([error, 'bad'])
  if (kind === 'retry') badges.push(['not appended again', ''])
  if (transaction === 'aborted') badges.push(['aborted', 'warn'])
  if (transaction === 'open') badges.push(['transaction still open', 'warn'])
  if (nth !== undefined) badges.push([`${kind === 'write' ? 'copy' : 'delivery'} ${nth}`, 'warn'])
  if (count !== undefined) {
    badges.push([`${plural(count, 'time')} in ${durationText(durationMs)}`, ''])
  }
  return badges
}

/** Long times have fewer decimals, so that they fit their column. */
export function elapsedText(ms: number): string {
  return `${(ms / 1000).toFixed(ms < 100_000 ? 3 : ms < 10_000_000 ? 1 : 0)} s`
}

export function laneColor(lane: number): string {
  return lane === 0 ? 'var(--text-2)' : `var(--series-${((lane - 1) % 6) + 1})`
}
