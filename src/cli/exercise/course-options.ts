// The options of `samsa exercise check` that apply only to the stages of the course.
import type { Random } from '../../../base/random.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { CourseOptions } from '../../grader/course/check.ts'
import { type Stage, STAGES } from '../../grader/course/stages.ts'

export const COURSE = { name: 'broker', title: 'All stages of the course' } as const
const MAX_SEED = 2 ** 32 - 1

interface Options {
  readonly scenario?: string | undefined
  readonly 'random-seed'?: string | undefined
  readonly keep: boolean
}

/** Throws StartFailure for an invalid value. */
export function courseOptions(
  stages: readonly Stage[],
  options: Options,
  random: Random,
): Pick<CourseOptions, 'scenario' | 'randomSeed' | 'keepsFiles'> {
  const { scenario, 'random-seed': seed = String(random.uint32()), keep } = options
  if (!/^\d+$/.test(seed) || Number(seed) > MAX_SEED) {
    throw usageFailure(
      `Invalid value '${seed}' for --random-seed: expected an integer from 0 to ${MAX_SEED}.`,
    )
  }
  return {
    scenario: scenario === undefined ? undefined : titleOf(stages, scenario),
    randomSeed: Number(seed),
    keepsFiles: keep,
  }
}

/** Throws StartFailure for an invalid value of --through. */
export function stagesThrough(last: string | undefined): readonly Stage[] {
  if (last === undefined) return STAGES
  if (STAGES.some(({ stage }) => String(stage) === last)) return STAGES.slice(0, Number(last))
  throw usageFailure(
    `Invalid value '${last}' for --through: expected a stage from 1 to ${STAGES.length}.`,
  )
}

export function rejectCourseOptions(options: Options): void {
  const given = (['scenario', 'random-seed', 'keep'] as const).find(
    (name) => (options[name] ?? false) !== false,
  )
  if (given === undefined) return
  throw usageFailure(`--${given} applies only to the check of a broker, such as broker-2.`)
}

function titleOf(stages: readonly Stage[], wanted: string): string {
  if (stages.length > 1) throw usageFailure('--scenario needs one stage, such as broker-2.')
  const titles = Object.keys(stages[0]!.scenarios)
  const found = titles.filter(
    (title, i) => String(i + 1) === wanted || title.toLowerCase().includes(wanted.toLowerCase()),
  )
  if (found.length === 1) return found[0]!
  const list = titles.map((title, i) => `\n  ${i + 1}  ${title}`).join('')
  const matches = found.length === 0 ? 'no scenario' : `${found.length} scenarios`
  throw usageFailure(`--scenario '${wanted}' matches ${matches}. Choose a number:${list}`)
}
