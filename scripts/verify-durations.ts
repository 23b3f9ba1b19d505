// Remembers how long each stage of `npm run verify` took, and estimates the stages that have not run.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import path from 'node:path'
import { clock } from './verify-command.ts'

interface StageForm {
  readonly name: string
  readonly form: 'full' | 'short'
}

/** The seconds of each stage's last successful run depend on the machine, not on the clone. */
const LAST = path.join(
  process.env['TEST_CACHE_DIR'] ?? path.join(homedir(), '.cache', 'samsa'),
  'verify-seconds.json',
)
/** A copy of that file from a machine with two cores. */
const TYPICAL = 'scripts/verify-stages/typical-seconds.json'

/** From the most precise to the least. A total has the last mark that any of its stages has. */
const MARKS = {
  '': 'Times without a mark are those of the last run on this machine.',
  '~': '~ is a typical time on two cores.',
  '>': '> is the typical time of the short form (--short). The full form takes longer.',
  '?': '? has never been timed.',
}
type Mark = keyof typeof MARKS

export function lastSeconds(stage: StageForm): number | undefined {
  return read(LAST)[keyOf(stage)]
}

export function keepTime(stage: StageForm, seconds: number): void {
  mkdirSync(path.dirname(LAST), { recursive: true })
  writeFileSync(LAST, `${JSON.stringify({ ...read(LAST), [keyOf(stage)]: seconds }, null, 2)}\n`)
}

/** Returns the text of each stage's duration and of their sum, and the lines that explain it. */
export function durationsOf(stages: readonly StageForm[]): {
  each: string[]
  total: string
  legend: string[]
} {
  const estimates = stages.map(estimate)
  const marks = (Object.keys(MARKS) as Mark[]).filter((one) =>
    estimates.some(({ mark }) => mark === one),
  )
  const sum = estimates.reduce((all, { seconds }) => all + seconds, 0)
  return {
    each: estimates.map(({ mark, seconds }) => (mark === '?' ? mark : mark + clock(seconds))),
    total: (marks.at(-1) ?? '').replace('?', '>') + clock(sum),
    legend: marks.map((mark) => MARKS[mark]),
  }
}

function estimate(stage: StageForm): { mark: Mark; seconds: number } {
  const typical = read(TYPICAL)
  const sources = [
    ['', lastSeconds(stage)],
    ['~', typical[keyOf(stage)]],
    ['>', typical[keyOf({ name: stage.name, form: 'short' })]],
  ] as const
  for (const [mark, seconds] of sources) if (seconds !== undefined) return { mark, seconds }
  return { mark: '?', seconds: 0 }
}

function keyOf({ name, form }: StageForm): string {
  return form === 'full' ? name : `${name} --short`
}

function read(file: string): Readonly<Record<string, number>> {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as Record<string, number>
  } catch {
    return {}
  }
}
