// Addresses as Java's InetAddress reads and prints them: ACLs and groups hold them in this form.

const PRINTED_IPV4 = /^(?:(?:0|[1-9]\d*)\.){3}(?:0|[1-9]\d*)$/

/** IPv6 as eight groups without leading zeros; a mapped IPv4 address as IPv4. A name stays. */
export function javaAddress(text: string): string {
  // Nearly every peer, and asked for many requests.
  if (PRINTED_IPV4.test(text)) return text
  const address = literalAddress(text)
  if (address === undefined) return text
  return address.includes(':') ? address + (/%[^\]]*/.exec(text)?.[0] ?? '') : address
}

/** The one text of all spellings of an address, without a zone; undefined: it is no address. */
export function literalAddress(text: string): string | undefined {
  const bytes = text.includes(':') ? ipv6Bytes(text.replace(/^\[(.*)\]$/, '$1')) : ipv4Bytes(text)
  return bytes && addressOf(bytes)
}

/** Decimal also behind a zero. The last of fewer than four parts fills the rest, as in 127.1. */
function ipv4Bytes(text: string): Uint8Array | undefined {
  if (!/^\d{1,10}(\.\d{1,10}){0,3}$/.test(text)) return undefined
  const parts = text.split('.').map(Number)
  const last = parts.pop()!
  if (parts.some((part) => part > 255) || last >= 256 ** (4 - parts.length)) return undefined
  const bytes = Uint8Array.of(last >>> 24, last >>> 16, last >>> 8, last)
  bytes.set(parts)
  return bytes
}

/** Sixteen bytes, also of a mapped IPv4 address; undefined: it is no IPv6 address. */
export function ipv6Bytes(text: string): Uint8Array | undefined {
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

/** The bytes of such an address: 4, or 16 of IPv6. A name has none of its own and gives 0.0.0.0. */
export function addressBytes(address: string): Uint8Array {
  return (address.includes(':') ? ipv6Bytes(address) : ipv4Bytes(address)) ?? new Uint8Array(4)
}

/** undefined for a length that no address has. */
export function addressOf(bytes: Uint8Array): string | undefined {
  if (bytes.length === 4) return bytes.join('.')
  if (bytes.length !== 16) return undefined
  const groups = groupsOf(bytes)
  return groups.startsWith('0:0:0:0:0:ffff:') ? bytes.subarray(12).join('.') : groups
}
