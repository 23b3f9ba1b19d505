// node:net, as far as the configuration of a broker needs it.

/** 4, 6, or 0 for what is no address. */
export function isIP(text: string): number {
  if (/^\d+\.\d+\.\d+\.\d+$/.test(text)) return 4
  return text.includes(':') ? 6 : 0
}
