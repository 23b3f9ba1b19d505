// Runs the rounds of `samsa run --chaos`: the calm round, and then each hazard that may fire.
import { constants } from 'node:os'
import type { RoundSetup } from '../../testing/enclosing-round.ts'
import type { HazardKind } from '../../testing/hazards/hazard.ts'
import type { CommandContext } from '../context.ts'
import type { AttemptResult, Supervisor } from './attempt.ts'
import { type ChaosPlan, missingTraffic, type PlannedRound } from './chaos-options.ts'
import { HAZARD_TEXTS } from './hazard-texts.ts'
import {
  type Attempt,
  attemptOf,
  calmResult,
  hasFailed,
  hazardResult,
  type RoundResult,
  untriedResult,
} from './round-result.ts'
import { watchForStall } from './stall-watch.ts'
import { notice, seconds } from './summary.ts'

export interface RoundsOptions {
  readonly plan: ChaosPlan
  /** Runs the command once, with new brokers. */
  readonly attempt: (setup: RoundSetup, supervise: Supervisor) => Promise<AttemptResult>
  readonly repeatCommand: (hazard: HazardKind) => string
  /** Receives the result of each planned round, in order. */
  readonly finished: (result: RoundResult) => void
}

const EXIT_SIGNAL = 128
const EXIT_INTERRUPTED = EXIT_SIGNAL + constants.signals.SIGINT
/** STATUS_CONTROL_C_EXIT, with which Windows ends a process after Ctrl-C or Ctrl-Break. */
const EXIT_WINDOWS_INTERRUPTED = 0xc0_00_01_3a

export class ChaosRounds {
  readonly #context: CommandContext
  readonly #options: RoundsOptions
  #interruption: number | undefined

  constructor(context: CommandContext, options: RoundsOptions) {
    this.#context = context
    this.#options = options
  }

  /** The exit code for the signal that has interrupted the rounds, if one has. */
  get interruption(): number | undefined {
    return this.#interruption
  }

  /** Rejects with StartFailure if the brokers or the command cannot start. */
  async run(): Promise<void> {
    const { plan, finished } = this.#options
    // The signal also reaches the command, which may handle it and exit with any code.
    void this.#context.stopSignal().then((name) => (this.#interruption ??= exitCodeOf(name)))
    const total = 1 + plan.rounds.length
    this.#say(`Round 1 of ${total}: calm (baseline, no simulated delivery problems)`)
    const calm = await this.#attempt(
      { rules: [], traffic: plan.traffic },
      (start) => start().exited,
    )
    finished(calmResult(attemptOf(calm), this.#interruption !== undefined))
    for (const [index, round] of plan.rounds.entries()) {
      const title = `Round ${index + 2} of ${total}: ${round.name}`
      const obstacle = this.#obstacle(calm)
      const missing = missingTraffic(round, calm.traffic)
      if (obstacle !== undefined) finished(untriedResult(round, obstacle))
      else if (missing === undefined) {
        this.#say(`${title} (${HAZARD_TEXTS[round.hazard].summary})`)
        finished(await this.#hazardRound(round, calm.durationMs))
      } else {
        this.#say(`${title} (skipped: the calm round had no traffic for it)`)
        finished(untriedResult(round, missing))
      }
    }
  }

  #obstacle(calm: AttemptResult): string | undefined {
    if (this.#interruption !== undefined) return 'The run was interrupted.'
    return calm.exitCode === 0 ? undefined : 'The calm round failed.'
  }

  async #hazardRound(round: PlannedRound, calmMs: number): Promise<RoundResult> {
    const { name, hazard } = round
    const attempts = [await this.#watchedAttempt(round, calmMs)]
    if (hasFailed(attempts[0]!) && this.#interruption === undefined) {
      this.#say(`Round ${name} failed. Repeating it to rule out a flaky test.`)
      attempts.push(await this.#watchedAttempt(round, calmMs))
    }
    if (this.#interruption !== undefined) {
      return { name, hazard, outcome: 'interrupted', reason: null, attempts }
    }
    return hazardResult(round, attempts, this.#options.repeatCommand(hazard))
  }

  async #watchedAttempt({ name, rules }: PlannedRound, calmMs: number): Promise<Attempt> {
    let isStalled = false
    const slow = (elapsedMs: number, untilStopMs: number): void =>
      this.#say(
        `Round ${name} will be stopped in ${seconds(untilStopMs, 0)} unless the command ` +
          'exits or Samsa can inject the hazard. This round has been running for ' +
          `${seconds(elapsedMs, 0)}, and the round without hazards took ${seconds(calmMs)}.`,
      )
    const stalled = (idleMs: number): void => {
      isStalled = true
      this.#say(`Round ${name} has made no progress for ${seconds(idleMs, 0)}. Stopping it.`)
    }
    const { clock } = this.#context
    const result = await this.#attempt({ rules }, (start) =>
      watchForStall(start(), { clock, calmMs }, { slow, stalled }),
    )
    return attemptOf(result, isStalled)
  }

  async #attempt(setup: RoundSetup, supervise: Supervisor): Promise<AttemptResult> {
    // A signal may arrive while the brokers start.
    const result = await this.#options.attempt(setup, async (start) => {
      return this.#interruption ?? supervise(start)
    })
    if (result.exitCode === EXIT_INTERRUPTED || result.exitCode === EXIT_WINDOWS_INTERRUPTED) {
      this.#interruption ??= EXIT_INTERRUPTED
    }
    return result
  }

  #say(text: string): void {
    this.#context.error(notice(text))
  }
}

function exitCodeOf(signal: string): number {
  const known = (['SIGINT', 'SIGHUP'] as const).find((name) => name === signal)
  return EXIT_SIGNAL + constants.signals[known ?? 'SIGTERM']
}
