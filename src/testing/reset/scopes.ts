// The state to which a reset returns, for each open scope. A scope is a block, class, module or
// session of a test runner, or a fixture that shares its cluster with others.
//
// A runner names the open scopes before each test and each set-up. What a set-up leaves becomes the
// baseline of its scope. A scope without a baseline has that of the scope around it, and a scope
// that is no longer named is forgotten, so failed hooks, skipped tests and retries need no care.
import { usageFailure } from '../../../base/start-failure.ts'
import {
  type Baseline,
  baselineOf,
  chosenDataOf,
  type ClusterCopy,
  EMPTY_BASELINE,
  savedStateOf,
  type Snapshot,
} from './baseline.ts'
import type { TopicDeclarations } from './declared-topics.ts'
import {
  changedDisruptions,
  changedSettings,
  changedState,
  type TopicEnds,
  withoutRecords,
} from './merge-changes.ts'
import type { Runner } from './runner-terms.ts'
import type { SavedLogs } from './saved-logs.ts'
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

interface Scope {
  /** Without one, the scope has the baseline of the scope around it. */
  baseline?: Baseline
  /** Whether its set-up has called `saveState()`. */
  hasSaved?: true
  /** Whether `declareCurrentTopics()` holds for it, and for the scopes inside. */
  hasDeclared?: true
}

interface RunningSetUp {
  readonly scope: Scope
  /** Present if the cluster had more than the scope's baseline when the set-up began. */
  from?: Snapshot
  /** By topic, the records that `declareTopics()` has dropped from the set-up. */
  readonly dropped: Map<string, TopicEnds>
}

const MAX_SCOPES = 1000

export class Scopes {
  /** Has the states that are saved while no scope is open. */
  #program: Scope = {}
  /** Has whatever preceded the runner, such as a script that `samsa run` has started. */
  readonly #startup: Scope = {}
  readonly #byName = new Map<string, Scope>()
  /** The scopes that the last step has named. Only a runner's inherit from the two above. */
  #open: { names: readonly string[]; hasRunner: boolean } = { names: [], hasRunner: false }
  #running: RunningSetUp | undefined
  /** The result of each baseline that has no saved state, but declared topics and a seed. */
  readonly #results = new WeakMap<Baseline, SavedState>()

  /** The state to which a reset returns now. */
  get baseline(): Baseline {
    return this.#baselineOf(this.#path().at(-1)!)
  }

  get isSettingUp(): boolean {
    return this.#running !== undefined
  }

