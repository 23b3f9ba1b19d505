// Limits the nesting of JSON from files, pipes and requests. Deeper values overflow the stack of
// JSON.stringify, and a long run of brackets exhausts the heap in JSON.parse.
import { endOfString } from './exact-json.ts'

/** The same limit as in Jackson. */
const MAX_JSON_NESTING = 1000
/** For a key or value that is stored as text. Any value that fits into 1 MiB is within it. */
export const MAX_STORED_NESTING = 600_000

export const TOO_DEEP = `the JSON is nested more than ${MAX_JSON_NESTING} levels deep`
export const TOO_DEEP_TO_STORE = `the JSON is nested more than ${MAX_STORED_NESTING} levels deep`

/** Whether the text has more levels of brackets than the limit. It need not be valid JSON. */
export function isTooDeep(text: string, limit = MAX_JSON_NESTING): boolean {
  if (text.length <= limit) return false
  let depth = 0
  for (let at = 0; at < text.length; at++) {
    const char = text[at]
    if (char === '"') at = endOfString(text, at) - 1
    else if (char === '{' || char === '[') {
      if (++depth > limit) return true
    } else if (char === '}' || char === ']') depth--
  }
  return false
}
