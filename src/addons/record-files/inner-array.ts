// Explains a JSON item that is too large because it wraps the records, as in {"data": [...]}.
import { excerpt } from './entry.ts'

const MAX_SCANNED = 64 * 1024
/** Matches a bracket, or a string with its content in the first group. It may be cut off. */
const TOKEN = /"((?:[^"\\]|\\.)*)"?|[[\]{}]/g

/**
 * Returns a sentence that starts with '. ' and has no final period, or ''. It names the outermost
 * array that is still open well into the item.
 */
export function innerArrayAdvice(item: string | Uint8Array | null): string {
  if (item === null) return ''
  const end = Math.min(MAX_SCANNED, item.length >> 1)
  const start =
    typeof item === 'string' ? item.slice(0, end) : new TextDecoder().decode(item.subarray(0, end))
  if (!/^\s*\{/.test(start)) return ''
  const open: { readonly bracket: string; readonly name: string }[] = []
  let name = ''
  for (const [token, content] of start.matchAll(TOKEN)) {
    if (content !== undefined) name = content
    else if (token === '{' || token === '[') open.push({ bracket: token, name })
    else open.pop()
  }
  const depth = open.findIndex(({ bracket }) => bracket === '[')
  if (depth < 1) return ''
  const path = open.slice(1, depth + 1).map((each) => each.name)
  return (
    `. If each element of the inner array ${excerpt(path.join('.'))} is a record, extract that ` +
    'array first, for example with jq'
  )
}
