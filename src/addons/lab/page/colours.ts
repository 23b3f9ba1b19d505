// Gives each key a colour, so that its records are easy to follow across logs.

const COLOURS = 6

/**
 * Returns a theme colour. Records without a key are coloured by value, unless the CSS variable
 * `--keyless` is set.
 */
export function colourOf(key: string | null, value: string | null): string {
  const text = key ?? value ?? ''
  let hash = 0
  for (let i = 0; i < text.length; i++) hash = (hash * 31 + text.charCodeAt(i)) >>> 0
  const colour = `var(--series-${(hash % COLOURS) + 1})`
  return key === null ? `var(--keyless, ${colour})` : colour
}
