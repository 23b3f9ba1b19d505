// Formats counts, sizes and shortened lists for messages, in the same way in every locale.

/** Formats a size: 1234567 becomes '1.2 MB'. */
export function size(bytes: number): string {
  const units = ['KB', 'MB', 'GB', 'TB']
  let unit = 'B'
  let value = bytes
  while (value >= 1000 && units.length > 0) {
    value /= 1024
    unit = units.shift()!
  }
  return unit === 'B' ? `${value} B` : `${value.toFixed(1)} ${unit}`
}

/** Adds thousands separators: 1234567 becomes '1,234,567'. */
export function formatCount(count: number): string {
  return String(count).replaceAll(/\B(?=(\d{3})+$)/g, ',')
}

export function plural(count: number, noun: string): string {
  return `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`
}

/** Joins the first `max` items with commas, and counts the rest: 'a, b and 3 more'. */
export function joinShortened(items: readonly string[], max: number): string {
  const more = items.length > max ? ` and ${items.length - max} more` : ''
  return items.slice(0, max).join(', ') + more
}
