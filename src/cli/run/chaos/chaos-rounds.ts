// Runs the rounds of `samsa run --chaos`: the calm round, and then each hazard that may fire.
//
// Only new failures are repeated. If a test that is repeated alone passes or fails in a worse way,
// the whole command is repeated. With --strict, --accept or an accepted file, a failed test counts
// even if the command exits with 0. The combined round of --chaos-quick omits 'redeliver' and
// 'malformed', and passes a test that is accepted for any of its hazards.
import { constants } from 'node:os'
import { plural } from '../../../../base/number-text.ts'
import { matcher } from '../../../testing/hazards/spared-readers.ts'
import type { RoundSetup } from '../../../testing/setup/enclosing-round.ts'
import type { ProbeOptions } from '../../../testing/runners/probes.ts'
import { isFailureCode, NO_TESTS, type TestRun } from '../../../testing/runners/test-run.ts'
import type { CommandContext } from '../../shared/context.ts'
import { notice } from '../../shared/notice.ts'
import type { Supervisor } from '../attempt.ts'
import type { ProbedResult } from '../with-probes.ts'
import { seconds } from '../summary.ts'
import { type AcceptedEntry, AcceptedFile } from './accepted-file.ts'
import { runBrokerRound } from './broker-round.ts'
import { type CalmNotes, calmNotes } from './calm-notes.ts'
import {
  type ChaosPlan,
  combinedRound,
  missingTraffic,
  type PlannedRound,
  type RoundHazard,
} from './chaos-options.ts'
import { HAZARD_TEXTS, isJudgedByBroker } from './hazard-texts.ts'
import { outputCandidates, type OutputWarning, warningOf } from './output-warnings.ts'
import {
  attemptOf,
  calmResult,
  hazardResult,
  type RoundResult,
  untriedResult,
} from './round-result.ts'
import { type PlayedRound, staleEntries, type StaleEntry } from './stale-entries.ts'
import { type StallEvents, watchForStall } from './stall-watch.ts'
import { suggestionsFor } from './suggestions.ts'
import { reassessFailures } from './unrelated-failures.ts'
import { type Execution, EXIT_SIGNAL, firedIn, judge, type Judgement } from './verdict.ts'

export interface RoundsOptions {
  readonly plan: ChaosPlan
  /** Runs the command once, with new brokers. */
  readonly attempt: (
    setup: RoundSetup,
    supervise: Supervisor,
    probes: ProbeOptions,
  ) => Promise<ProbedResult>
  readonly repeatCommand: (hazard: RoundHazard) => string
  /** Receives the results so far whenever they change. */
  readonly progressed: (results: readonly RoundResult[]) => void
}

/** The results of a chaos run that belong to no single round. Also a part of `--report`. */
export interface ChaosSummary extends CalmNotes {
  readonly outputWarnings: readonly OutputWarning[]
  readonly accepted: {
    readonly file: string
    readonly added: readonly AcceptedEntry[]
    readonly stale: readonly StaleEntry[]
  }
}

const EXIT_INTERRUPTED = EXIT_SIGNAL + constants.signals.SIGINT
/** STATUS_CONTROL_C_EXIT, with which Windows ends a process after Ctrl-C or Ctrl-Break. */
const EXIT_WINDOWS_INTERRUPTED = 0xc0_00_01_3a
/** More tests are repeated with the whole command, because their names go on a command line. */
const MAX_TESTS_REPEATED_ALONE = 50
/** The executions of --chaos-basic, without those of the rounds that --may-hold adds. */
const MAX_BASIC_EXECUTIONS = 6

export class ChaosRounds {
  readonly #context: CommandContext
  readonly #options: RoundsOptions
  readonly #acceptedFile: AcceptedFile
  readonly #results: RoundResult[] = []
  readonly #playedRounds: PlayedRound[] = []
  /** The executions that the broker has judged. They may reproduce the calm output of a topic. */
  readonly #judgedExecutions: Execution[] = []
  /** Every execution after the first. */
  readonly #executions: Execution[] = []
  #calmResult!: ProbedResult
  #interruption: number | undefined

  /** Throws StartFailure if the accepted file is invalid. */
  constructor(context: CommandContext, options: RoundsOptions) {
    this.#context = context
    this.#options = options
    const { file, isRequired } = options.plan.acceptance
    this.#acceptedFile = new AcceptedFile(context, file, isRequired)
  }

  /** The exit code for the signal that has interrupted the rounds, if one has. */
  get interruption(): number | undefined {
    return this.#interruption
  }

