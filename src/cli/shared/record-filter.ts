// The option --filter applies the console's search to decoded records. It reports the progress
// of a long scan, and the likely cause if nothing matches.
import { formatCount } from '../../../base/number-text.ts'
import { printableLines } from '../../../base/printable.ts'
import type { RecordMatcher } from '../../addons/record-search/matcher.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { CommandContext } from './context.ts'
import type { ShownRecord } from './record-reader.ts'

export const FILTER_OPTIONS = {
  filter: {
    type: 'string',
    value: 'FILTER',
    brief: 'Print only records that match a text or an expression',
    doc:
      'Print only records that contain this text, or that match this expression, such as ' +
      '"value.amount > 100". --max then counts matches',
  },
  'filter-as': {
    type: 'string',
    value: 'KIND',
    brief: 'Read FILTER as text or expression (default: detected)',
    doc: 'Read FILTER as text or as an expression (default: detected, as in the console)',
  },
} as const

const PROGRESS_INTERVAL_MS = 2000
/** While following, fewer records than this per interval are live traffic, and not a long scan. */
const MIN_FOLLOWED_RECORDS = 10_000

/** Returns undefined without --filter. Rejects with StartFailure. */
export async function parseFilter(
  context: CommandContext,
  options: Readonly<Partial<Record<keyof typeof FILTER_OPTIONS, string | undefined>>>,
  follow: boolean,
): Promise<Filter | undefined> {
  const { filter: text, 'filter-as': chosen } = options
  if (text === undefined) {
    if (chosen !== undefined) throw usageFailure('--filter-as requires --filter.')
    return undefined
  }
  if (text === '') throw usageFailure('The value of --filter must not be empty.')
  const search = await import('../../addons/record-search/bundled-search.ts')
  const kind = chosen ?? search.kindOf(text)
  if (kind !== 'text' && kind !== 'expression') {
    throw usageFailure(`Invalid value '${kind}' for --filter-as: expected text or expression.`)
  }
  try {
    const matcher = search.recordMatcher({ [kind]: text })
    const mayBeMisread = kind === 'text' && chosen === undefined && search.mayBeExpression(text)
    return new Filter(context, matcher, { follow, mayBeMisread })
  } catch (error) {
    if (!(error instanceof search.InvalidSearch)) throw error
    const isGuess = chosen === undefined && kind === 'expression'
    const advice = isGuess ? ' To search for it as text, add --filter-as text.' : ''
    throw usageFailure(error.message + advice)
  }
}

interface FilterOptions {
  readonly follow: boolean
  /** Whether the filter is searched as text, although it resembles an expression. */
  readonly mayBeMisread: boolean
}

export class Filter {
  readonly #context: CommandContext
  readonly #matcher: RecordMatcher
  readonly #options: FilterOptions
  #scanned = 0
  #matched = 0
  #intervalStart: { readonly atMs: number; readonly scanned: number }
  #hintTimer: { cancel(): void } | undefined
  #hasHinted = false
  #shownDoubts: readonly string[] = []

  constructor(context: CommandContext, matcher: RecordMatcher, options: FilterOptions) {
    this.#context = context
    this.#matcher = matcher
    this.#options = options
    this.#intervalStart = { atMs: context.clock.monotonic(), scanned: 0 }
  }

  get mayBacktrack(): boolean {
    return this.#matcher.mayBacktrack
  }

  get readsKey(): boolean {
    return this.#matcher.readsKey
  }

  /** Returns the fields of the expression that no record has had. */
  unknownFields(): string[] {
    return this.#matcher.unknown()
  }

  matches(record: ShownRecord): boolean {
    const { decoded } = record
    const isMatch = this.#matcher.matches(
      record,
      decoded && ((part) => decoded[part] && { text: decoded[part].json, isJson: true }),
    )
    this.#scanned++
    if (isMatch) this.#matched++
    return isMatch
  }

  /** Call this after each batch of records. */
  showProgress(): void {
    const { clock, isErrorTerminal } = this.#context
    const { follow } = this.#options
    const nowMs = clock.monotonic()
    if (follow)
      this.#hintTimer ??= clock.at(nowMs + PROGRESS_INTERVAL_MS, () => this.#explainWait())
    const { atMs, scanned } = this.#intervalStart
    if (!isErrorTerminal || nowMs - atMs < PROGRESS_INTERVAL_MS) return
    this.#intervalStart = { atMs: nowMs, scanned: this.#scanned }
    if (follow && this.#scanned - scanned < MIN_FOLLOWED_RECORDS) return
    this.#context.error(`${this.#counts()} so far\n`)
  }

  cancelExplanation(): void {
    this.#hintTimer?.cancel()
  }

  finish(): void {
    if (this.#context.isErrorTerminal) this.#context.error(`${this.#counts()}\n`)
    this.#showHint()
  }

  #counts(): string {
    const records = this.#scanned === 1 ? 'record' : 'records'
    return `${formatCount(this.#matched)} of ${formatCount(this.#scanned)} ${records} matched`
  }

  #explainWait(): void {
    this.#showHint()
    if (this.#hasHinted || this.#matched > 0) return
    this.#context.error(`${this.#counts()} so far. Waiting for a match until Ctrl-C.\n`)
  }

  #showHint(): void {
    const doubts = this.#matcher.doubts?.() ?? []
    for (const doubt of doubts.filter((one) => !this.#shownDoubts.includes(one)))
      this.#context.error(`samsa: ${printableLines(doubt)}\n`)
    this.#shownDoubts = doubts
    const hint = this.#hasHinted || this.#scanned === 0 ? undefined : this.#hint()
    if (hint === undefined) return
    this.#hasHinted = true
    this.#context.error(`samsa: ${printableLines(hint)}\n`)
  }

  #hint(): string | undefined {
    const unknown = this.#matcher.unknown()
    if (unknown.length > 0) return `None of the scanned records has ${unknown.join(' or ')}.`
    if (this.#matched > 0 || !this.#options.mayBeMisread) return undefined
    return (
      'The filter was searched as text. In an expression, a field starts with value, key or ' +
      'headers, as in "value.amount > 100".'
    )
  }
}
