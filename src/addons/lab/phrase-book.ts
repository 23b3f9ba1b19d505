// The file of a language: its name in the first line, then each English sentence with its
// translation in the next line, behind two spaces. Lines that begin with # are comments.
import type { PhraseBook } from './language.ts'
import { BadLesson } from './lesson.ts'

export interface Language {
  /** As its speakers call it. */
  readonly name: string
  readonly phrases: PhraseBook
}

/** Throws BadLesson, which names the line. */
export function readLanguage(text: string): Language {
  const [first = '', ...lines] = text.split(/\r?\n/)
  const [, name] = /^\uFEFF?language: +(.+?) *$/.exec(first) ?? []
  if (name === undefined) throw new BadLesson('Line 1: It begins with its name: language: Deutsch')
  const phrases = new Map<string, string>()
  let english: string | undefined
  for (const [i, line] of lines.entries()) {
    if (line.trim() === '' || line.startsWith('#')) continue
    if (!line.startsWith('  ')) {
      english = line.trim()
      continue
    }
    if (english === undefined) throw new BadLesson(`Line ${i + 2}: The English is missing.`)
    const stray = line.match(/\{\d\}/g)?.find((hole) => !english!.includes(hole))
    if (stray !== undefined) throw new BadLesson(`Line ${i + 2}: The English has no ${stray}.`)
    phrases.set(english, line.trim())
    english = undefined
  }
  return { name, phrases }
}
