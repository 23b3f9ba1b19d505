// A line chart of a group's lag over the last few minutes.
import { count } from './format.ts'

export interface Sample {
  /** The time of the sample in epoch milliseconds. */
  readonly at: number
  readonly lag: number
}

const WIDTH = 320
const HEIGHT = 48

export function LagChart({ samples }: { readonly samples: readonly Sample[] }) {
  const first = samples[0]
  const last = samples.at(-1)
  if (first === undefined || last === undefined || first === last) return null
  const max = Math.max(1, ...samples.map(({ lag }) => lag))
  const points = samples.map(({ at, lag }) => {
    const x = (WIDTH * (at - first.at)) / (last.at - first.at)
    return `${x.toFixed(1)},${(HEIGHT - 2 - ((HEIGHT - 4) * lag) / max).toFixed(1)}`
  })
  const label = `Lag changed from ${count(first.lag)} to ${count(last.lag)} (maximum ${count(max)})`
  return (
    <svg class="chart" viewBox={`0 0 ${WIDTH} ${HEIGHT}`} role="img" aria-label={label}>
      <title>{label}</title>
      <polygon points={`0,${HEIGHT} ${points.join(' ')} ${WIDTH},${HEIGHT}`} />
      <polyline points={points.join(' ')} />
    </svg>
  )
}
