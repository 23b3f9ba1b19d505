// Selects the language of the page.
import { setPhraseBook } from '../language.ts'
import type { Lesson } from '../lesson.ts'
import type { Library, NamedLesson } from '../library.ts'

/** Returns the first available language from `wanted`, then from the browser's preferences. */
export function bestLanguage(library: Library, wanted: readonly (string | undefined)[]): string {
  const codes = [...wanted, ...navigator.languages].flatMap((code) =>
    code === undefined ? [] : [code, code.split('-')[0]!],
  )
  return codes.find((code) => library.languages.has(code)) ?? 'en'
}

export function setPageLanguage(library: Library, code: string): void {
  setPhraseBook(library.languages.get(code)!.phrases)
  document.documentElement.lang = code
}

export function inLanguage(lesson: NamedLesson, code: string): Lesson {
  return lesson.translations.get(code) ?? lesson
}
