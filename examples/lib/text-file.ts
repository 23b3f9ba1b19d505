// Reads the files that the user of an example edits.
import { readFileSync } from 'node:fs'

/** Returns the same text whether or not an editor has added a byte order mark or CRLF line ends. */
export function readTextFile(file: URL | string): string {
  return new TextDecoder().decode(readFileSync(file)).replaceAll('\r\n', '\n')
}
