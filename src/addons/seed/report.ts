// What applying a seed has changed, and what still differs from the seed.
import { plural } from '../../../base/number-text.ts'
import { printable } from '../../../base/printable.ts'

export interface SeedChange {
  readonly kind: 'topic' | 'records' | 'partitions' | 'config' | 'schema' | 'offsets' | 'access'
  readonly message: string
}

export interface SeedReport {
  readonly changes: readonly SeedChange[]
  /** One sentence for each topic or subject that only a deletion could return to the seed. */
  readonly differences: readonly string[]
}

export interface SeedResult extends SeedReport {
  readonly createdTopics: number
  readonly writtenRecords: number
  /** The topics whose seed records were skipped, usually because they already had records. */
  readonly keptTopics: readonly string[]
}

/** Above this number of changes, new topics and records are only counted. */
const MAX_LISTED_CHANGES = 20
const MAX_LISTED_DIFFERENCES = 10

/** Returns a line for each change. */
export function changeLines({ changes, createdTopics, writtenRecords }: SeedResult): string[] {
  const lines = (listed: readonly SeedChange[]) => listed.map(({ message }) => printable(message))
  const others = changes.filter(({ kind }) => kind !== 'topic' && kind !== 'records')
  if (changes.length <= MAX_LISTED_CHANGES || others.length === changes.length)
    return lines(changes)
  const total = `Created ${plural(createdTopics, 'topic')} and wrote ${plural(writtenRecords, 'record')}`
  return [total, ...lines(others)]
}

/** `deletion` is the advice for the differences that `alterCommands` leave. It may be empty. */
export function differencesWarning(
  differences: readonly string[],
  alterCommands: readonly string[],
  deletion: string,
): string {
  const listed = differences.slice(0, MAX_LISTED_DIFFERENCES).map(printable)
  const omitted = differences.length - listed.length
  const more = omitted > 0 ? [`There ${omitted === 1 ? 'is' : 'are'} ${omitted} more.`] : []
  const remedies = alterCommands
    .slice(0, MAX_LISTED_DIFFERENCES)
    .map((command) => `To change the topic and keep its records, run '${printable(command)}'.`)
    .concat(deletion === '' ? [] : deletion)
  const parts = [...listed, ...more, ...remedies]
  return parts.join(parts.length === 2 ? ' ' : '\n  ')
}
