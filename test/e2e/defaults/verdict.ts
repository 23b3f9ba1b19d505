// Decides whether Samsa's outcomes differ from Apache Kafka's, and whether a shortcut explains it.
import type { Outcome } from './cell.ts'
import type { Client } from './clients.ts'
import { KNOWN_DIFFERENCES, type KnownDifference } from './known-differences.ts'
import type { Mode } from './targets.ts'

export interface Comparison {
  readonly scenario: string
  readonly client: Client
  readonly mode: Mode
  readonly kafka: readonly Outcome[]
  readonly samsa: readonly Outcome[]
}

export interface Verdict {
  /** `undecided` needs another run. `unrepeated` is an unexplained difference in only one run. */
  readonly kind: 'same' | 'known' | 'unrepeated' | 'different' | 'undecided'
  readonly details: string
  readonly known: readonly KnownDifference[]
}

export function judge(comparison: Comparison, table = KNOWN_DIFFERENCES): Verdict {
  const { scenario, client, mode, kafka, samsa } = comparison
  if (kafka.length < 2 || samsa.length === 0)
    return { kind: 'undecided', details: 'too many cells were discarded', known: [] }
  const entries = table.filter(
    (one) =>
      one.scenario === scenario &&
      one.modes.includes(mode) &&
      (one.clients?.includes(client) ?? true),
  )
  // A value is a difference only if Apache Kafka never produced it.
  const differences = samsa.flatMap((outcome) =>
    Object.entries(outcome)
      .filter(([field, value]) => kafka.every((other) => other[field] !== value))
      .map(([field, value]) => ({
        field,
        entry: entries.find((one) => one.samsa[field] === value),
      })),
  )
  const details = [...new Set(differences.map(({ field }) => field))]
    .map((field) => `${field} ${valuesOf(samsa, field)} (Kafka: ${valuesOf(kafka, field)})`)
    .join('; ')
  const known = [...new Set(differences.flatMap(({ entry }) => entry ?? []))]
  const unexplained = differences.filter(({ entry }) => !entry).map(({ field }) => field)
  if (unexplained.length === 0) return { kind: known.length > 0 ? 'known' : 'same', details, known }
  if (samsa.length === 1) return { kind: 'undecided', details, known }
  const isRepeated = new Set(unexplained).size < unexplained.length
  return { kind: isRepeated ? 'different' : 'unrepeated', details, known }
}

/** Describes the fields in which the outcomes disagree. Returns '' if there are none. */
export function variationOf(outcomes: readonly Outcome[]): string {
  return Object.keys(outcomes[0] ?? {})
    .filter((field) => outcomes.some((outcome) => outcome[field] !== outcomes[0]![field]))
    .map((field) => `${field} ${valuesOf(outcomes, field)}`)
    .join('; ')
}

function valuesOf(outcomes: readonly Outcome[], field: string): string {
  return outcomes.map((outcome) => outcome[field]).join(' ')
}
