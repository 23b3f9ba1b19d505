// The colour of a record: one for each key, so that the eye finds its way from log to log.

const COLOURS = 6

/** A variable of the theme; records without a key go by their value, unless the stage sets
 * --keyless. */
export function colourOf(key: string | null, value: string | null): string {
  const text = key ?? value ?? ''
  let hash = 0
  for (let i = 0; i < text.length; i++) hash = (hash * 31 + text.charCodeAt(i)) >>> 0
  const colour = `var(--series-${(hash % COLOURS) + 1})`
  return key === null ? `var(--keyless, ${colour})` : colour
}
