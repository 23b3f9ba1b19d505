// Parses and formats IP addresses like Java's InetAddress, because ACLs and groups store them in
// that form.

const PRINTED_IPV4 = /^(?:(?:0|[1-9]\d*)\.){3}(?:0|[1-9]\d*)$/

/**
 * Formats IPv6 as eight groups without leading zeros, and an IPv4-mapped address as IPv4. A host
 * name is returned unchanged.
 */
export function javaAddress(text: string): string {
  // Fast path: nearly every peer has a plain IPv4 address, and this runs for many requests.
  if (PRINTED_IPV4.test(text)) return text
  const address = literalAddress(text)
  if (address === undefined) return text
  return address.includes(':') ? address + (/%[^\]]*/.exec(text)?.[0] ?? '') : address
}

/**
 * Returns the canonical form of an IP address without its zone, or undefined if the text is not an
 * address.
 */
export function literalAddress(text: string): string | undefined {
  const bytes = text.includes(':') ? ipv6Bytes(text.replace(/^\[(.*)\]$/, '$1')) : ipv4Bytes(text)
  return bytes && addressOf(bytes)
}

/**
 * Parses IPv4. Parts are decimal even with a leading zero. With fewer than four parts, the last one
 * fills the remaining bytes, as in 127.1.
 */
function ipv4Bytes(text: string): Uint8Array | undefined {
  if (!/^\d{1,10}(\.\d{1,10}){0,3}$/.test(text)) return undefined
  const parts = text.split('.').map(Number)
  const last = parts.pop()!
  if (parts.some((part) => part > 255) || last >= 256 ** (4 - parts.length)) return undefined
  const bytes = Uint8Array.of(last >>> 24, last >>> 16, last >>> 8, last)
  bytes.set(parts)
  return bytes
}

/**
 * Parses IPv6, including IPv4-mapped addresses, into 16 bytes. Returns undefined for any other
 * text.
 */
function ipv6Bytes(text: string): Uint8Array | undefined {
  const plain = text.replace(/%.+$/, '').replace(/(?<=:)(\d+\.){3}\d+$/, (dotted) => {
    const bytes = ipv4Bytes(dotted)
    return bytes === undefined ? dotted : groupsOf(bytes)
  })
  const halves = plain.split('::').map((half) => (half === '' ? [] : half.split(':')))
  const [head = [], tail = []] = halves
  const missing = 8 - head.length - tail.length
  if (halves.length > 2 || (halves.length === 2 ? missing < 1 : missing !== 0)) return undefined
  const groups = [...head, ...Array.from({ length: missing }, () => '0'), ...tail]
  if (!groups.every((group) => /^0*[\da-f]{1,4}$/i.test(group))) return undefined
  const values = groups.map((group) => Number.parseInt(group, 16))
  return Uint8Array.from(values.flatMap((value) => [value >> 8, value & 0xff]))
}

function groupsOf(bytes: Uint8Array): string {
  const group = (_: unknown, i: number): string =>
    ((bytes[2 * i]! << 8) | bytes[2 * i + 1]!).toString(16)
  return Array.from({ length: bytes.length / 2 }, group).join(':')
}

/**
 * Returns the 4 bytes of an IPv4 address or the 16 bytes of an IPv6 address. A host name gives
 * 0.0.0.0.
 */
export function addressBytes(address: string): Uint8Array {
  return (address.includes(':') ? ipv6Bytes(address) : ipv4Bytes(address)) ?? new Uint8Array(4)
}

/** Formats address bytes as text. Returns undefined unless there are 4 or 16 bytes. */
export function addressOf(bytes: Uint8Array): string | undefined {
  if (bytes.length === 4) return bytes.join('.')
  if (bytes.length !== 16) return undefined
  const groups = groupsOf(bytes)
  return groups.startsWith('0:0:0:0:0:ffff:') ? bytes.subarray(12).join('.') : groups
}