  /** `isForTests` is false for a broker that outlives the tests, whose data is no set-up. */
  brokersStarted(isForTests: boolean): void {
    // A test may stop and start its fixture.
    if (this.#open.names.length > 0) return
    const { keptLogs } = chosenDataOf(this.baseline)
    this.#program = { baseline: { ...EMPTY_BASELINE, data: { kind: 'declared', keptLogs } } }
    this.#running = isForTests ? { scope: this.#startup, dropped: new Map() } : undefined
  }

  /** Whether a set-up ends with this step, and its scope stays open. */
  endsSetUp({ runner, scopes }: Step): boolean {
    const scope = this.#running?.scope
    if (scope === undefined || runner === undefined || scopes === undefined) return false
    return scope === this.#startup || scopes.some((name) => this.#byName.get(name) === scope)
  }

  /** Whether no call of the user has said which topics and records of the set-up resets restore. */
  get needsState(): boolean {
    const scope = this.#running?.scope
    if (scope === undefined || scope.hasSaved) return false
    return !this.#withEnclosing(scope).some(({ hasDeclared }) => hasDeclared)
  }

  /** Keeps what the running set-up has left. */
  endSetUp(end: Snapshot, declared: TopicDeclarations): void {
    const { scope, from: start, dropped } = this.#running!
    this.#running = undefined
    const to = { ...end, state: end.state && withoutRecords(end.state, dropped) }
    // A topic that is new to a set-up replaces the topic of every baseline.
    const topics = new Map([...(start?.state?.topics ?? [])].filter(([name]) => !dropped.has(name)))
    const from = start && { ...start, state: start.state && { ...start.state, topics } }
    this.#changeWithNarrower(scope, (base, one) => {
      const left = from === undefined ? to : this.#withChanges(base, from, to, declared)
      const state = one !== scope && base.data.kind === 'declared' ? undefined : left.state
      return {
        data: state ? { kind: 'set-up', state, declared, replaced: chosenDataOf(base) } : base.data,
        settings: scope.hasSaved ? base.settings : left.settings,
        disruptions: left.disruptions,
        failure: to.failure ?? base.failure,
      }
    })
  }

  /** Forgets the scopes that have ended. Call `endSetUp` first, if the step ends one. */
  enter({ runner, scopes: names, setUp, isParallel }: Step): void {
    // After a set-up's own reset, offsets repeat.
    this.#running?.dropped.clear()
    if (names === undefined) return this.#leaveStartup()
    const keepsOthers = isParallel === true && names[0] === this.#open.names[0]
    const others = [...this.#byName].filter(([, { baseline }]) => keepsOthers && baseline)
    const open = new Set([...names, ...others.map(([name]) => name)])
    if (open.size > MAX_SCOPES)
      throw usageFailure(`More than ${MAX_SCOPES} scopes are open. End one with DELETE /scopes.`)
    for (const name of this.#byName.keys()) if (!open.has(name)) this.#byName.delete(name)
    this.#open = { names, hasRunner: runner !== undefined }
    this.#running =
      setUp === undefined ? undefined : { scope: this.#named(setUp), dropped: new Map() }
  }

  /** Ends a scope and those inside it. */
  leave(name: string): void {
    const { names } = this.#open
    const index = names.indexOf(name)
    for (const ended of index < 0 ? [name] : names.slice(index)) {
      if (this.#running?.scope === this.#byName.get(ended)) this.#running = undefined
      this.#byName.delete(ended)
    }
    if (index >= 0) this.#open.names = names.slice(0, index)
  }

  /** Ends the scopes that are not among these. */
  leaveOthers(open: readonly string[]): void {
    const outermost = this.#open.names.find((name) => !open.includes(name))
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
    for (const [topic, end] of ends) this.#running?.dropped.set(topic, end)
  }

  /** Notes the state that a reset to the present baseline has produced. */
  noteResult(state: SavedState): void {
    this.#results.set(this.baseline, state)
  }

  /** Makes a copy the baseline of a scope, in place of what the running set-up leaves. */
  saveState(copy: ClusterCopy, name?: string): void {
    this.change(({ disruptions }) => ({ ...baselineOf(copy), disruptions }), name)
    if (this.#running !== undefined) this.#running.scope.hasSaved = true
  }

  /** Makes a scope return to the declared topics, in place of what its set-ups leave. */
  declareCurrentTopics(keptLogs: SavedLogs | undefined, name?: string): void {
    this.change(
      (old) => ({ ...old, data: { ...chosenDataOf(old), ...(keptLogs && { keptLogs }) } }),
      name,
    )
    const scope = this.#target(name)
    if (scope !== this.#program) scope.hasDeclared = true
  }

  /**
   * Changes the baseline of a scope, and those of the scopes inside it. The default is the scope of
   * the running set-up, or else the outermost.
   */
  change(change: (old: Baseline) => Baseline, name?: string): void {
    this.#leaveStartup()
    this.#changeWithNarrower(this.#target(name), change)
  }

  /** Changes every baseline. */
  changeAll(change: (old: Baseline) => Baseline): void {
    for (const scope of [this.#program, this.#startup, ...this.#byName.values()])
      scope.baseline &&= change(scope.baseline)
  }

  #changeWithNarrower(scope: Scope, change: (old: Baseline, scope: Scope) => Baseline): void {
    for (const one of this.#withNarrower(scope)) one.baseline = change(this.#baselineOf(one), one)
  }

  /** A program that resets the broker or saves its state before any runner manages it itself. */
  #leaveStartup(): void {
    if (this.#running?.scope === this.#startup) this.#running = undefined
  }

  #target(name: string | undefined): Scope {
    if (name !== undefined) return this.#named(name)
    const [outermost] = this.#open.names
    return (
      this.#running?.scope ?? (outermost === undefined ? this.#program : this.#named(outermost))
    )
  }

  #named(name: string): Scope {
    if (!this.#byName.has(name)) this.#byName.set(name, {})
    return this.#byName.get(name)!
  }

  /** Returns the open scopes, outermost first. */
  #path(): Scope[] {
    const { names, hasRunner } = this.#open
    if (names.length === 0) return [this.#program]
    const named = names.map((name) => this.#named(name))
    return hasRunner ? [this.#program, this.#startup, ...named] : named
  }

  #baselineOf(scope: Scope): Baseline {
    return (
      this.#withEnclosing(scope).findLast(({ baseline }) => baseline)?.baseline ?? EMPTY_BASELINE
    )
  }

  #withEnclosing(scope: Scope): Scope[] {
    const path = this.#path()
    return path.includes(scope) ? path.slice(0, path.indexOf(scope) + 1) : [scope]
  }

  /** Returns the scope, and the open scopes inside it that have a baseline of their own. */
  #withNarrower(scope: Scope): Scope[] {
    const path = this.#path()
    const narrower = path.includes(scope) ? path.slice(path.indexOf(scope) + 1) : []
    return [scope, ...narrower.filter(({ baseline }) => baseline !== undefined)]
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
