// The state to which a reset returns, for each open scope. A scope is a block, class, module or
// session of a test runner, or a fixture that shares its cluster with others.
//
// A runner names the open scopes before each test and each set-up. What a set-up leaves becomes the
// baseline of its scope. A scope without a baseline has that of the scope around it, and a scope
// that is no longer named is forgotten, so failed hooks, skipped tests and retries need no care.
import { usageFailure } from '../../../base/start-failure.ts'
import { type Baseline, EMPTY_BASELINE, savedStateOf, type Snapshot } from './baseline.ts'
import type { TopicDeclarations } from './declared-topics.ts'
import {
  changedDisruptions,
  changedSettings,
  changedState,
  type TopicEnds,
  withoutRecords,
} from './merge-changes.ts'
import type { Runner } from './runner-terms.ts'
import type { SavedState } from './saved-state.ts'

/** The test or set-up that follows a reset. A program's own reset has none of these fields. */
export interface Step {
  readonly runner?: Runner | undefined
  /** The open scopes, outermost first. Without a runner, they start from an empty baseline. */
  readonly scopes?: readonly string[] | undefined
  /** The scope whose set-up follows. Otherwise a test follows. */
  readonly setUp?: string | undefined
  /** Whether other scopes inside the outermost one are open too, and take turns with these. */
  readonly isParallel?: boolean | undefined
}

/** The call with which a set-up has said what resets restore. */
type Choice = 'saveState' | 'declareCurrentTopics'

interface RunningSetUp {
  readonly scope: string
  /** Present if the cluster had more than the scope's baseline when the set-up began. */
  from?: Snapshot
  /** By topic, the records that `declareTopics()` has dropped from the set-up. */
  dropped?: Map<string, TopicEnds> | undefined
}

const MAX_SCOPES = 1000
/** Has the states that are saved while no scope is open. */
const NO_SCOPE = '\0'
/** Has whatever preceded the runner, such as a script that `samsa run` has started. */
const STARTUP = '\0startup'

export class Scopes {
  readonly #baselines = new Map<string, Baseline>()
  /** The scopes whose set-up has called `saveState()`. */
  readonly #saving = new Set<string>()
  /** The scopes with a call of `declareCurrentTopics()`, which also holds for those inside. */
  readonly #declaring = new Set<string>()
  /** The result of each baseline that has no saved state, but declared topics and a seed. */
  readonly #results = new WeakMap<Baseline, SavedState>()
  /** The scopes that the last step has named. */
  #named: readonly string[] = []
  /** The same, after the scopes from which they inherit. */
  #path: readonly string[] = [NO_SCOPE]
  #running: RunningSetUp | undefined

  /** The state to which a reset returns now. */
  get baseline(): Baseline {
    return this.#baselineOf(this.#path.at(-1)!)
  }

  get isSettingUp(): boolean {
    return this.#running !== undefined
  }