  /** Rejects with StartFailure if the brokers or the command cannot start. */
  async run(): Promise<ChaosSummary> {
    const { plan } = this.#options
    // The signal also reaches the command, which may handle it and exit with any code.
    void this.#context.stopSignal().then((name) => (this.#interruption ??= exitCodeOf(name)))
    const together = plan.isQuick
      ? plan.rounds.filter(({ hazard }) => hazard !== 'redeliver' && !isJudgedByBroker(hazard))
      : []
    const alone = plan.rounds.filter((round) => !together.includes(round))
    const total = 1 + alone.length + Math.min(1, together.length)
    this.#print(`Round 1 of ${total}: calm (baseline, no simulated delivery problems)`)
    const observed = plan.rounds.find(({ hazard }) => hazard === 'failed-send')?.rules
    this.#calmResult = await this.#attempt(
      { rules: [], traffic: plan.traffic, ...(observed && { sends: { observed } }) },
      (start) => start().exited,
    )
    this.#finish(calmResult(attemptOf(this.#calmResult), this.#interruption !== undefined))
    for (const [index, round] of alone.entries()) {
      await this.#plainRound(round, `Round ${index + 2} of ${total}`)
    }
    if (together.length > 0) await this.#combinedRound(together, `Round ${total} of ${total}`)

