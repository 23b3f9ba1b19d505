// Decodes configuration and lesson files. Java reads properties files as Latin-1 with \u escapes,
// but most editors write UTF-8, and some on Windows write UTF-16 with a byte order mark.
import { isUtf8 } from 'node:buffer'
import { textLibrary } from './text-library.cjs'

/**
 * Returns the decoded text without a byte order mark. Returns undefined if the text is not what its
 * mark says, or has a NUL character, which indicates a binary file or UTF-16 without a mark.
 */
export function textOf(bytes: Uint8Array): string | undefined {
  const encoding = markedEncoding(bytes) ?? (isUtf8(bytes) ? 'utf-8' : undefined)
  const { TextDecoder, isomorphicDecode } = textLibrary()
  try {
    const text = encoding
      ? new TextDecoder(encoding, { fatal: true }).decode(bytes)
      : isomorphicDecode(bytes)
    return text.includes('\0') ? undefined : text
  } catch {
    return undefined
  }
}

/** Returns the encoding that the byte order mark at the start names, or null without a mark. */
export function markedEncoding(start: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' | null {
  return textLibrary().getBOMEncoding(start)
}
