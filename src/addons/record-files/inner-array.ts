// Explains a JSON item that is rejected because it wraps the records, as in {"data": [...]}.
import { isObject } from '../../../base/built-in-types.ts'
import { excerpt } from './entry.ts'

const MAX_WRAPPER_DEPTH = 3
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
  return adviceFor(open.slice(1, depth + 1).map((each) => each.name))
}

/** Like `innerArrayAdvice`, for a parsed item of any size. It names the first array of objects. */
export function innerObjectsAdvice(item: unknown, path: readonly string[] = []): string {
  if (Array.isArray(item)) return isObject(item[0]) ? adviceFor(path) : ''
  if (!isObject(item) || path.length === MAX_WRAPPER_DEPTH) return ''
  for (const [name, member] of Object.entries(item)) {
    const advice = innerObjectsAdvice(member, [...path, name])
    if (advice !== '') return advice
  }
  return ''
}

function adviceFor(path: readonly string[]): string {
  return (
    `. If each element of the inner array ${excerpt(path.join('.'))} is a record, extract that ` +
    'array first, for example with jq'
  )
}
