// Keys and values as people read them. They are bytes to Kafka; what is no text is named by its
// size.

const MOST_TEXT = 200
// What a text never has: control characters but for tabs and line ends, and what cannot be decoded.
const NO_TEXT = /[^\P{Cc}\t\n\r]|\uFFFD/u

export function shownText(bytes: Uint8Array): string {
  return textIn(bytes) ?? `${bytes.length} bytes`
}

/** undefined for what is no text. */
export function textIn(bytes: Uint8Array): string | undefined {
  // Not Buffer's: browsers and Node disagree about bytes that are no UTF-8.
  const text = new TextDecoder().decode(bytes)
  if (NO_TEXT.test(text)) return undefined
  return text.length > MOST_TEXT ? `${text.slice(0, MOST_TEXT)}…` : text
}

export function isNumber(text: string): boolean {
  return text.trim() !== '' && Number.isFinite(Number(text))
}
