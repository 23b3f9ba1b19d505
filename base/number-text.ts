// Formats counts and sizes for messages, in the same way in every locale.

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
