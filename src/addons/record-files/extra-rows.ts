// Recognizes the rows below a table's header that may not be records: # comments, and totals and
// notes at the end. Only the option extraRows decides whether they are loaded or left out.
import { excerpt } from './entry.ts'
import { ImportFormatError } from './fields.ts'
import { hasData, isProse } from './header-doubts.ts'
import type { Row, RowRanges } from './row-ranges.ts'

export type ExtraKind = 'comment' | 'totals' | 'note'

const TOTAL_WORDS = (
  'total,totals,totale,totales,subtotal,total general,total g\u00E9n\u00E9ral,sum,summe,suma,' +
  'summa,gesamt,gesamtsumme,gesamtergebnis,insgesamt,totaal,somme,razem'
).split(',')
const TOTAL_WORD = new RegExp(String.raw`^\s*(grand )?(${TOTAL_WORDS.join('|')})[ :]*$`, 'i')
/** One word can qualify the label, as in "Account Total". "Total Recall" is a name. */
const QUALIFIED_TOTAL = /^\s*\p{L}+[ -](totals?|summe)[ :]*$/iu
const MAX_LABEL_BYTES = 40
/** Marks the last three letters of each label, so that most cells need not be decoded. */
const LABEL_ENDINGS = new Uint8Array(1 << 15)
for (const word of TOTAL_WORDS) LABEL_ENDINGS[endingOf(Buffer.from(word.slice(-3)), 3)] = 1

const NOTE_START = /^\s*(\* |\u00A9|(source|note|quelle)s? ?:|\(\d+ rows?\b|[-=_*]{5})/i
const NOTE_LABEL = /^\p{L}+ ?: /u
const SENTENCE = /\p{L} \p{L}+ \p{L}/u
const HASH = 0x23
const SPACE = 0x20
const COLON = 0x3a
const DESCRIPTIONS = { comment: 'a comment', totals: 'a row of totals', note: 'a note' } as const

/** A row that has all cells, and a number or similar data in one, is a record despite its #. */
export function isComment(row: RowRanges, width: number, isPadded: boolean): boolean {
  if (row.bytes[row.starts[0]!] !== HASH || !/^#+(\s|$)/.test(row.text(0))) return false
  const copy = row.toRow()
  return row.count !== width || !hasData(copy) || (!isPadded && isProse(copy))
}

/** Whether one cell is a label such as "Total", numbers follow it, and no other cell is a word. */
export function isTotals(row: RowRanges): boolean {
  const { bytes, starts, ends } = row
  for (let i = 0; i < row.count - 1; i++) {
    const start = starts[i]!
    let end = ends[i]!
    while (end > start && (bytes[end - 1] === SPACE || bytes[end - 1] === COLON)) end--
    if (end - start < 3 || end - start > MAX_LABEL_BYTES) continue
    if (LABEL_ENDINGS[endingOf(bytes, end)] === 0 || !isTotalLabel(row.text(i))) continue
    const texts = row.toRow().cells.map(({ text }) => text)
    return (
      texts.slice(i + 1).some((text) => /\d/.test(text)) &&
      texts.every((text) => /\d/.test(text) || !/\p{L}/u.test(text) || isTotalLabel(text))
    )
  }
  return false
}

export function isTotalWord(text: string): boolean {
  return text.length <= MAX_LABEL_BYTES && TOTAL_WORD.test(text)
}

export function isTotalLabel(text: string): boolean {
  return isTotalWord(text) || (text.length <= MAX_LABEL_BYTES && QUALIFIED_TOTAL.test(text))
}

/**
 * Whether a row lacks the table's other cells, and either starts like a note or is text that is
 * apart from the records.
 */
export function isNote(row: RowRanges, width: number, isApart: boolean): boolean {
  // A row that lacks cells can be a note with separators in its text.
  const isShort = row.count < width
  if (!isShort && !row.isBlankFrom(1)) return false
  const text = row.text(0)
  if (NOTE_START.test(text) || (isApart && /\p{L}/u.test(text))) return true
  // A footnote can have its number in the first cell.
  if (isShort && isApart && row.count === 2 && SENTENCE.test(row.text(1))) return true
  return isShort && NOTE_LABEL.test(text) && !hasData(row.toRow())
}

export function skipNotice(kind: ExtraKind, row: Row): string {
  return kind === 'comment'
    ? 'Skipping this comment line, and any later ones.'
    : `Skipping ${labelOf(kind, row)} as ${DESCRIPTIONS[kind]}.`
}

/**
 * Returns the same text for rows that have the same label and the same empty cells. A label that
 * starts its row is no category, and has no such text.
 */
export function categoryOf(kind: ExtraKind, row: Row): string | undefined {
  if (labelOf(kind, row) === firstTextOf(row)) return undefined
  return JSON.stringify(row.cells.map(({ text }) => (isTotalLabel(text) ? text : !text.trim())))
}

/** Offers the likelier option first. A row with too many cells cannot be loaded. */
export function extraRowError(kind: ExtraKind, row: Row, width: number): ImportFormatError {
  const canLoad = row.cells.slice(width).every(({ text }) => text.trim() === '')
  const fixes = [
    { extraRows: 'skip' } as const,
    ...(canLoad ? [{ extraRows: 'load' } as const] : []),
  ]
  return new ImportFormatError(
    `The row with ${labelOf(kind, row)} looks like ${DESCRIPTIONS[kind]}. Choose whether to skip ` +
      'such rows or to load them as records.',
    row.line,
    ...(categoryOf(kind, row) === undefined ? fixes : fixes.toReversed()),
  ).with({ code: kind })
}

function labelOf(kind: ExtraKind, row: Row): string {
  const label = kind === 'totals' ? row.cells.find(({ text }) => isTotalLabel(text)) : undefined
  return label === undefined ? firstTextOf(row) : excerpt(label.text)
}

function firstTextOf({ cells }: Row): string {
  return excerpt(cells.find(({ text }) => text.trim() !== '')?.text ?? '')
}

/** The low five bits of a letter are the same in both cases. */
function endingOf(bytes: Buffer, end: number): number {
  return ((bytes[end - 3]! & 31) << 10) | ((bytes[end - 2]! & 31) << 5) | (bytes[end - 1]! & 31)
}