    const outputWarnings = await this.#outputWarnings()
    const executions = [{ ...this.#calmResult, stalled: false }, ...this.#executions]
    for (const [index, result] of this.#interruption === undefined ? this.#results.entries() : []) {
      this.#finish(reassessFailures(result, executions), index)
    }
    const { path: file, added, entries } = this.#acceptedFile
    const stale =
      this.#interruption === undefined
        ? staleEntries(entries, this.#calmResult, this.#playedRounds)
        : []
    const notes =
      this.#reasonToSkip() === undefined && calmNotes(plan, this.#calmResult.topicUses ?? [])
    return { outputWarnings, accepted: { file, added, stale }, ...notes }
  }

  async #plainRound(round: PlannedRound, title: string): Promise<RoundResult> {
    const obstacle = this.#reasonToSkip()
    if (obstacle !== undefined) return this.#finish(untriedResult(round, obstacle))
    const missing = missingTraffic(round, this.#calmResult.traffic)
    if (missing !== undefined) {
      this.#print(`${title}: ${round.name} (skipped: the calm round had no traffic for it)`)
      return this.#finish(untriedResult(round, missing))
    }
    this.#print(`${title}: ${round.name} (${HAZARD_TEXTS[round.rules[0]!.kind].summary})`)
    if (isJudgedByBroker(round.hazard)) return this.#finish(await this.#brokerRound(round))
    return this.#finish(await this.#confirm(round, await this.#execute(round)))
  }

  async #brokerRound(round: PlannedRound): Promise<RoundResult> {
    const { name, hazard } = round
    const { plan, repeatCommand } = this.#options
    const spent = this.#results
      .filter((one) => one.hazard === null || one.hazard === 'redeliver')
      .flatMap(({ attempts }) => attempts).length
    this.#print('Tests may fail in this round. Samsa judges it by the requests of your clients.')
    const { result, executions } = await runBrokerRound(round, {
      evidence: { calm: this.#calmResult, accepted: this.#acceptedFile },
      repeat: repeatCommand(hazard),
      maxExecutions: plan.isBasic ? MAX_BASIC_EXECUTIONS - spent : Infinity,
      execute: (sends) => this.#watchedAttempt({ ...round, sends }),
      isInterrupted: () => this.#interruption !== undefined,
      print: (text) => this.#print(text),
    })
    for (const execution of executions) this.#judgedExecutions.push(execution)
    if (this.#interruption === undefined) return this.#withSuggestions(result, executions[0]!)
    return { name, hazard, outcome: 'interrupted', reason: null, attempts: result.attempts }
  }

  #withSuggestions(result: RoundResult, first: Execution): RoundResult {
    if (result.failure === undefined) return result
    const { output } = this.#options.plan
    return { ...result, suggestions: suggestionsFor(first, this.#calmResult, output) }
  }

  /** Tries several hazards at once, and one by one only if something new fails. */
  async #combinedRound(all: readonly PlannedRound[], title: string): Promise<void> {
    const parts = all.filter(
      (part) =>
        (this.#reasonToSkip() ?? missingTraffic(part, this.#calmResult.traffic)) === undefined,
    )
    for (const part of all.filter((one) => !parts.includes(one))) {
      this.#finish(
        untriedResult(
          part,
          this.#reasonToSkip() ?? missingTraffic(part, this.#calmResult.traffic)!,
        ),
      )
    }
    if (parts.length === 0) return
    if (parts.length === 1) {
      await this.#plainRound(parts[0]!, title)
      return
    }
    const round = combinedRound(parts)
    const kinds = new Set(round.rules.map(({ kind }) => kind))
    this.#print(`${title}: combined (${[...kinds].join(', ')})`)
    const first = await this.#execute(round)
    if (first.outcome !== 'failed' || this.#interruption !== undefined) {
      return void this.#finish(await this.#confirm(round, first))
    }
    this.#print('Round combined failed. Trying its hazards one by one.')
    const index = this.#results.length
    const attempts = [attemptOf(first.execution)]
    const reason = 'The round failed, so Samsa tried its hazards one by one.'
    this.#finish({ name: round.name, hazard: round.hazard, outcome: 'split', reason, attempts })
    let isExplained = false
    for (const [i, part] of parts.entries()) {
      const { outcome } = await this.#plainRound(part, `Part ${i + 1} of ${parts.length}`)
      isExplained ||= outcome === 'failed' || outcome === 'inconclusive'
    }
    // With --accept, the parts may have accepted the failures by now.
    const rejudged = this.#judge(round, first.execution)
    if (isExplained || rejudged.outcome !== 'failed' || this.#interruption !== undefined) return
    this.#finish(await this.#confirm(round, rejudged), index)
  }

  /** Repeats what is new in a failed attempt, and returns the result of the round. */
  async #confirm(round: PlannedRound, first: Judgement): Promise<RoundResult> {
    const { name, hazard } = round
    let judged = [first]
    const failed = first.tests.filter(({ isAccepted }) => !isAccepted)
    let isSettled = first.outcome !== 'failed'
    if (!isSettled && this.#interruption === undefined && canRepeatAlone(first)) {
      this.#print(`Round ${name} failed. Repeating ${plural(failed.length, 'failed test')} alone.`)
      const only = failed.map(({ test }) => test.name)
      judged.push(await this.#execute(round, only))
      isSettled = confirms(judged[1]!, first)
    }
    if (!isSettled && this.#interruption === undefined) {
      this.#print(
        judged.length === 1
          ? `Round ${name} failed. Repeating it to rule out a flaky test.`
          : 'The tests did not fail in the same way alone. Repeating the whole command.',
      )
      judged.push(await this.#execute(round))
    }
    if (this.#interruption !== undefined) {
      const attempts = judged.map(({ execution }) => attemptOf(execution))
      return { name, hazard, outcome: 'interrupted', reason: null, attempts }
    }
    const repeat = this.#options.repeatCommand(hazard)
    const { outcome, failedTests = [] } = hazardResult(round, judged, repeat)
    if (outcome === 'failed' && this.#options.plan.acceptance.isAdding) {
      const changed = failedTests.filter(
        (test) => test.verdict === 'changed' && !test.accepted && !test.cannotAccept,
      )
      this.#acceptedFile.add(
        changed.map((test) => test.name),
        hazard,
      )
      judged = judged.map(({ execution }) => this.#judge(round, execution))
    }
    this.#playedRounds.push({ round, judged })
    return this.#withSuggestions(hazardResult(round, judged, repeat), first.execution)
  }

  async #outputWarnings(): Promise<OutputWarning[]> {
    if (this.#reasonToSkip() !== undefined) return []
    const { isQuick, isBasic, output } = this.#options.plan
    let candidates = outputCandidates(
      [this.#calmResult],
      this.#playedRounds,
      this.#judgedExecutions,
    )
    // These runs spend no execution on this, and instead trust the clearest kinds of difference.
    if (isQuick || isBasic) {
      const mayRepeat = matcher(output.mayRepeat)
      return candidates
        .filter(
          (difference) =>
            difference.isRepeatable ||
            difference.isPlainDuplicate ||
            (difference.change === 'more' && !difference.hasCopies && mayRepeat(difference.topic)),
        )
        .map(warningOf)
    }
    if (candidates.some(({ isRepeatable }) => !isRepeatable)) {
      this.#print('Repeating the calm round to check that its output is the same each time.')
      const again = await this.#watchedAttempt({ name: 'calm', rules: [] })
      const calm = this.#results[0]!
      this.#finish({ ...calm, attempts: [...calm.attempts, attemptOf(again)] }, 0)
      if (again.exitCode === 0 && !again.stalled && this.#interruption === undefined) {
        candidates = outputCandidates([this.#calmResult, again], this.#playedRounds)
      }
    }
    return candidates.filter(({ isRepeatable }) => isRepeatable).map(warningOf)
  }

  #reasonToSkip(): string | undefined {
    if (this.#interruption !== undefined) return 'The run was interrupted.'
    return this.#calmResult.exitCode === 0 ? undefined : 'The calm round failed.'
  }

  #finish(result: RoundResult, index = this.#results.length): RoundResult {
    this.#results[index] = result
    this.#options.progressed(this.#results)
    return result
  }

  #judge(round: PlannedRound, execution: Execution): Judgement {
    const { isStrict, acceptance } = this.#options.plan
    const accepted = this.#acceptedFile
    // Acceptance can require a build that ignores failed tests, as in Maven with several modules.
    const countsIgnoredFailures = isStrict || acceptance.isAdding || accepted.existed
    return judge(execution, { round, calm: this.#calmResult, accepted, countsIgnoredFailures })
  }

  async #execute(round: PlannedRound, only?: readonly string[]): Promise<Judgement> {
    return this.#judge(round, await this.#watchedAttempt(round, only))
  }

  async #watchedAttempt(
    { name, rules, sends }: Pick<PlannedRound & RoundSetup, 'name' | 'rules' | 'sends'>,
    only?: readonly string[],
  ): Promise<Execution> {
    const calmMs = this.#calmResult.durationMs
    let stalled = false
    const events: StallEvents = {
      slow: (elapsedMs, untilStopMs, limit) =>
        this.#print(
          `Round ${name} will be stopped in ${seconds(untilStopMs, 0)} unless the command exits` +
            (limit === 'total' ? '' : ' or Samsa can inject the hazard') +
            `. This round has been running for ${seconds(elapsedMs, 0)}, and the round without ` +
            `hazards took ${seconds(calmMs)}.`,
        ),
      stalled: (spentMs, limit) => {
        stalled = true
        const time = seconds(spentMs, 0)
        const problem = {
          idle: `has made no progress for ${time}`,
          total: `has reached its time limit of ${time}`,
          exit: `is still running ${time} after its last test`,
        }[limit]
        this.#print(`Round ${name} ${problem}. Stopping it.`)
      },
    }
    let readTests = (): TestRun => NO_TESTS
    const watched = {
      clock: this.#context.clock,
      calm: this.#calmResult,
      testsSoFar: () => readTests(),
    }
    const supervise: Supervisor = (start) => watchForStall(start(), watched, events)
    const result = await this.#attempt({ rules, ...(sends && { sends }) }, supervise, {
      watch: (read) => (readTests = read),
      ...(only && { only }),
    })
    const execution = { ...result, stalled, ...(only && { only }) }
    this.#executions.push(execution)
    return execution
  }

  async #attempt(
    setup: RoundSetup,
    supervise: Supervisor,
    probes: Pick<ProbeOptions, 'only' | 'watch'> = {},
  ): Promise<ProbedResult> {
    const { attempt, plan } = this.#options
    const result = await attempt(
      { ...setup, output: plan.output },
      // A signal may arrive while the brokers start.
      async (start) => this.#interruption ?? supervise(start),
      { isEnabled: plan.usesProbes, mayDeleteResults: true, ...probes },
    )
    if (isFailureCode(result.tests, result.exitCode)) return result
    if (result.exitCode === EXIT_INTERRUPTED || result.exitCode === EXIT_WINDOWS_INTERRUPTED) {
      this.#interruption ??= EXIT_INTERRUPTED
    }
    return result
  }

  #print(text: string): void {
    this.#context.error(notice(text))
  }
}

