// Recognises binary keys, values and headers. Many binary numbers are valid UTF-8, but as text they
// are invisible control characters. Used by both the server and the page.

/**
 * Text counts as binary if at least this share of the sampled characters are control characters
 * other than tabs and line breaks. A smaller share is allowed because text may use a control
 * character as a separator, as FIX messages do.
 */
const MIN_CONTROL_SHARE = 0.25
const MAX_SAMPLED_CHARACTERS = 1024

/** Returns whether text that is valid UTF-8 is more likely binary data. */
export function looksBinary(text: string): boolean {
  if (text.startsWith('\0')) return true
  const sample = text.slice(0, MAX_SAMPLED_CHARACTERS)
  const controls = sample.match(/[^\P{Cc}\t\n\r]/gu)?.length ?? 0
  return controls > 0 && controls >= MIN_CONTROL_SHARE * sample.length
}

/** Reads 4 or 8 bytes as a big-endian integer, the format of Kafka's serializers. */
export function integerText(bytes: Uint8Array): string | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (bytes.length === 4) return `int32 ${view.getInt32(0)}`
  return bytes.length === 8 ? `int64 ${view.getBigInt64(0)}` : undefined
}
