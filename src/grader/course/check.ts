// `samsa exercise check` plays scenarios of the course against a student's broker.
import { seededRandom } from '../../../base/random.ts'
import type { GraderContext } from '../context.ts'
import { CheckFailure, type Failure, INTERRUPTED } from '../failure.ts'
import { interruptible } from '../interruptible.ts'
import { type CheckReport, type ScenarioReport, SHOWN_OUTPUT_LINES, verdictOf } from '../report.ts'
import { Interrupted, type TrialOptions } from '../trial.ts'
import { Cluster } from './cluster.ts'
import { replicaLogs } from './log-files.ts'
import { Orders } from './orders.ts'
import { noHint } from './rule.ts'
import { Run } from './run.ts'
import { STRESS, STRESS_FILES } from './scenarios/stress.ts'
import type { Stage } from './stages.ts'

/** The limits for one scenario. A correct broker needs less than a hundredth of each. */
const MAX_OUTPUT_LINES = 100_000
const MAX_LINK_TRAFFIC = 20_000
/** A stress scenario sends thousands of requests, and a broker may log each of them. */
const STRESS_LIMIT_FACTOR = 20
/** Followers keep polling and retrying while a node is paused in a debugger. */
const IDLE_LINK_TRAFFIC_PER_MS = 0.1
const SHOWN_STRESS_EVENTS = 6
const PROGRESS_MS = 10_000
const NO_DETAILS = { events: [], output: [], logs: [], directory: null } as const

export interface CourseOptions extends TrialOptions {
  readonly randomSeed: number
  readonly keepsFiles: boolean
  /** Whether the check continues after a scenario has failed. */
  readonly isGrading: boolean
  /** The title of the only scenario to play. */
  readonly scenario: string | undefined
}

interface Outcome extends Omit<ScenarioReport, 'exercise' | 'number' | 'scenario' | 'durationMs'> {
  readonly hasListened: boolean
}

/**
 * The report lists every chosen scenario, including those that were not run. Resolves when all
 * processes of the broker are gone, also after Ctrl-C. Rejects with StartFailure if the command
 * cannot be started.
 */
export function checkStages(
  context: GraderContext,
  exercise: string,
  stages: readonly Stage[],
  options: CourseOptions,
): Promise<CheckReport> {
  const since = (ms: number) => Math.round(context.clock.monotonic() - ms)
  const startedAt = context.clock.monotonic()
  return interruptible(context, async (signal) => {
    const scenarios: ScenarioReport[] = []
    const { isGrading } = options
    let notRun: Failure | undefined
    for (const stage of stages) {
      const titles = Object.keys(stage.scenarios)
      for (const [i, scenario] of titles.entries()) {
        if (scenario !== (options.scenario ?? scenario)) continue
        const name = { exercise: stage.name, number: i + 1, scenario }
        if (notRun !== undefined) {
          scenarios.push({ ...name, ...verdictOf(notRun), ...NO_DETAILS, durationMs: 0 })
          continue
        }
        options.report(`${isGrading ? `${stage.name} ` : ''}${i + 1}/${titles.length} ${scenario}`)
        const playedAt = context.clock.monotonic()
        const run = new Run(context, options.timeoutMs, signal)
        const outcome = await runScenario(run, stage, scenario, options)
        const { hasListened: _, ...result } = outcome
        const message = whyToEnd(outcome, scenarios.length === 0, isGrading)
        if (message !== undefined) notRun = { reason: 'not-run', message, hint: '' }
        scenarios.push({
          ...name,
          ...result,
          // A hint is certain only if the broker follows the rules of the earlier scenarios.
          hint: outcome.passed || scenarios.every(({ passed }) => passed) ? outcome.hint : '',
          durationMs: since(playedAt),
        })
      }
    }
    const failed = scenarios.find(({ passed }) => !passed)
    const { passed, reason, message, hint, id, record, events, output, logs } =
      failed ?? scenarios[0]!
    const verdict = { passed, reason, message, hint, id, record }
    const details = { scenario: failed?.scenario ?? null, events, output, logs, timeline: null }
    return {
      exercise,
      ...verdict,
      ...details,
      durationMs: since(startedAt),
      randomSeed: options.randomSeed,
      scenarios,
    }
  })
}

