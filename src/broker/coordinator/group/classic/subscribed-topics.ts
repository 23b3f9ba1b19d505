// Parses the topic names from the subscription of a member with protocol type "consumer". Only the
// fields of ConsumerProtocolSubscription version 0 are read.

/** Returns the topic names, or null if the bytes are not a valid subscription. */
export function subscribedTopics(subscription: Uint8Array): string[] | null {
  const bytes = Buffer.from(subscription.buffer, subscription.byteOffset, subscription.byteLength)
  if (bytes.length < 6 || bytes.readInt16BE(0) < 0) return null
  const count = bytes.readInt32BE(2)
  // Each name takes at least two bytes, so a larger count must be invalid.
  if (count < 0 || count > (bytes.length - 6) / 2) return null
  const topics: string[] = []
  let at = 6
  for (let i = 0; i < count; i++) {
    if (at + 2 > bytes.length) return null
    const length = bytes.readInt16BE(at)
    if (length < 0 || at + 2 + length > bytes.length) return null
    topics.push(bytes.toString('utf8', at + 2, at + 2 + length))
    at += 2 + length
  }
  return endsInUserData(bytes, at) ? topics : null
}

/**
 * Checks for the nullable user data that ends version 0. Later versions append more fields, which
 * are not read.
 */
function endsInUserData(bytes: Buffer, at: number): boolean {
  if (at + 4 > bytes.length) return false
  const length = bytes.readInt32BE(at)
  return length >= -1 && at + 4 + Math.max(length, 0) <= bytes.length
}
