// A finding is a probable bug in an application, detected from its requests. The detectors are in
// src/diagnostics/findings, and docs/reference/findings.md describes their rules.
import {
  type FINDING_KINDS,
  type LENIENCY_KINDS,
  STRICT_WARNING_KINDS,
  type WARNING_KINDS,
} from '../../base/finding-kinds.ts'
import { printable } from '../../base/printable.ts'
import { TERMINAL_COLUMNS, wrapText } from '../../base/wrap.ts'

export type FindingKind = (typeof FINDING_KINDS)[number]

/** A probable bug in an application, detected from its requests. */
export interface Finding {
  readonly kind: FindingKind
  /** What happened. The wording may change between releases. */
  readonly message: string
  /**
   * Advice on what to change. It names the settings of the client's library, if the library was
   * recognized.
   */
  readonly fix: string
  /** The ID of the client to change. It is empty if the client sent none. */
  readonly clientId: string
  readonly group?: string
  readonly topic?: string
  readonly partition?: number
  readonly offset?: number
  /** When it happened, in milliseconds since the epoch. Advancing a test's clock has no effect. */
  readonly timestamp: number
}

export type WarningKind = (typeof WARNING_KINDS)[number]

/**
 * A possible bug with weaker evidence than a finding. Warnings are kept apart from findings, and
 * fail at most `samsa run --strict`.
 */
export interface Warning extends Omit<Finding, 'kind'> {
  readonly kind: WarningKind | (typeof LENIENCY_KINDS)[number]
}

/** Returns false for the warnings about behaviour that an application may intend. */
export function failsStrictRun({ kind }: Warning): boolean {
  return STRICT_WARNING_KINDS.some((one) => one === kind)
}

export const MAX_FINDINGS = 100

/** Keeps the first finding for each kind, client, group and topic, up to `max` in total. */
export function distinctFindings<Found extends Finding | Warning>(
  findings: Iterable<Found>,
  max = MAX_FINDINGS,
): Found[] {
  const distinct = new Map<string, Found>()
  for (const finding of findings) {
    const key = JSON.stringify([finding.kind, finding.clientId, finding.group, finding.topic])
    if (!distinct.has(key) && distinct.size < max) distinct.set(key, finding)
  }
  return [...distinct.values()]
}

/** Like `distinctFindings`, for warnings. */
export function distinctWarnings(warnings: Iterable<Warning>): Warning[] {
  return distinctFindings(warnings)
}

/**
 * Formats a finding for an 80-column terminal, without a final line break. Every line starts with
 * `indent`. Control characters in names and keys are escaped.
 */
export function formatFinding({ kind, message, fix }: Finding | Warning, indent = '  '): string {
  const width = TERMINAL_COLUMNS - indent.length - 2
  const details = [message, `Fix: ${fix}`].flatMap((text) => wrapText(printable(text), width))
  return [kind, ...details.map((line) => `  ${line}`)].map((line) => indent + line).join('\n')
}
