// Splits a lesson file into lines, and recognizes code fences and `keyword: value` lines.

export interface Line {
  readonly text: string
  /** A `fence` opens or closes a code block, and `code` is inside one. */
  readonly kind: 'plain' | 'fence' | 'code' | 'unclosed fence'
}

export interface Directive {
  /** The keyword in lower case. */
  readonly word: string
  readonly rest: string
  /** Whether the line has exactly the documented form. Any other form may also be prose. */
  readonly isExact: boolean
}

/** Matches the marker of a list item, and captures its number. */
export const LIST_ITEM = /^ {0,3}(?:[-*+]|(\d{1,9})[.)]) +/m
const FENCE = /^ {0,3}(`{3,}(?=[^`]*$)|~{3,})/
/** Matches indentation and the markers of lists, task lists and block quotes. */
const MARKERS = /^\s*(?:(?:[-*+\u2022>]|\d+[.)]|\[[ x]\])\s+)*/

export function linesOf(file: string): Line[] {
  const texts = file.split(/\r*\n|\r/)
  let closesAt = -1
  return texts.map((text, i): Line => {
    if (i <= closesAt) return { text, kind: i < closesAt ? 'code' : 'fence' }
    const fence = FENCE.exec(text)?.[1]
    if (fence === undefined) return { text, kind: 'plain' }
    const closing = new RegExp(`^ {0,3}${fence}+\\s*$`)
    closesAt = texts.findIndex((later, at) => at > i && closing.test(later))
    return { text, kind: closesAt < 0 ? 'unclosed fence' : 'fence' }
  })
}

/** Returns the level and the text of a `#` or `##` heading. */
export function headingOf({ text, kind }: Line): { level: number; title: string } | undefined {
  const found = kind === 'plain' ? /^ {0,3}(##?)\s(.*)$/.exec(text) : null
  return found === null ? undefined : { level: found[1]!.length, title: found[2]!.trim() }
}

/** Parses `keyword: value`, even if it is capitalized, indented, emphasized or in a list. */
export function directiveOf(text: string): Directive | undefined {
  const bare = text
    .replace(MARKERS, '')
    .trimEnd()
    .replace(/^`([^`]+)`$/, '$1')
  const found = /^([*_`]*)([a-z]+)(?:\1\s*:|\s*:\1)(.*)$/i.exec(bare)
  if (found === null) return undefined
  return { word: found[2]!.toLowerCase(), rest: found[3]!.trim(), isExact: /^[a-z]+: /.test(text) }
}
