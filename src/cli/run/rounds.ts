// Executes the command of `samsa run`: once, or with --chaos once more for each hazard.
import type { ProbeOptions } from '../../testing/runners/probes.ts'
import { NO_TESTS } from '../../testing/runners/test-run.ts'
import type { RoundSetup } from '../../testing/setup/enclosing-round.ts'
import type { PasswordMask } from '../../testing/trace/password-mask.ts'
import type { CommandContext } from '../shared/context.ts'
import { runAttempt, type RunSettings, type Supervisor } from './attempt.ts'
import type { ChaosPlan } from './chaos/chaos-options.ts'
import { ChaosRounds, type ChaosSummary } from './chaos/chaos-rounds.ts'
import { repeatCommand, type RunArguments } from './chaos/repeat-command.ts'
import { attemptOf, calmResult, type RoundResult } from './chaos/round-result.ts'
import type { TraceFiles } from './trace-files.ts'
import { type ProbedResult, withProbes } from './with-probes.ts'

/** The parsed command line. */
export interface Run extends RunSettings {
  readonly given: RunArguments
  readonly mask: PasswordMask
  readonly plan: ChaosPlan | undefined
  readonly failsOnFindings: boolean
  readonly isStrict: boolean
  readonly reportFile: string | undefined
  readonly traceFolder: string | undefined
}

/** The results of the rounds so far. */
export interface Progress {
  rounds: readonly RoundResult[]
  /** The first execution of the command, which has no hazard. */
  calm?: ProbedResult
  traces?: TraceFiles
  /** Lists the files of --trace. */
  tracesText?: string
  chaos?: ChaosSummary
  /** The exit code for the signal that has interrupted the rounds of --chaos. */
  interruption?: number | undefined
}

/** Executes the command with probes in its test runner, which report each test. */
type ProbedAttempt = (
  setup: RoundSetup,
  supervise: Supervisor,
  probes: ProbeOptions,
) => Promise<ProbedResult>

/** Updates `progress`, and calls `progressed` after each round of --chaos. */
export async function runRounds(
  context: CommandContext,
  request: Run,
  progress: Progress,
  progressed: () => void,
): Promise<void> {
  // Wait for the engine before the rounds handle signals, so that Ctrl-C ends the wait.
  await request.testcontainers?.prepare()
  if (request.plan === undefined) return runOnce(context, request, progress)

  const attempt = probedAttempt(context, request, progress.traces)
  const rounds = new ChaosRounds(context, {
    plan: request.plan,
    async attempt(setup, supervise, probes) {
      const result = await attempt(setup, supervise, probes)
      progress.calm ??= result
      return result
    },
    repeatCommand: (hazard) => repeatCommand(request.given, hazard),
    progressed(results) {
      progress.rounds = results
      progressed()
    },
  })
  progress.chaos = await rounds.run()
  progress.interruption = rounds.interruption
}

async function runOnce(context: CommandContext, request: Run, progress: Progress): Promise<void> {
  let isInterrupted = false
  const supervise: Supervisor = (start) => {
    void context.stopSignal().then(() => (isInterrupted = true))
    return start().exited
  }
  const withoutHazards: RoundSetup = { rules: [] }
  if (progress.traces === undefined) {
    const result = await runAttempt(context, request, withoutHazards, supervise)
    progress.calm = { ...result, tests: NO_TESTS }
  } else {
    // A trace is split by the times of the tests, which only the probes know.
    const attempt = probedAttempt(context, request, progress.traces)
    progress.calm = await attempt(withoutHazards, supervise, { isEnabled: true })
  }
  progress.rounds = [calmResult(attemptOf(progress.calm), isInterrupted)]
}

function probedAttempt(
  context: CommandContext,
  request: Run,
  traces: TraceFiles | undefined,
): ProbedAttempt {
  return (setup, supervise, probes) => {
    const execute = (finalSetup: RoundSetup): Promise<ProbedResult> =>
      withProbes(context, probes, (probedContext, testLog) =>
        runAttempt(probedContext, request, { ...finalSetup, testLog }, supervise),
      )
    return traces === undefined ? execute(setup) : traces.record(setup, execute)
  }
}
