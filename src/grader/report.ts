// The result of a check, as JSON for autograders and as text for learners.
import { printable } from '../../base/printable.ts'
import { TERMINAL_COLUMNS, wrapped } from '../../base/wrap.ts'
import { EXERCISES } from './catalog.ts'
import type { Reason, RecordPlace } from './failure.ts'

/** The output of --json. docs/guides/exercises.md describes the fields. */
export interface CheckReport {
  readonly exercise: string
  readonly passed: boolean
  readonly reason: Reason | null
  readonly message: string | null
  readonly hint: string | null
  readonly id: string | null
  readonly record: RecordPlace | null
  readonly events: readonly string[]
  readonly output: readonly string[]
  readonly timeline: string | null
  readonly durationMs: number
}

/** The verdict comes last, where it stays on the screen. */
export function reportText(report: CheckReport): string {
  const { exercise, events, output, timeline } = report
  if (report.passed) {
    const next = EXERCISES[EXERCISES.findIndex(({ name }) => name === exercise) + 1]
    const onward = next ? `Next: samsa exercise start ${next.name} --language LANGUAGE\n` : ''
    return `\nPASSED ${exercise} in ${Math.round(report.durationMs / 1000)} s\n${onward}`
  }
  const sections = [
    output.length > 0
      ? `The last output of your program, by [instance]:\n${output.map((it) => `  ${it}\n`).join('')}`
      : '',
    `What happened last:\n${events.map((event) => indented(event, '    ')).join('')}`,
    `FAILED ${exercise}\n${indented(report.message ?? '')}`,
    `Hint:\n${indented(report.hint ?? '')}`,
    timeline === null ? '' : `Timeline: ${timeline}\n`,
  ]
  return `\n${sections.filter((section) => section !== '').join('\n')}`
}

/** Wraps a text that may quote the program's records. `margin` precedes all lines but the first. */
export function indented(text: string, margin = '  '): string {
  return `  ${wrapped(printable(text), TERMINAL_COLUMNS - margin.length).join(`\n${margin}`)}\n`
}
