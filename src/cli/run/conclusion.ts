// Prints the results of `samsa run`, and decides its exit code.
import { EXIT_FAILURE } from '../../../base/start-failure.ts'
import { failsStrictRun } from '../../telemetry/finding.ts'
import type { CommandContext } from '../shared/context.ts'
import { notice } from '../shared/notice.ts'
import { powerShellCommand } from './chaos/repeat-command.ts'
import { resultsText } from './chaos/results-text.ts'
import { hasTried } from './chaos/round-result.ts'
import { warnOfProjectBroker } from './project-broker-warning.ts'
import type { RunReport } from './report-file.ts'
import type { Progress, Run } from './rounds.ts'
import { findingsText, missingTopicsText, warningsText } from './summary.ts'

export type RunOutcome = Pick<RunReport, 'outcome' | 'error'> & { readonly exitCode: number }

const PASSED: RunOutcome = { outcome: 'passed', exitCode: 0 }
const FAILED: RunOutcome = { outcome: 'failed', exitCode: EXIT_FAILURE }

export async function conclude(
  context: CommandContext,
  request: Run,
  progress: Progress,
): Promise<RunOutcome> {
  const { rounds, interruption } = progress
  const { exitCode, findings } = progress.calm!
  printResults(context, request, progress)
  if (interruption !== undefined) return { outcome: 'interrupted', exitCode: interruption }

  printSetupHints(context, request, progress)
  await warnOfProjectBroker(context, progress.calm!.usedServices)
  if (exitCode !== 0) return { outcome: 'failed', exitCode }
  if (rounds.some(({ outcome }) => outcome === 'failed' || outcome === 'inconclusive'))
    return FAILED
  if (progress.chaos !== undefined && !hasTried(rounds)) return FAILED
  if (request.isStrict && hasStrictWarning(progress)) {
    context.error(notice('Exiting with code 1 because of --strict.'))
    return FAILED
  }
  if (request.failsOnFindings && findings.length > 0) {
    context.error(notice('Exiting with code 1 because of --fail-on-findings.'))
    return FAILED
  }
  return PASSED
}

function hasStrictWarning({ calm, chaos }: Progress): boolean {
  const { isUnused, warnings = [] } = calm!
  if (isUnused || warnings.some(failsStrictRun)) return true
  return chaos !== undefined && chaos.outputWarnings.length > 0
}

function printResults(context: CommandContext, request: Run, progress: Progress): void {
  const { given, mask, plan, testcontainers } = request
  const { rounds, chaos, tracesText } = progress
  const { findings, warnings = [] } = progress.calm!
  if (chaos === undefined) {
    context.error(findingsText(findings) + warningsText(warnings))
  } else {
    const masked = { ...given, command: mask.data(given.command) }
    context.error(
      resultsText(mask.data(rounds), {
        ...chaos,
        plan,
        warnings,
        program: context.program,
        inPowerShell: (hazard) => powerShellCommand(masked, hazard),
      }),
    )
  }
  if (testcontainers?.rejectedText) context.error(testcontainers.rejectedText)
  if (tracesText) context.error(tracesText)
}

/** Points out a broker that the command did not use, and topics that a failed command missed. */
function printSetupHints(context: CommandContext, request: Run, { calm }: Progress): void {
  const { exitCode, isUnused, missingTopics = [] } = calm!
  if (isUnused)
    context.error(request.testcontainers?.unusedText ?? unusedText(request.kafkaOptions))
  if (exitCode !== 0 && missingTopics.length > 0) context.error(missingTopicsText(missingTopics))
}

function unusedText({ port = 0, tls }: { port?: number | undefined; tls?: unknown }): string {
  const secure = tls ? ' With --tls, clients must use TLS and trust the CA of this run.' : ''
  const fixed =
    port === 0
      ? 'If your tests use a fixed address, add its port, as in --port 9092, and for a schema ' +
        'registry --schema-registry-port 8081.'
      : `Check that your tests connect to localhost:${port}.`
  return notice(
    `The command did not use Samsa's broker.${secure} ${fixed} If they read the address from ` +
      'their own variable, add --env NAME. If they use Testcontainers, add --testcontainers, ' +
      'and for @EmbeddedKafka, the dependency samsa-embedded-kafka. Also check that they were ' +
      'not skipped or cached.',
  )
}