function canRepeatAlone({ execution, tests, problems }: Judgement): boolean {
  const count = tests.filter(({ isAccepted }) => !isAccepted).length
  const ran = execution.tests.tests.filter(({ status }) => status !== 'skipped').length
  // A crash explains why the later tests did not run. Any other problem needs the whole command.
  const hasCrashed = tests.some(({ failure }) => failure.kind === 'crash')
  return (
    execution.tests.canSelect &&
    firedIn(execution) > 0 &&
    (hasCrashed || problems.length === 0) &&
    !tests.some(({ isNew }) => isNew) &&
    count > 0 &&
    count <= MAX_TESTS_REPEATED_ALONE &&
    count < ran
  )
}

/**
 * Returns whether every new failure has recurred alone, and nothing worse has happened. A worse
 * failure may only show that a test depends on the tests that were left out.
 */
function confirms(alone: Judgement, first: Judgement): boolean {
  const expected = first.tests.filter(({ isAccepted }) => !isAccepted)
  const again = alone.tests.filter(({ isAccepted }) => !isAccepted)
  return (
    firedIn(alone.execution) > 0 &&
    alone.problems.length === 0 &&
    again.length === expected.length &&
    expected.every(({ test, verdict }) =>
      again.some(
        (one) => one.test.name === test.name && (verdict === 'broke' || one.verdict === 'changed'),
      ),
    )
  )
}

function exitCodeOf(signal: string): number {
  const known = (['SIGINT', 'SIGHUP'] as const).find((name) => name === signal)
  return EXIT_SIGNAL + constants.signals[known ?? 'SIGTERM']
}
