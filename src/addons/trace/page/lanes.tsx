// The overview of a timeline, with one lane for each client. Its time axis compresses pauses, so
// that a timeout of seconds does not squeeze the milliseconds before it into one spot.
import { useMemo } from 'preact/hooks'
import { plural } from '../../../../base/number-text.ts'
import type { Timeline } from '../document.ts'
import { durationText } from '../events.ts'
import { labelOf, laneColor, toneOf, TONES } from './wording.ts'

const LANE_HEIGHT = 22
const MAX_LANES = 50
/** Each lane draws at most one mark in each of this many columns. */
const COLUMNS = 240
const MAX_PATH_MARKS = 200
const TICKS = [0, 25, 50, 75, 100]

interface LanesProps {
  readonly timeline: Timeline
  /** The events that match the filter. */
  readonly rows: readonly number[]
  readonly selected: number | undefined
  readonly path: readonly number[]
  readonly select: (event: number) => void
}

export function Lanes({ timeline, rows, selected, path, select }: LanesProps) {
  const { events } = timeline
  const lanes = timeline.lanes.slice(0, MAX_LANES)
  const xs = useMemo(() => positionsOf(timeline), [timeline])
  const marks = useMemo(() => marksOf(timeline, rows, xs), [rows])
  const x = (index: number): string => `${xs[index]}%`
  const y = (index: number): number => (events[index]!.lane + 0.5) * LANE_HEIGHT
  const steps = path.slice(0, MAX_PATH_MARKS)
  const pick = (click: MouseEvent): void => {
    const box = (click.currentTarget as Element).getBoundingClientRect()
    const distance = (index: number): number =>
      Math.abs(box.left + (xs[index]! / 100) * box.width - click.clientX) +
      4 * Math.abs(box.top + y(index) - click.clientY)
    if (marks.length > 0) select(marks.reduce((a, b) => (distance(b) < distance(a) ? b : a)))
  }
  const ticks = events.length < 2 ? [] : TICKS.map((at) => xs.findIndex((one) => one >= at - 1e-6))
  return (
    <div
      class="lanes"
      role="group"
      aria-label="Lanes of the clients"
      tabIndex={lanes.length > 7 ? 0 : -1}
    >
      <LaneNames timeline={timeline} />
      <svg height={lanes.length * LANE_HEIGHT + 16} aria-hidden="true" onClick={pick}>
        {lanes.map((_, lane) => (
          <rect class="track" x="0" y={(lane + 0.5) * LANE_HEIGHT - 0.5} width="100%" height="1" />
        ))}
        {[...new Set(ticks)].map((index) => (
          <text x={x(index)} y={lanes.length * LANE_HEIGHT + 11} class={anchorOf(xs[index]!)}>
            {durationText(events[index]!.at)}
          </text>
        ))}
        {marks.map((index) => {
          const [from, to] = spanOf(timeline, xs, index)
          const tone = toneOf(events[index]!)
          return (
            to > from && (
              <rect
                class={`span ${tone}`}
                x={`${from}%`}
                width={`${to - from}%`}
                y={y(index) - 4}
                height="8"
                rx="4"
              />
            )
          )
        })}
        {steps.slice(1).map((index, i) => (
          <line class="way" x1={x(steps[i]!)} y1={y(steps[i]!)} x2={x(index)} y2={y(index)} />
        ))}
        {marks.map((index) => (
          <circle class={`mark ${toneOf(events[index]!)}`} cx={x(index)} cy={y(index)} r="4">
            <title>{`${labelOf(events[index]!)} ${events[index]!.text ?? ''}`}</title>
          </circle>
        ))}
        {steps.map((index) => (
          <circle class="ring" cx={x(index)} cy={y(index)} r="6.5" />
        ))}
        {selected !== undefined && (
          <circle class="ring selected" cx={x(selected)} cy={y(selected)} r="8" />
        )}
      </svg>
    </div>
  )
}

function LaneNames({ timeline }: { readonly timeline: Timeline }) {
  return (
    <div class="lane-names">
      {timeline.lanes.slice(0, MAX_LANES).map((name, lane) => (
        <div title={name}>
          <i class="dot" style={{ background: laneColor(lane) }} />
          {name}
        </div>
      ))}
      {timeline.lanes.length > MAX_LANES && (
        <div>{plural(timeline.lanes.length - MAX_LANES, 'more lane')}</div>
      )}
    </div>
  )
}

/** Returns each event's position in percent. A pause takes the logarithm of its length. */
function positionsOf({ events }: Timeline): number[] {
  let sum = 0
  const sums = events.map(
    ({ at }, i) => (sum += i && 1 + Math.log2(1 + at - events[i - 1]!.at) / 2),
  )
  return sums.map((one) => (sum === 0 ? 0 : (100 * one) / sum))
}

/** Returns the most important event in each column of each lane. */
function marksOf({ events }: Timeline, rows: readonly number[], xs: readonly number[]): number[] {
  const rank = (index: number): number => TONES.indexOf(toneOf(events[index]!))
  const cells = new Map<number, number>()
  for (const index of rows) {
    const { lane } = events[index]!
    if (lane >= MAX_LANES) continue
    const cell = lane * (COLUMNS + 1) + Math.round((xs[index]! / 100) * COLUMNS)
    const other = cells.get(cell)
    if (other === undefined || rank(index) > rank(other)) cells.set(cell, index)
  }
  return [...cells.values()].sort((a, b) => rank(a) - rank(b))
}

/** The end of a wait reaches back to its start, and repetitions reach forward to the last one. */
function spanOf({ events }: Timeline, xs: readonly number[], index: number): [number, number] {
  const { kind, at, name, durationMs } = events[index]!
  if (durationMs === undefined) return [0, 0]
  if (kind === 'wait-end' || kind === 'timeout') {
    let start = index
    while (start > 0 && (events[start]!.kind !== 'wait' || events[start]!.name !== name)) start--
    return [xs[start]!, xs[index]!]
  }
  const end = at + durationMs
  let last = index
  while (last + 1 < events.length && events[last + 1]!.at <= end) last++
  const next = events[last + 1]
  const part = next === undefined ? 0 : (end - events[last]!.at) / (next.at - events[last]!.at)
  return [xs[index]!, xs[last]! + part * ((xs[last + 1] ?? 0) - xs[last]!)]
}

function anchorOf(percent: number): string {
  return percent < 5 ? 'start' : percent > 95 ? 'end' : ''
}
