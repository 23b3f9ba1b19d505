// The form in which a record is written, and the records that it stands for. A field cannot hold
// everything that a record can: what it cannot is kept beside it, until somebody types there.
import { looksBinary } from '../binary-content.ts'
import type {
  Content,
  Decoded,
  Decoders,
  Encoder,
  Encoders,
  RecordDraft,
  WholeRecord,
} from '../contract.ts'
import { byteLengthOf, size } from './format.ts'

export interface Entry {
  /** What the field shows. */
  readonly text: string
  /** Of the record that is sent again; it is sent in place of the text. */
  readonly kept?: Content
}

export interface HeaderEntry {
  readonly name: string
  readonly value: Entry
}

export interface RecordForm {
  readonly key: Entry
  readonly value: Entry
  readonly headers: readonly HeaderEntry[]
  readonly partition: string
  readonly isTombstone: boolean
  /** Each line of the value is a record. */
  readonly isLines: boolean
  /** Those that were chosen; for the others see `encoderOf`. */
  readonly encoders?: Encoders
}

export const EMPTY: RecordForm = {
  key: { text: '' },
  value: { text: '' },
  headers: [],
  partition: '',
  isTombstone: false,
  isLines: false,
}

/** A browser needs minutes to lay out megabytes in a field. */
const MOST_FIELD_CHARACTERS = 50_000

export function formOf(
  { key, value, headers, decoded = {} }: Pick<WholeRecord, 'key' | 'value' | 'headers' | 'decoded'>,
  decoders: Decoders = {},
): RecordForm {
  const encoderLike = (part: 'key' | 'value'): Encoder => {
    const own = decoded[part]
    if (own === undefined || 'problem' in own) return TEXT
    return own.schema === undefined ? (decoders[part] ?? TEXT) : { as: 'registry', ...own.schema }
  }
  return {
    ...EMPTY,
    key: key === null ? EMPTY.key : entryOf(key, 'line', decoded.key),
    value: value === null ? EMPTY.value : entryOf(value, 'lines', decoded.value),
    headers: headers.map(([name, content]) => ({ name, value: entryOf(content, 'line') })),
    isTombstone: value === null,
    encoders: {
      ...(key !== null && { key: encoderLike('key') }),
      ...(value !== null && { value: encoderLike('value') }),
    },
  }
}

const TEXT = { as: 'text' } as const

/** What tells how a topic is usually written. */
export interface TopicFormats {
  readonly topic: string
  readonly decoders: Decoders
  readonly subjects: readonly string[]
}

/** The chosen one, else the topic's decoder, else its subject by Confluent's default naming. */
export function encoderOf(form: RecordForm, part: 'key' | 'value', formats: TopicFormats): Encoder {
  const subject = `${formats.topic}-${part}`
  const usual = formats.subjects.includes(subject) ? ({ as: 'registry', subject } as const) : TEXT
  return form.encoders?.[part] ?? formats.decoders[part] ?? usual
}

/** Of the parts that `draftsOf` gives as typed text. Kept content is bytes already. */
export function encodersOf(form: RecordForm, formats: TopicFormats): Encoders {
  const isTyped = {
    key: form.key.kept === undefined,
    value: form.value.kept === undefined || (form.isLines && !isHidden(form.value)),
  }
  const all = (['key', 'value'] as const).map(
    (part) => [part, encoderOf(form, part, formats)] as const,
  )
  return Object.fromEntries(all.filter(([part, { as }]) => isTyped[part] && as !== 'text'))
}

/** With another encoder the text in the field counts, no longer the bytes that it came from. */
export function withEncoder(form: RecordForm, part: 'key' | 'value', encoder: Encoder): RecordForm {
  const entry = isHidden(form[part]) ? form[part] : { text: form[part].text }
  return { ...form, [part]: entry, encoders: { ...form.encoders, [part]: encoder } }
}

/** A field of one line drops line ends, and one of several lines turns each into LF. */
function entryOf(kept: Content, field: 'line' | 'lines', decoded?: Decoded): Entry {
  const shown = decoded ?? kept
  const text = shown !== null && 'text' in shown ? shown.text : ''
  if (text.length > MOST_FIELD_CHARACTERS || looksBinary(text)) return { text: '', kept }
  if (field === 'line' && /[\r\n]/.test(text)) return { text: '', kept }
  return { text: text.replaceAll(/\r\n?/g, '\n'), kept }
}

/** Whether the entry has content that its field does not show. */
export function isHidden({ text, kept }: Entry): boolean {
  return kept !== undefined && text === ''
}

/** What an empty field says of such content. */
export function hintOf(entry: Entry): string | undefined {
  const { kept } = entry
  if (kept === undefined || !isHidden(entry)) return undefined
  const bytes = kept === null ? undefined : byteLengthOf(kept)
  return (
    'Original content ' +
    `(${bytes === undefined ? 'null' : bytes === 0 ? 'empty' : size(bytes)}), sent unchanged`
  )
}

/** Too large to be stored with each key that is pressed. */
export function isLarge({ key, value, headers }: RecordForm): boolean {
  return [key, value, ...headers.map((each) => each.value)].some(({ text, kept }) => {
    const content = kept ?? { text }
    return ('text' in content ? content.text : content.base64).length > MOST_FIELD_CHARACTERS
  })
}

export function draftsOf(form: RecordForm): RecordDraft[] {
  const { key, value, isTombstone, isLines, partition } = form
  const shared = {
    key: isBlank(key) ? null : contentOf(key),
    headers: form.headers
      .filter((header) => header.name !== '' || !isBlank(header.value))
      .map((header) => [header.name, contentOf(header.value)] as const),
    partition: partition === '' ? null : Number(partition),
    timestamp: null,
  }
  if (isTombstone) return [{ ...shared, value: null }]
  if (!isLines || isHidden(value)) return [{ ...shared, value: contentOf(value) }]
  return linesOf(value).map((text) => ({ ...shared, value: { text } }))
}

export function linesOf({ text }: Entry): string[] {
  return text.split('\n').filter((line) => line.trim() !== '')
}

function isBlank({ text, kept }: Entry): boolean {
  return text === '' && kept === undefined
}

function contentOf({ text, kept }: Entry): Content {
  return kept === undefined ? { text } : kept
}
