// A line chart of a value, such as a group's lag, over the last few minutes.
import { count } from '../format.ts'

export interface Sample {
  /** The time of the sample in epoch milliseconds. */
  readonly at: number
  readonly value: number
}

const WIDTH = 320
const HEIGHT = 48

interface LineChartProps {
  /** The name of the value, for screen readers and the tooltip. */
  readonly name: string
  readonly samples: readonly Sample[]
}

export function LineChart({ name, samples }: LineChartProps) {
  const first = samples[0]
  const last = samples.at(-1)
  if (first === undefined || last === undefined || first.at === last.at) return null
  const max = samples.reduce((most, { value }) => Math.max(most, value), 0)
  const points = samples.map(({ at, value }) => {
    const x = (WIDTH * (at - first.at)) / (last.at - first.at)
    return `${x.toFixed(1)},${(HEIGHT - 2 - ((HEIGHT - 4) * value) / (max || 1)).toFixed(1)}`
  })
  const label =
    `${name} changed from ${count(first.value)} to ${count(last.value)} ` +
    `(maximum ${count(max)})`
  return (
    <svg
      class="chart"
      viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
      preserveAspectRatio="none"
      role="img"
      aria-label={label}
    >
      <title>{label}</title>
      <polygon points={`0,${HEIGHT} ${points.join(' ')} ${WIDTH},${HEIGHT}`} />
      <polyline points={points.join(' ')} />
    </svg>
  )
}
