// `samsa exercise check` plays an exercise's scenario against the learner's program.
import { isError } from '../../base/built-in-types.ts'
import type { Exercise } from './catalog.ts'
import { startCheckBroker } from './check-broker.ts'
import type { GraderContext } from './context.ts'
import { CheckFailure, type Failure, INTERRUPTED } from './failure.ts'
import { interruptible } from './interruptible.ts'
import { type CheckReport, SHOWN_OUTPUT_LINES, verdictOf } from './report.ts'
import { Interrupted, Trial, type TrialOptions } from './trial.ts'

const SHOWN_EVENTS = 10

export interface CheckOptions extends TrialOptions {
  /** The file for the timeline of a failed check. */
  readonly timeline: string
}

/**
 * Resolves when all processes of the program are gone, also after Ctrl-C. Rejects with StartFailure
 * if the command cannot be started.
 */
export function checkExercise(
  context: GraderContext,
  exercise: Exercise,
  options: CheckOptions,
): Promise<CheckReport> {
  const startedAt = context.clock.monotonic()
  const output: string[] = []
  const print = (line: string): void => {
    options.print(line)
    if (output.push(line) > SHOWN_OUTPUT_LINES) output.shift()
  }
  return interruptible(context, async (signal) => {
    const broker = await startCheckBroker(exercise.topics)
    const trial = new Trial(context, broker, { ...options, print }, signal)
    try {
      const failure = await runScenario(exercise, trial)
      const events = failure ? relevantEvents(trial.events, failure.id) : []
      await trial.end()
      // A stopped check must not overwrite the timeline of an earlier failure.
      const hasTimeline = failure !== undefined && failure !== INTERRUPTED
      return {
        exercise: exercise.name,
        ...verdictOf(failure),
        events,
        output: failure ? output : [],
        timeline: hasTimeline ? await saveTimeline(trial, exercise, failure, options) : null,
        durationMs: Math.round(context.clock.monotonic() - startedAt),
      }
    } finally {
      await trial.end()
      await broker.kafka.stop()
    }
  })
}

async function runScenario({ scenario }: Exercise, trial: Trial): Promise<Failure | undefined> {
  try {
    await scenario(trial)
    // Reports a failure that came to light together with the last awaited event.
    await trial.within(0, () => true)
    return undefined
  } catch (error) {
    if (error instanceof Interrupted) return INTERRUPTED
    if (error instanceof CheckFailure) return error.failure
    throw error
  }
}

/** Returns the last events, after the earlier ones that mention the failure's record. */
function relevantEvents(events: readonly string[], id: string | undefined): string[] {
  const earlier = events.slice(0, -SHOWN_EVENTS)
  const about = earlier.filter((event) => id !== undefined && event.split(/[^\w-]+/).includes(id))
  const gap = about.length > 0 && about.at(-1) !== earlier.at(-1) ? ['...'] : []
  return [...about.slice(-SHOWN_EVENTS), ...gap, ...events.slice(-SHOWN_EVENTS)]
}

/** Returns null if the timeline would be empty or cannot be written. The verdict stands anyway. */
async function saveTimeline(
  trial: Trial,
  { name }: Exercise,
  { message: summary, record }: Failure,
  { timeline: file, report }: CheckOptions,
): Promise<string | null> {
  if (!trial.hasHadRequests) return null
  try {
    const title = `Exercise ${name}`
    return await trial.broker.kafka.trace.save({ title, summary, file, ...(record && { record }) })
  } catch (error) {
    if (!isError(error)) throw error
    report(`The timeline was not saved: ${error.message}`)
    return null
  }
}
