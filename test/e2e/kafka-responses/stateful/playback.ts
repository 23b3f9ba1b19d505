// Plays one sequence on both brokers in lockstep, and compares the responses after each step.
import { errorName } from '../../../../protocol/errors.ts'
import { type Json, mismatches, type Mismatch } from '../normalise.ts'
import { type Mask, masks } from './masks.ts'
import { type Player, RESTART, type Sequence, type Step } from './sequence.ts'
import { type Exchange, INVARIANTS, type Session } from './session.ts'

export interface Divergence {
  /** Equal for two occurrences of the same difference. Shrinking preserves it. */
  readonly signature: string
  readonly detail: string
  /** The reference broker's transcript, up to the response that differs. */
  readonly transcript: readonly Exchange[]
  /** The differing response of the broker under test. */
  readonly tested?: Exchange
}

const NOTHING: Exchange = { api: 'nothing', version: 0, request: {}, result: null }

export class Playback {
  readonly sequence: Sequence
  /** Has one element for each response that a mask was applied to. */
  readonly masked: Mask[] = []
  playedSteps = 0
  comparedResponses = 0
  divergence: Divergence | undefined
  readonly #sessions: readonly [Session, Session]
  #players: readonly Player[] = []

  constructor(sequence: Sequence, sessions: readonly [Session, Session]) {
    this.sequence = sequence
    this.#sessions = sessions
  }

  get awaitsRestart(): boolean {
    return this.#nextStep()?.kind === RESTART
  }

  /** Plays the steps before the restart. */
  async start(): Promise<void> {
    const { family, seed } = this.sequence
    this.#players = await this.#both(this.#sessions.map((session) => family.start(session, seed)))
    while (this.#nextStep() !== undefined && !this.awaitsRestart) await this.#playStep()
  }

  /** Plays the remaining steps. The caller has restarted the brokers if `awaitsRestart` is true. */
  async finish(): Promise<void> {
    if (this.awaitsRestart) for (const session of this.#sessions) session.observe(RESTART, {})
    while (this.#nextStep() !== undefined) await this.#playStep()
    await this.#both(this.#sessions.map((session) => session.close()))
  }

  get #hasEnded(): boolean {
    return this.divergence !== undefined || this.masked.some((mask) => mask.endsSequence)
  }

  #nextStep(): Step | undefined {
    return this.#hasEnded ? undefined : this.sequence.steps[this.playedSteps]
  }

  async #playStep(): Promise<void> {
    const step = this.sequence.steps[this.playedSteps++]!
    await this.#both(this.#players.map((play) => play(step)))
  }

  /** Waits for both brokers and compares their new responses. An exception is a divergence too. */
  async #both<Value>(work: readonly Promise<Value>[]): Promise<Value[]> {
    const results = await Promise.allSettled(work)
    const lengths = this.#sessions.map(({ transcript }) => transcript.length)
    const hasFailed = results.some(({ status }) => status === 'rejected')
    const end = hasFailed ? Math.min(...lengths) : Math.max(...lengths)
    while (this.comparedResponses < end && !this.#hasEnded) this.#compare(this.comparedResponses++)
    return results.flatMap((result, i) => {
      if (result.status === 'fulfilled') return [result.value]
      const { broker, transcript } = this.#sessions[i]!
      const signature = `a step failed on ${broker.side.name}`
      this.divergence ??= { signature, detail: String(result.reason), transcript }
      return []
    })
  }

  #compare(at: number): void {
    const [{ transcript }, other] = this.#sessions
    const reference = transcript[at] ?? NOTHING
    const tested = other.transcript[at] ?? NOTHING
    const used = new Set<Mask>()
    for (const mismatch of mismatchesOf(reference, tested)) {
      const history = transcript.slice(0, at)
      const field = `${reference.api}.${mismatch.path.replaceAll(/\[\d+\]/g, '')}`
      const mask = masks.find((one) =>
        one.covers({ ...mismatch, field, reference, tested, history }),
      )
      if (mask === undefined) {
        const isCode = /errorCode$/i.test(field)
        const [left, right] = [mismatch.left, mismatch.right].map((value) =>
          isCode && typeof value === 'number' ? errorName(value) : JSON.stringify(value),
        )
        const values = `${left} in Apache Kafka, but ${right}`
        this.divergence = {
          signature: isCode ? `${field} ${values}` : field,
          detail: `${mismatch.path}: ${values}`,
          transcript: [...history, reference],
          tested,
        }
        return
      }
      used.add(mask)
      if (mask.endsSequence) break
    }
    this.masked.push(...used)
  }
}

function mismatchesOf(reference: Exchange, tested: Exchange): Mismatch[] {
  if (reference.api !== tested.api) return [{ path: 'api', left: reference.api, right: tested.api }]
  // Nearly all responses are equal, and this check is much quicker than building their paths.
  const isEqual = JSON.stringify(reference.result) === JSON.stringify(tested.result)
  const found = isEqual ? [] : mismatches(reference.result, tested.result)
  if (tested.api !== INVARIANTS) return found
  const broken = Object.entries(tested.result as Record<string, Json>).filter(([, holds]) => !holds)
  return [...found, ...broken.map(([path]) => ({ path, left: false, right: false }))]
}
