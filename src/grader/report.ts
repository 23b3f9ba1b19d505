// The result of a check, as JSON for autograders and as text for learners.
import { maxOf } from '../../base/arrays.ts'
import { printable, startOf } from '../../base/printable.ts'
import { TERMINAL_COLUMNS, wrapText } from '../../base/wrap.ts'
import { CATALOG } from './catalog.ts'
import type { ReplicaLog } from './course/log-files.ts'
import type { Failure, Reason, RecordPlace } from './failure.ts'

export const SHOWN_OUTPUT_LINES = 25
const LOG_COLUMN_WIDTH = 26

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
  /** Only the stages of the course have the remaining fields. */
  readonly scenario?: string | null
  readonly logs?: readonly ReplicaLog[]
  readonly randomSeed?: number
  readonly scenarios?: readonly ScenarioReport[]
}

export interface ScenarioReport extends Omit<CheckReport, 'timeline' | 'randomSeed' | 'scenarios'> {
  /** The position in its stage, from 1. */
  readonly number: number
  readonly scenario: string
  readonly logs: readonly ReplicaLog[]
  /** With --keep, the folder that has each node's data directory. */
  readonly directory: string | null
}

export function verdictOf(
  failure: Failure | undefined,
): Pick<CheckReport, 'passed' | 'reason' | 'message' | 'hint' | 'id' | 'record'> {
  return {
    passed: failure === undefined,
    reason: failure?.reason ?? null,
    message: failure?.message ?? null,
    hint: failure?.hint ?? null,
    id: failure?.id ?? null,
    record: failure?.record ?? null,
  }
}

/** The verdict comes last, where it stays on the screen. */
export function reportText(report: CheckReport): string {
  const { exercise, events, output, timeline, scenario, logs = [] } = report
  if (report.passed) {
    return `\nPASSED ${exercise} in ${Math.round(report.durationMs / 1000)} s\n${nextStep(exercise)}`
  }
  const failed = report.scenarios?.find(({ passed }) => !passed)
  const sections = [
    output.length > 0
      ? `The last output of your program, by [${scenario ? 'node' : 'instance'}]:\n${output.map((it) => `  ${it}\n`).join('')}`
      : '',
    events.length === 0
      ? ''
      : `What happened last:\n${events.map((event) => wrapIndented(event, '    ')).join('')}`,
    logs.some(({ records }) => records.length > 0) ? logsSideBySide(logs) : '',
    `${labelOf(report)} ${exercise}${scenario ? `: ${scenario}` : ''}\n${wrapIndented(report.message ?? '')}`,
    report.hint ? `Hint:\n${wrapIndented(report.hint)}` : '',
    failed
      ? `To repeat it, add before "--": --scenario ${failed.number} --random-seed ${report.randomSeed}\n`
      : '',
    timeline === null ? '' : `Timeline: ${timeline}\n`,
  ]
  return `\n${sections.filter((section) => section !== '').join('\n')}`
}

/** Lists the result of each scenario, for a check of the whole course or of one scenario. */
export function scoreText({ scenarios = [], randomSeed }: CheckReport): string {
  const lines = scenarios.map((one) => {
    const { exercise, number, scenario, reason, message } = one
    const details = message === null || reason === 'not-run' ? '' : wrapIndented(message)
    return `${labelOf(one)} ${exercise}, scenario ${number}: ${scenario}\n${details}`
  })
  const score = scenarios.filter(({ passed }) => passed).length
  const notRun = scenarios.filter(({ reason }) => reason === 'not-run')
  const rest = notRun.length > 0 ? `Not run: ${notRun.length}. ${notRun[0]!.message}\n` : ''
  const first = scenarios.find(({ passed }) => !passed)
  const next =
    first && first.reason !== 'interrupted'
      ? `For details of the first failure, check ${first.exercise} with --scenario ${first.number}.\n`
      : ''
  return `\n${lines.join('')}\nScenarios passed: ${score} of ${scenarios.length}, with --random-seed ${randomSeed}\n${rest}${next}`
}

export function wasInterrupted(report: CheckReport): boolean {
  return (report.scenarios ?? [report]).some(({ reason }) => reason === 'interrupted')
}

function labelOf({ passed, reason }: Pick<CheckReport, 'passed' | 'reason'>): string {
  if (passed) return 'PASSED'
  if (reason === 'not-run') return 'NOT RUN'
  return reason === 'interrupted' ? 'STOPPED' : 'FAILED'
}

function nextStep(passed: string): string {
  const next = CATALOG[CATALOG.findIndex(({ name }) => name === passed) + 1]
  if (next === undefined) return ''
  if ('stage' in next && next.stage > 1) {
    return `Next: read course/${next.chapter}, and continue with the same code.\n`
  }
  return `Next: samsa exercise start ${next.name} --language LANGUAGE\n`
}

export function logsSideBySide(logs: readonly ReplicaLog[]): string {
  const columns = logs.map(({ nodeId, isLeader, isInSync, isRunning, records }) => [
    `Node ${nodeId}: ${isLeader ? 'leader' : isInSync ? 'in ISR' : 'not in ISR'}${isRunning ? '' : ', down'}`,
    ...records.map(({ offset, value, leaderEpoch }) => {
      const text = `${offset}: ${printable(value)}`
      const epoch = leaderEpoch < 0 ? '' : ` (epoch ${leaderEpoch})`
      const room = LOG_COLUMN_WIDTH - epoch.length - 2
      return (text.length > room ? `${startOf(text, room - 1)}…` : text) + epoch
    }),
  ])
  const rows = Array.from({ length: maxOf(columns.map(({ length }) => length)) }, (_, row) =>
    columns.map((cells) => (cells[row] ?? '').padEnd(LOG_COLUMN_WIDTH)).join(''),
  )
  return `The records in the files, by offset:\n${rows.map((row) => `  ${row.trimEnd()}\n`).join('')}`
}

/** Wraps a text that may quote the program's records. `margin` precedes all lines but the first. */
export function wrapIndented(text: string, margin = '  '): string {
  return `  ${wrapText(printable(text), TERMINAL_COLUMNS - margin.length).join(`\n${margin}`)}\n`
}
