// A browser replacement for the part of node:net that the broker configuration needs.

/**
 * Returns 4 for text that looks like an IPv4 address, 6 for any text with a colon, and 0 otherwise.
 */
export function isIP(text: string): number {
  if (/^\d+\.\d+\.\d+\.\d+$/.test(text)) return 4
  return text.includes(':') ? 6 : 0
}
