// Translates the options and operands of a command line with the rows of its job.
import { Draft, type Job, type OptionSpelling } from './job.ts'
import { CONNECTION } from './table.ts'

export interface OwnOption {
  readonly name: string
  readonly kind: 'flag' | 'value' | 'optional'
}

/** The options that Samsa's command accepts, by each of their names with dashes. */
export type OwnOptions = ReadonlyMap<string, OwnOption>

interface Translation {
  readonly job: Job
  readonly own: OwnOptions
  readonly draft: Draft
  readonly words: readonly string[]
}

/** An option as it was typed. `next` is its inline value, or else the following word. */
interface Typed {
  readonly name: string
  readonly next: string | undefined
  readonly isInline: boolean
}

export function isOption(word: string): boolean {
  return /^-[^\d]/.test(word)
}

export function translate(job: Job, own: OwnOptions, words: readonly string[]): Draft {
  const draft = new Draft(job.command ?? '')
  const translation = { job, own, draft, words }
  const queue = [...words]
  let followsCredentials = false
  let followsPassword = false
  for (let word = queue.shift(); word !== undefined; word = queue.shift()) {
    // The words of a child command are not Samsa's to correct or to repeat.
    if (word === '--' || (job.command === 'run' && !isOption(word))) {
      draft.isCertain = false
      break
    }
    // This may be the second word of an unquoted password.
    if (!isOption(word) && followsPassword) draft.isCertain = false
    followsPassword = isOption(word) && `${word} ${queue[0]}`.includes('pass')
    if (isOption(word)) takeOption(translation, word, queue)
    else if (job.surplus?.test(word)) draft.isForeign = true
    else {
      draft.operands.push(word)
      if (draft.marks.has('credentials')) followsCredentials = true
    }
  }
  // An operand among several may be the rest of an unquoted password.
  if (followsCredentials && draft.operands.length > 1) draft.isCertain = false
  job.finish?.(draft)
  return draft
}

/** Takes one option, and removes its value from `queue`. */
function takeOption(translation: Translation, word: string, queue: string[]): void {
  const isLong = word.startsWith('--') || rowsNamed(translation.job.options, word).length > 0
  const [, name = word, rest] = (isLong ? /^([^=]+)(?:=(.*))?$/s : /^(-.)(.+)?$/s).exec(word) ?? []
  const typed = { name, next: rest ?? queue[0], isInline: rest !== undefined }
  const tookValue = applyOption(translation, typed)
  if (tookValue === undefined) {
    translation.draft.unknown.push(name)
    translation.draft.isCertain = false
  } else if (tookValue) {
    if (rest === undefined) queue.shift()
  } else if (rest !== undefined) {
    // A flag may lead a group of short options, as in -qe.
    if (isLong) translation.draft.isCertain &&= rest === 'true'
    else queue.unshift(`-${rest}`)
  }
}

/** Returns whether the option took a value, or undefined if it is unknown. */
function applyOption({ job, own, draft, words }: Translation, typed: Typed): boolean | undefined {
  const { name, next } = typed
  const native = own.get(name)
  const shared = native === undefined && own.has('--bootstrap-server') ? CONNECTION : []
  const row = [...rowsNamed(job.options, name), ...rowsNamed(shared, name)].find(
    (each) => fits(each, typed) && !words.some((word) => word.split('=')[0] === each.unless),
  )
  if (row !== undefined) {
    applyRow(draft, row, typed, own)
    return row.value !== undefined
  }
  if (native === undefined) return undefined
  const takesValue = native.kind !== 'flag' && hasValue(typed)
  if (native.kind === 'value' && !takesValue) draft.isCertain = false
  draft.add(native.name, takesValue ? next : undefined)
  return takesValue
}

function rowsNamed(rows: readonly OptionSpelling[] = [], name: string): OptionSpelling[] {
  return rows.filter(({ names }) => names.split(' ').includes(name))
}

function hasValue({ next, isInline }: Typed): boolean {
  return next !== undefined && (isInline || !isOption(next))
}

function fits({ value, isBare }: OptionSpelling, typed: Typed): boolean {
  if (value === undefined) return !(isBare && hasValue(typed))
  // A password can start with a dash, and must not be read as a group of options.
  return (hasValue(typed) || typed.name.endsWith('password')) && value.test(typed.next ?? '')
}

function applyRow(draft: Draft, row: OptionSpelling, typed: Typed, own: OwnOptions): void {
  if (!row.isAmbiguous) draft.isForeign = true
  if (row.mark) draft.marks.add(row.mark)
  if (row.note) draft.notes.add(row.note)
  const words = replacementOf(row, typed.next ?? '')
  if (words === undefined) {
    draft.isCertain = false
    if (!row.note) draft.renames.add(`Omit ${typed.name} where it configures a container.`)
    return
  }
  const [first, second = ''] = words
  if (first === '<' || first === '|') {
    draft.isCertain &&= draft.input === undefined
    draft.input = [first, second]
    draft.renames.add(`Instead of ${typed.name}, write the records to standard input.`)
    return
  }
  if (first === undefined) {
    if (row.mark === 'keys') draft.renames.add(`Instead of ${typed.name}, pass --key-separator.`)
    else if (!row.note) draft.renames.add(`Omit ${typed.name}.`)
  } else if (own.has(first)) draft.renames.add(`Instead of ${typed.name}, pass ${first}.`)
  else draft.renames.add(`Pass the name without ${typed.name}.`)
  for (let i = 0; i < words.length; i++) {
    const option = own.get(words[i]!)
    if (option === undefined) draft.operands.push(words[i]!)
    else draft.add(option.name, option.kind === 'flag' ? undefined : words[++i])
  }
}

function replacementOf({ to, value }: OptionSpelling, text: string): readonly string[] | undefined {
  if (typeof to !== 'string') return to?.(text)
  const groups = value?.exec(text) ?? []
  const words = to.split(' ').filter((word) => word !== '')
  return words.map((word) => word.replaceAll(/\$(\d)/g, (_, i: string) => groups[Number(i)] ?? ''))
}
