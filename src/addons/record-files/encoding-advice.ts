// Explains text that is not UTF-8. Its bytes do not show its code page, so the error shows how
// common encodings read it, and the user chooses.
import { isUtf8 } from 'node:buffer'
import { excerpt } from './entry.ts'
import { ImportFormatError } from './fields.ts'

const LATIN = ['windows-1252', 'windows-1250']
const OTHER_SCRIPTS = ['gbk', 'big5', 'shift_jis', 'euc-kr', 'windows-1251']
const MAX_SAMPLED_WORDS = 200
const SHOWN_WORDS = 3

/** `bytes` are the part of the file that has the first invalid byte. */
export function notUtf8Error(bytes: Buffer, line: number): ImportFormatError {
  const written = bytes.toString('latin1')
  // In these encodings, no byte below "@" is part of another character.
  const words = [...new Set(written.match(/[@-\xFF]{1,200}/g))]
    .filter((word) => !isUtf8(Buffer.from(word, 'latin1')))
    .slice(0, MAX_SAMPLED_WORDS)
  // A Latin word has few accented letters in a row, or else several letters without an accent.
  const foreign = words.filter((word) => /[\x80-\xFF]{3}/.test(word) && !/[a-z]{4}/i.test(word))
  const isLatin = foreign.length <= words.length / 2
  const telling = words.filter((word) => decoded(word, LATIN[0]!) !== decoded(word, LATIN[1]!))
  const sample = (isLatin && telling.length > 0 ? telling : words).slice(0, SHOWN_WORDS).join(' ')
  const encodings = isLatin
    ? LATIN.slice(0, telling.length > 0 ? 2 : 1)
    : OTHER_SCRIPTS.filter((encoding) => decoded(written, encoding) !== undefined)
  const readings = encodings.flatMap((encoding) => {
    const text = decoded(sample, encoding)
    return text === undefined || /\p{C}/u.test(text) ? [] : `${excerpt(text)} in ${encoding}`
  })
  return new ImportFormatError(
    `The text is not valid UTF-8. ${readings.length > 0 ? `It reads ${readings.join(', or ')}. ` : ''}` +
      'Set the encoding to one that reads it correctly, which may be another code page, or save ' +
      'the file as UTF-8.',
    line,
    ...(isLatin ? encodings.map((encoding) => ({ encoding })) : []),
  )
}

/** `bytes` has one character for each byte. Returns undefined if they are invalid. */
function decoded(bytes: string, encoding: string): string | undefined {
  try {
    const decoder = new TextDecoder(encoding, { fatal: true })
    return decoder.decode(Buffer.from(bytes, 'latin1'), { stream: true })
  } catch {
    return undefined
  }
}
