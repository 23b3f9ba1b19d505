// Recognizes arguments of `samsa produce` that stand where other tools take them.

/** Matches a separator that is probably a key: it starts with a letter or digit, and is no tab. */
export const WORD_SEPARATOR = /^(?!tab$)[\p{L}\p{N}]/u

/** A word with a file name extension or a path separator is probably a file, and not a value. */
export function isLikeFile(word: string): boolean {
  return /\.[a-z]+$|[\\/]/i.test(word) && !/[\s{]/.test(word)
}