  /** `isForTests` is false for a broker that outlives the tests, whose data is no set-up. */
  brokersStarted(isForTests: boolean): void {
    // A test may stop and start its fixture.
    if (this.#named.length > 0) return
    this.#baselines.set(NO_SCOPE, { ...EMPTY_BASELINE, keptLogs: this.baseline.keptLogs })
    this.#running = isForTests ? { scope: STARTUP } : undefined
  }

  /** Whether a set-up ends with this step, and its scope stays open. */
  endsSetUp({ runner, scopes }: Step): boolean {
    const scope = this.#running?.scope
    if (scope === undefined || runner === undefined || scopes === undefined) return false
    return scope === STARTUP || scopes.includes(scope)
  }

  /** Whether no call of the user has said which topics and records of the set-up resets restore. */
  get needsState(): boolean {
    const scope = this.#running?.scope
    if (scope === undefined || this.#saving.has(scope)) return false
    const enclosing = this.#path.slice(0, this.#path.indexOf(scope) + 1)
    return !enclosing.some((one) => this.#declaring.has(one))
  }

  /** Keeps what the running set-up has left. */
  endSetUp(end: Snapshot, declared: TopicDeclarations): void {
    const { scope, from: start, dropped = new Map<string, TopicEnds>() } = this.#running!
    const to = { ...end, state: end.state && withoutRecords(end.state, dropped) }
    // A topic that is new to a set-up replaces the topic of every baseline.
    const topics = new Map([...(start?.state?.topics ?? [])].filter(([name]) => !dropped.has(name)))
    const from = start && { ...start, state: start.state && { ...start.state, topics } }
    this.#running = undefined
    const isSaved = this.#saving.has(scope)
    const scopes = this.#withNarrower(scope)
    for (const [one, base] of scopes.map((each) => [each, this.#baselineOf(each)] as const)) {
      const left = from === undefined ? to : this.#withChanges(base, from, to, declared)
      const isDeclared = one !== scope && base.automatic === undefined && !base.saved
      this.#baselines.set(one, {
        ...base,
        disruptions: left.disruptions,
        failure: to.failure ?? base.failure,
        ...(!isSaved && { settings: left.settings }),
        ...(left.state && !isDeclared && { automatic: { state: left.state, declared } }),
      })
    }
  }

  /** Forgets the scopes that have ended. Call `endSetUp` first, if the step ends one. */
  enter({ runner, scopes, setUp, isParallel }: Step): void {
    // After a set-up's own reset, offsets repeat.
    if (this.#running !== undefined) this.#running.dropped = undefined
    if (scopes === undefined) return this.#leaveStartup()
    const keepsOthers = isParallel === true && scopes[0] === this.#named[0]
    const path = runner === undefined ? scopes : [NO_SCOPE, STARTUP, ...scopes]
    const open = new Set([
      NO_SCOPE,
      STARTUP,
      ...path,
      ...(keepsOthers ? this.#baselines.keys() : []),
    ])
    if (open.size > MAX_SCOPES)
      throw usageFailure(`More than ${MAX_SCOPES} scopes are open. End one with DELETE /scopes.`)
    for (const scope of [...this.#baselines.keys(), ...this.#saving])
      if (!open.has(scope)) this.#forget(scope)
    this.#named = scopes
    this.#path = scopes.length === 0 ? [NO_SCOPE] : path
    this.#running = setUp === undefined ? undefined : { scope: setUp }
  }

  /** Ends a scope and those inside it. */
  leave(scope: string): void {
    const index = this.#named.indexOf(scope)
    const ended = index < 0 ? [scope] : this.#named.slice(index)
    for (const one of ended) this.#forget(one)
    if (index < 0) return
    if (ended.includes(this.#running?.scope ?? NO_SCOPE)) this.#running = undefined
    this.#named = this.#named.slice(0, index)
    this.#path = index === 0 ? [NO_SCOPE] : this.#path.slice(0, -ended.length)
  }

  /** Ends the scopes that are not among these. */
  leaveOthers(open: readonly string[]): void {
    const outermost = this.#named.find((scope) => !open.includes(scope))
    if (outermost !== undefined) this.leave(outermost)
  }

  /**
   * Whether the set-up that begins belongs to a scope around others that have a baseline. pytest
   * sets up a session's fixture when a test first needs it, which may be in the middle of a module.
   */
  get isSetUpLate(): boolean {
    return this.#running !== undefined && this.#withNarrower(this.#running.scope).length > 1
  }

  /** Makes only the later changes count as the running set-up. */
  setUpBeginsFrom(from: Snapshot): void {
    if (this.#running !== undefined) this.#running.from = from
  }

  /** Leaves these records out of the running set-up. */
  dropRecords(ends: ReadonlyMap<string, TopicEnds>): void {
    if (this.#running !== undefined)
      this.#running.dropped = new Map([...(this.#running.dropped ?? []), ...ends])
  }

  /** Notes the state that a reset to the present baseline has produced. */
  noteResult(state: SavedState): void {
    this.#results.set(this.baseline, state)
  }

  /** Applies a user's call to a scope. Default: the running set-up's, or else the outermost. */
  choose(choice: Choice, change: (old: Baseline) => Baseline, scope?: string): void {
    this.change(change, scope)
    const running = this.#running?.scope
    const named = scope ?? running ?? this.#named[0]
    if (choice === 'declareCurrentTopics' && named !== undefined) this.#declaring.add(named)
    if (choice === 'saveState' && running !== undefined) this.#saving.add(running)
  }

  /** Changes the baseline of a scope, as in `choose`, and those of the scopes inside it. */
  change(change: (old: Baseline) => Baseline, given?: string): void {
    this.#leaveStartup()
    const scope = given ?? this.#running?.scope ?? this.#named[0] ?? NO_SCOPE
    const scopes = this.#withNarrower(scope)
    const changed = scopes.map((one) => change(this.#baselineOf(one)))
    for (const [index, one] of scopes.entries()) this.#baselines.set(one, changed[index]!)
  }

  /** Changes every baseline. */
  changeAll(change: (old: Baseline) => Baseline): void {
    for (const [scope, baseline] of this.#baselines) this.#baselines.set(scope, change(baseline))
  }

  /** A program that resets the broker or saves its state before any runner manages it itself. */
  #leaveStartup(): void {
    if (this.#running?.scope === STARTUP) this.#running = undefined
  }

  #forget(scope: string): void {
    this.#baselines.delete(scope)
    this.#saving.delete(scope)
    this.#declaring.delete(scope)
  }

  #baselineOf(scope: string): Baseline {
    const enclosing = this.#path.slice(0, this.#path.indexOf(scope) + 1)
    const owner = [...enclosing, scope].findLast((one) => this.#baselines.has(one))
    return owner === undefined ? EMPTY_BASELINE : this.#baselines.get(owner)!
  }

  /** Returns the scope, and the open scopes inside it that have a baseline of their own. */
  #withNarrower(scope: string): string[] {
    const index = this.#path.indexOf(scope)
    const narrower = index < 0 ? [] : this.#path.slice(index + 1)
    return [scope, ...narrower.filter((one) => this.#baselines.has(one))]
  }

  #withChanges(
    base: Baseline,
    from: Snapshot,
    to: Snapshot,
    declared: TopicDeclarations,
  ): Snapshot {
    const state = savedStateOf(base, declared) ?? this.#results.get(base) ?? from.state
    return {
      state: state && from.state && to.state && changedState(state, from.state, to.state),
      settings: changedSettings(base.settings ?? from.settings, from.settings, to.settings),
      disruptions: changedDisruptions(base.disruptions, from.disruptions, to.disruptions),
    }
  }
}