/** Returns the message for the remaining scenarios, or undefined if the check continues. */
function whyToEnd(outcome: Outcome, isFirst: boolean, isGrading: boolean): string | undefined {
  if (outcome.passed) return undefined
  if (outcome.reason === 'interrupted') return 'The check was stopped.'
  if (isFirst && !outcome.hasListened) return 'The broker never listened.'
  return isGrading ? undefined : 'An earlier scenario failed.'
}

async function runScenario(
  run: Run,
  stage: Stage,
  scenario: string,
  options: CourseOptions,
): Promise<Outcome> {
  const { command, keepsFiles } = options
  const isStress = scenario === STRESS
  const factor = isStress ? STRESS_LIMIT_FACTOR : 1
  const output: string[] = []
  let lineCount = 0
  const print = (line: string): void => {
    if (++lineCount > factor * MAX_OUTPUT_LINES) return
    options.print(line)
    if (output.push(line) > SHOWN_OUTPUT_LINES) output.shift()
  }
  const cluster = new Cluster(run, {
    ...stage.shape,
    ...(isStress && stage.showsLogs && STRESS_FILES),
    command,
    print,
    keepsFiles,
  })
  const directory = keepsFiles ? cluster.directory : null
  const startedAt = run.nowMs
  if (directory !== null) options.report(`Keeping the data directories in ${directory}`)
  run.monitors.push(() => checkFloods(cluster, lineCount, factor, run.nowMs - startedAt))
  if (isStress) run.monitors.push(progressReporter(run, options))
  let hasListened = false
  try {
    await cluster.open()
    hasListened = true
    // The first stage checks ApiVersions before it needs Metadata.
    if (stage.stage > 1) await cluster.announce()
    const random = seededRandom(options.randomSeed)
    await stage.scenarios[scenario]!({
      run,
      cluster,
      orders: new Orders(cluster),
      stage: stage.stage,
      random,
    })
    await run.pause(0)
    return { ...verdictOf(undefined), ...NO_DETAILS, directory, hasListened }
  } catch (error) {
    if (!(error instanceof CheckFailure || error instanceof Interrupted)) throw error
    // On Windows, Ctrl-C can also end the broker, which is then no crash.
    const failure =
      error instanceof CheckFailure && !run.isInterrupted ? error.failure : INTERRUPTED
    const logs = stage.showsLogs && !isStress ? replicaLogs(cluster) : []
    const events = run.events.slice(isStress ? -SHOWN_STRESS_EVENTS : 0)
    return { ...verdictOf(failure), events, output: [...output], logs, directory, hasListened }
  } finally {
    await cluster.close()
  }
}

function progressReporter(run: Run, options: CourseOptions): () => void {
  let reportedAt = run.nowMs
  return () => {
    if (run.nowMs - reportedAt < PROGRESS_MS) return
    reportedAt = run.nowMs
    options.report(`Still running, at step ${run.events.length}`)
  }
}

function checkFloods(
  { links }: Cluster,
  lineCount: number,
  factor: number,
  elapsedMs: number,
): void {
  const maxLines = factor * MAX_OUTPUT_LINES
  const maxTraffic = factor * MAX_LINK_TRAFFIC
  if (lineCount > maxLines) {
    throw noHint.failure('flooded', `The broker printed more than ${maxLines} lines.`)
  }
  const link = links.find(
    ({ traffic }) => traffic > maxTraffic + IDLE_LINK_TRAFFIC_PER_MS * elapsedMs,
  )
  if (link === undefined) return
  throw noHint.failure(
    'flooded',
    `Node ${link.from} exchanged more than ${maxTraffic} messages with node ${link.to}.`,
  )
}
