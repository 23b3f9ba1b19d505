// Recognizes a key that was passed as the key separator, because -k takes a key in other tools.

/** Matches a separator with a letter or a digit, except the two spellings of a tab. */
export const WORD_SEPARATOR = /^(?!(?:tab|\\t)$).*[\p{L}\p{N}]/su
