// Lists the names that a TypeScript module or declaration file exports.
import { posix } from 'node:path'

const LIST = /^export (?:type )?\{([^}]*)\}/gm
const DECLARATION =
  /^export (?:(?:declare|async|abstract) )*(?:function\*?|class|const|interface|type) (\w+)/gm
const EVERYTHING = /^export (?:type )?\* from '(.+)\.[jt]s'/gm

/** `read` returns the text of a module, given its path without an extension. */
export function exportsOf(module: string, read: (module: string) => string): string[] {
  const text = read(module)
  const all = (pattern: RegExp) => Array.from(text.matchAll(pattern), ([, found]) => found)
  return [
    ...all(LIST).flatMap((list) => list.match(/\w+(?=\s*(?:,|$))/g) ?? []),
    ...all(DECLARATION),
    ...all(EVERYTHING).flatMap((other) => exportsOf(posix.join(module, '..', other), read)),
  ]
}
