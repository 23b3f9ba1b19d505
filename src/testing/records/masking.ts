// Replaces the IDs and times in topic names, keys and values with *, so that the output of two runs
// of a test suite can be compared.

const UUID = String.raw`[\da-f]{8}(?:[-_][\da-f]{4}){3}[-_][\da-f]{12}`
const TIME = String.raw`\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?`
const DATE = String.raw`\d{4}[-/]\d\d[-/]\d\d(?:[T ]${TIME})?`
/** As Jackson writes a LocalDateTime. */
const DATE_ARRAY = String.raw`\[20\d\d(?:,\d{1,9}){4,6}\]`
const LONG_NUMBER = String.raw`\d{7,}(?:\.\d+)?(?:e\+?\d+)?`
/** Hexadecimal IDs, and words such as ULIDs that are too long to be names. */
const RANDOM_WORD = String.raw`(?<![a-z\d])(?:[\da-f]{8,}|(?=[a-z]{0,19}\d)[a-z\d]{20,})(?![a-z\d])`
const VARYING_PART = new RegExp(
  [UUID, DATE, TIME, DATE_ARRAY, `${LONG_NUMBER}(?![a-z\\d])`, RANDOM_WORD, LONG_NUMBER].join('|'),
  'gi',
)
/** Test suites also make topic names unique with shorter numbers and words. */
const TOPIC_SUFFIX = /(?<![a-z\d])(?=[a-z]*\d)[a-z\d]{5,}(?![a-z\d])|\d{4,}/gi

export function maskVaryingParts(text: string, kept?: ReadonlySet<string>): string {
  return text.replaceAll(VARYING_PART, (part) => (kept?.has(part) === true ? part : '*'))
}

/** Returns the IDs and times that `maskVaryingParts` replaces. */
export function varyingParts(text: string): string[] {
  return text.match(VARYING_PART) ?? []
}

/** The result is also a topic pattern that matches the name. */
export function maskedTopic(name: string): string {
  return maskVaryingParts(name).replaceAll(TOPIC_SUFFIX, '*')
}
