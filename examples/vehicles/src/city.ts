// A fictional city of square blocks, and the area that a car without a geofence must stay in.
import { fieldsOf } from '../../lib/fields.ts'

export const COLUMNS = 12
export const ROWS = 8
export const BLOCK_M = 200
const NORTH_WEST = { lat: 48.21, lon: 16.35 }

export interface Position {
  lat: number
  lon: number
}

/** The distance from the north-west corner, in blocks. */
export type GridPoint = [x: number, y: number]

// The border runs halfway between intersections, so that a waiting car is never exactly on it.
const BORDER: GridPoint[] = [
  [0.5, 0.5],
  [7.5, 0.5],
  [7.5, 2.5],
  [10.5, 2.5],
  [10.5, 6.5],
  [0.5, 6.5],
]
export const AREA = BORDER.map(toDegrees)

export function isPosition(value: unknown): value is Position {
  const { lat, lon } = fieldsOf(value)
  const isUpTo = (degrees: unknown, max: number) =>
    typeof degrees === 'number' && Math.abs(degrees) <= max
  return isUpTo(lat, 90) && isUpTo(lon, 180)
}

export function toDegrees([x, y]: GridPoint): Position {
  return {
    lat: Number((NORTH_WEST.lat - y * 0.0018).toFixed(6)),
    lon: Number((NORTH_WEST.lon + x * 0.0027).toFixed(6)),
  }
}

/** A point is inside a polygon if a ray to the east crosses the border an odd number of times. */
export function contains(area: readonly Position[], { lat, lon }: Position): boolean {
  const crossings = area.filter((from, i) => {
    const to = area[(i + 1) % area.length]!
    if (from.lat > lat === to.lat > lat) return false
    return lon < from.lon + ((lat - from.lat) * (to.lon - from.lon)) / (to.lat - from.lat)
  })
  return crossings.length % 2 === 1
}
