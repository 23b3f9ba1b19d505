// A fictional city of square blocks, and the area that the cars must stay in. Grid coordinates are measured in blocks.
export const COLUMNS = 12
export const ROWS = 8
export const BLOCK_M = 200
const NORTH_WEST = { lat: 48.21, lon: 16.35 }

export const toDegrees = ([x, y]) => ({
  lat: Number((NORTH_WEST.lat - y * 0.0018).toFixed(6)),
  lon: Number((NORTH_WEST.lon + x * 0.0027).toFixed(6)),
})

// The border runs halfway between intersections, so that a car waiting at an intersection is never exactly on it.
export const AREA = [[0.5, 0.5], [7.5, 0.5], [7.5, 2.5], [10.5, 2.5], [10.5, 6.5], [0.5, 6.5]].map(toDegrees)

/**
 * Returns whether a point is inside a polygon, by testing if a ray to the east crosses the border an odd number of
 * times.
 */
export function contains(area, { lat, lon }) {
  const crossings = area.filter((from, i) => {
    const to = area[(i + 1) % area.length]
    if (from.lat > lat === to.lat > lat) return false
    return lon < from.lon + ((lat - from.lat) * (to.lon - from.lon)) / (to.lat - from.lat)
  })
  return crossings.length % 2 === 1
}
