// Extracts the English strings that the lab's source marks for translation.
import { readdirSync, readFileSync } from 'node:fs'
import { keyOf } from '../../../src/addons/lab/language.ts'

export function markedSentences(): string[] {
  const files = readdirSync('src/addons/lab', { recursive: true, encoding: 'utf8' })
  const sources = files.filter((name) => /\.tsx?$/.test(name))
  return sources.flatMap((name) => sentencesIn(readFileSync(`src/addons/lab/${name}`, 'utf8')))
}

export function sentencesIn(source: string): string[] {
  const code = source.replaceAll(/^ *(\/\/|\/?\*).*$/gm, '')
  const tagged = [...code.matchAll(/(?<=[\s([{,!.])t`/g)].map(({ index }) =>
    keyOf(templateAt(code, index + 2).parts),
  )
  const phrases = [...code.matchAll(/\bphrase\(\s*(['"])(.*?)\1,?\s*\)/g)].map((found) => found[2]!)
  return [...tagged, ...phrases]
}

/**
 * Returns the literal parts of the template whose text begins at `start`, and the index after it.
 */
function templateAt(code: string, start: number): { parts: string[]; end: number } {
  const parts = ['']
  let depth = 0
  let at = start
  for (; at < code.length; at++) {
    const char = code[at]!
    if (depth > 0) {
      if (char === '`') at = templateAt(code, at + 1).end - 1
      else if (char === '{') depth++
      else if (char === '}') depth--
    } else if (char === '`') break
    else if (code.startsWith('${', at)) {
      parts.push('')
      depth = 1
      at++
    } else parts[parts.length - 1] += char === '\\' ? code[++at]! : char
  }
  return { parts, end: at + 1 }
}
