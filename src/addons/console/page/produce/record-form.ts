// The state of the produce form and its conversion to records. An input field cannot hold every
// possible key or value, so the original content of a resent record is kept separately until the
// user edits the field.
import { looksBinary } from '../../binary-content.ts'
import type {
  Content,
  Decoded,
  Decoders,
  Encoder,
  Encoders,
  RecordDraft,
  FullRecord,
} from '../../contract.ts'
import { byteLengthOf, size } from '../format.ts'

export interface Entry {
  /** The text in the input field. */
  readonly text: string
  /**
   * The original content of a resent record. If present, it is sent instead of `text`, unless the
   * text is split into one record per line.
   */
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
  /** Whether `partition` is that of a resent record, as opposed to one that the user has chosen. */
  readonly isPartitionKept?: boolean
  readonly isTombstone: boolean
  /** If true, each line of the value becomes a separate record. */
  readonly isLines: boolean
  /** The key of each line, after samples were generated. It applies while `key` is blank. */
  readonly lineKeys?: readonly Content[]
  /** The encoders that were chosen explicitly. See `encoderOf` for the defaults. */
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

/**
 * The longest text that is put into an input field. A browser can take minutes to lay out megabytes
 * of text.
 */
const MAX_FIELD_CHARACTERS = 50_000

export function formOf(
  {
    key,
    value,
    headers,
    partition,
    decoded = {},
  }: Pick<FullRecord, 'key' | 'value' | 'headers' | 'decoded'> & { readonly partition?: number },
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
    // The original producer may hash keys differently, as librdkafka does.
    ...(partition !== undefined && { partition: String(partition), isPartitionKept: true }),
    isTombstone: value === null,
    encoders: {
      ...(key !== null && { key: encoderLike('key') }),
      ...(value !== null && { value: encoderLike('value') }),
    },
  }
}

/** Applies an edit. A resent record's partition is kept only as long as its key is unchanged. */
export function applyEdit(form: RecordForm, changes: Partial<RecordForm>): RecordForm {
  const next = { ...form, ...changes }
  if (form.lineKeys !== undefined && changes.lineKeys === undefined) {
    // A key follows its line when lines are moved, and stays when the line is edited in place.
    const before = linesOf(form.value)
    next.lineKeys = linesOf(next.value).map((line, i, { length }) => {
      const at = before[i] === line ? i : before.indexOf(line)
      return form.lineKeys![at < 0 && length === before.length ? i : at] ?? null
    })
  }
  if (form.isPartitionKept !== true) return next
  if (next.partition !== form.partition) return { ...next, isPartitionKept: false }
  return next.key === form.key ? next : { ...next, partition: '', isPartitionKept: false }
}

const TEXT = { as: 'text' } as const

/** Returns the edit that goes with a new target topic, whose schemas then encode plain text. */
export function forOtherTopic({ encoders = {} }: RecordForm): Partial<RecordForm> {
  const own = Object.entries(encoders).filter(([, encoder]) => encoder?.as !== 'text')
  return { partition: '', encoders: Object.fromEntries(own) }
}

/** The information from which a topic's default encoders are derived. */
export interface TopicFormats {
  readonly topic: string
  readonly decoders: Decoders
  readonly subjects: readonly string[]
}

/**
 * Returns the chosen encoder. The fallbacks are the topic's decoder, then the subject TOPIC-key or
 * TOPIC-value, then plain text.
 */
export function encoderOf(form: RecordForm, part: 'key' | 'value', formats: TopicFormats): Encoder {
  const subject = `${formats.topic}-${part}`
  const usual = formats.subjects.includes(subject) ? ({ as: 'registry', subject } as const) : TEXT
  return form.encoders?.[part] ?? formats.decoders[part] ?? usual
}

/**
 * Returns the encoders for the key and the value. Plain text needs none, and neither does a resent
 * record's original content, unless it is text that goes to another topic.
 */
export function encodersOf(form: RecordForm, formats: TopicFormats): Encoders {
  const isText = (part: 'key' | 'value'): boolean =>
    form[part].kept === undefined || (form.encoders?.[part] === undefined && !isHidden(form[part]))
  const isTyped = {
    key: isText('key'),
    value: isText('value') || (form.isLines && !isHidden(form.value)),
  }
  const all = (['key', 'value'] as const).map(
    (part) => [part, encoderOf(form, part, formats)] as const,
  )
  return Object.fromEntries(all.filter(([part, { as }]) => isTyped[part] && as !== 'text'))
}

/**
 * Changes the encoder of the key or the value. The visible text is then serialized again instead of
 * sending the original bytes.
 */
export function withEncoder(form: RecordForm, part: 'key' | 'value', encoder: Encoder): RecordForm {
  const entry = isHidden(form[part]) ? form[part] : { text: form[part].text }
  return { ...form, [part]: entry, encoders: { ...form.encoders, [part]: encoder } }
}

/**
 * Creates the field state for existing content. The text is empty if the field cannot show it, for
 * example because a single-line input would drop its line breaks. Otherwise line breaks become LF,
 * as in a textarea.
 */
function entryOf(kept: Content, field: 'line' | 'lines', decoded?: Decoded): Entry {
  const shown = decoded ?? kept
  const text = shown !== null && 'text' in shown ? shown.text : ''
  if (text.length > MAX_FIELD_CHARACTERS || looksBinary(text)) return { text: '', kept }
  if (field === 'line' && /[\r\n]/.test(text)) return { text: '', kept }
  return { text: text.replaceAll(/\r\n?/g, '\n'), kept }
}

/**
 * Whether the entry keeps its original content while its field is empty, for example because the
 * content is binary, too long or null.
 */
export function isHidden({ text, kept }: Entry): boolean {
  return kept !== undefined && text === ''
}

/** Returns the placeholder for a field whose original content is hidden. */
export function hintOf(entry: Entry): string | undefined {
  const { kept } = entry
  if (kept === undefined || !isHidden(entry)) return undefined
  const bytes = kept === null ? undefined : byteLengthOf(kept)
  return (
    'Original content ' +
    `(${bytes === undefined ? 'null' : bytes === 0 ? 'empty' : size(bytes)}), sent unchanged`
  )
}

/** Returns whether the form is too large to save on every keystroke. */
export function isLarge({ key, value, headers }: RecordForm): boolean {
  return [key, value, ...headers.map((each) => each.value)].some(({ text, kept }) => {
    const content = kept ?? { text }
    return ('text' in content ? content.text : content.base64).length > MAX_FIELD_CHARACTERS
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
  const keyOf = (line: number): Content => shared.key ?? form.lineKeys?.[line] ?? null
  return linesOf(value).map((text, i) => ({ ...shared, key: keyOf(i), value: { text } }))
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
