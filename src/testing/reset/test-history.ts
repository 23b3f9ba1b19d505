// Remembers what resets have removed from the set-up and from the previous test. The set-up is
// whatever runs between two tests, which only a test runner's hooks can tell. Without a runner, it
// is what precedes the first reset, and nothing warns.
//
// Healthy suites lose records and topics too, so set-up-warnings.ts warns of only two losses. The
// others are guesses for a test that has failed (explain/guesses.ts).
import { setRecent } from '../../../base/maps.ts'
import type { TopicLayout } from '../../broker/controller/restore.ts'
import { imageOf, type StartedCluster } from '../brokers/started.ts'
import { commitKey, type Delivery, type Journal, type Write } from '../clients/journal.ts'
import { topicsChangedBy } from '../requests/named-topics.ts'
import {
  type AddedRecords,
  type Additions,
  Baseline,
  mergedAdditions,
  NO_ADDITIONS,
} from './additions.ts'
import { type Runner, type RunnerTerms, termsOf } from './runner-terms.ts'
import { changedTopicWarnings, rulesOf, unusedRuleWarning } from './set-up-warnings.ts'

/** The limit of each map. Past it, the oldest entry is dropped. */
const MAX_NAMES = 1000

/**
 * What can precede a reset: the application's startup, a test, or an unrelated test suite that has
 * used the same broker.
 */
export const PHASES = ['startup', 'test', 'suite'] as const
export type Phase = (typeof PHASES)[number]

/** The place of a reset among the tests, as far as its caller knows. */
export interface ResetPlace {
  readonly after?: Phase | undefined
  /** Present if the runner's hook has called the reset, as opposed to the user's own code. */
  readonly runner?: Runner | undefined
  /** The step that follows a runner's reset. Default: 'test'. */
  readonly before?: 'test' | 'set-up' | undefined
}

/** Something that a reset has removed from a set-up. */
export interface Loss<Lost> {
  readonly lost: Lost
  /** The number of tests that had started before that set-up. */
  readonly afterTests: number
  /** Whether it ran before any fixture existed, and so for all suites of a `samsa run`. */
  readonly isForAllSuites: boolean
  /** The number of scopes, such as a session and a module, that were open during that set-up. */
  readonly depth: number
}

/** The work that the application may have continued after the last reset. */
export interface UnfinishedWork {
  readonly uncommitted: readonly Delivery[]
  readonly writes: readonly Write[]
}

const NO_WORK: UnfinishedWork = { uncommitted: [], writes: [] }

export class TestHistory {
  /** By topic. */
  readonly records = new Map<string, Loss<AddedRecords>>()
  readonly topics = new Map<string, Loss<TopicLayout>>()
  readonly subjects = new Map<string, Loss<true>>()
  /** The time at which the fixture last read each topic in this test or set-up. */
  readonly reads = new Map<string, number>()
  /** The previous test's additions, which the reset before this test has removed. */
  ofLastTest = NO_ADDITIONS
  /** The topics that clients have changed in earlier tests, which the resets have undone. */
  readonly changedTopics = new Map<string, true>()
  unfinished = NO_WORK
  /** The running group members that earlier tests have started. */
  leftOverMembers: ReadonlySet<string> = new Set()
  /** The number of tests that have started. Without a runner, it is the number of resets. */
  tests = 0
  /** The journal's times at which this test started, and the first one since the last reset. */
  testStartedAt = -Infinity
  firstTestStartedAt = Infinity
  /** The registry's count of responses with status 404 when this test started. */
  earlierMisses = 0
  /** Whether the runner has reset the broker before this test. */
  wasReset = false
  readonly #started: StartedCluster
  #runner: Runner | undefined
  /** A runner may omit the end of a skipped test. What follows then does not count as set-up. */
  #isInTest = false
  /** The phase that the last reset has ended. Undefined before the first one. */
  #endedPhase: Phase | undefined
  /** The number of open scopes. pytest opens one with each reset that precedes a set-up. */
  #depth = 0
  #baseline: Baseline
  #ofEndedTest = NO_ADDITIONS
  #changedByEndedTest: ReadonlySet<string> = new Set()
  /** The additions of the set-ups since the last reset, if tests without a reset followed them. */
  #ofEarlierSetUps = NO_ADDITIONS
  /** Whether each fault rule and hazard was added outside a test, as far as that is known yet. */
  readonly #isOfSetUp = new WeakMap<object, boolean>()

  constructor(started: StartedCluster) {
    this.#started = started
    this.#baseline = new Baseline(started)
  }

  get terms(): RunnerTerms {
    return termsOf(this.#runner)
  }

  get #journal(): Journal {
    return this.#started.instruments.traffic.journal
  }

  /** Notes that the next reset removes nothing that exists now, except faults and hazards. */
  stateKept(): void {
    this.#baseline = new Baseline(this.#started)
    this.#ofEarlierSetUps = NO_ADDITIONS
  }

  /** The runner whose test is running. */
  get runnerOfTest(): Runner | undefined {
    return this.#isInTest ? this.#runner : undefined
  }

  fixtureReads(topic: string): void {
    setRecent(this.reads, topic, this.#journal.now(), MAX_NAMES)
  }

  /** Notes a test that no reset precedes. */
  testStarts(runner: Runner): void {
    this.#setRunner(runner)
    this.#assignRules()
    if (!this.#isInTest) {
      const added = this.#baseline.additions(this.reads)
      this.#ofEarlierSetUps = mergedAdditions(this.#ofEarlierSetUps, added)
      this.#baseline = new Baseline(this.#started)
    }
    this.#enterTest(false)
  }

  testEnded(): void {
    if (!this.#isInTest) return
    this.warnOfChangedTopics()
    const { traffic } = this.#started.instruments
    const { records, topics, subjects } = this.#baseline.additions(this.reads)
    const created = [...topics].filter(([name]) => traffic.journal.createdTopics.has(name))
    this.#ofEndedTest = { records, topics: new Map(created), subjects }
    this.#changedByEndedTest = topicsChangedBy(traffic.requests.all())
    this.#assignRules()
    // A test may have checked that a rule of the set-up does not affect its records.
    if (records.size > 0) this.#acceptRules()
    const leftOver = traffic.clients
      .members()
      .filter((one) => one.joinedAt >= this.testStartedAt || this.leftOverMembers.has(one.memberId))
    this.leftOverMembers = new Set(leftOver.map(({ memberId }) => memberId))
    this.#isInTest = false
    this.#baseline = new Baseline(this.#started)
  }

  /** Notes the end of a class, module or session. Later tests do not rely on its set-up. */
  scopeEnded(): void {
    if (this.#isInTest) return
    this.#forget(({ isForAllSuites, depth }) => !isForAllSuites && depth >= this.#depth)
    this.#depth = Math.max(0, this.#depth - 1)
    this.#acceptRules()
    this.stateKept()
  }

  /** Call it before the journal of a test is cleared. */
  warnOfChangedTopics(): void {
    if (!this.#isInTest) return
    for (const warning of changedTopicWarnings(this.#started, this.topics, this.terms))
      this.#started.instruments.warnOnce(warning)
  }

  /**
   * Call it before a reset changes anything. The result runs the reset's `restore`, which deletes
   * topics and records and clears the journal. `isKept` tells whether a topic's records return.
   */
  resetStarts(place: ResetPlace, isKept: (topic: string) => boolean) {
    this.warnOfChangedTopics()
    const isFirst = this.#endedPhase === undefined
    const phase = place.after ?? ((this.#endedPhase ?? 'suite') === 'suite' ? 'startup' : 'test')
    this.#endedPhase = phase
    if (phase === 'suite') this.#suiteEnded(place)
    if (place.runner !== undefined) this.#setRunner(place.runner)
    const isRunnersOwn = place.runner !== undefined && (phase !== 'suite' || isFirst)
    const endsSetUp = this.#runner === undefined ? phase === 'startup' : isRunnersOwn
    if (isRunnersOwn) this.#warnOfUnusedRules()
    // Records that arrive while the reset waits may be the output of the last test.
    const hasWritten = this.tests === 0 || phase === 'startup' || this.#baseline.writes().length > 0
    return async (restore: () => Promise<void>): Promise<void> => {
      const added = endsSetUp ? this.#setUpAdditions(hasWritten) : NO_ADDITIONS
      const unfinished = phase === 'suite' && !place.runner ? NO_WORK : unfinishedIn(this.#journal)
      await restore()
      const records = [...added.records].filter(([topic]) => !isKept(topic))
      this.#noteLosses({ ...added, records: new Map(records) }, phase === 'suite')
      this.unfinished = unfinished
      this.#resetEnded(place, phase)
    }
  }

  #setRunner(runner: Runner): void {
    // The user's own resets in the first set-up were deliberate.
    if (this.#runner === undefined) this.#forget(() => true)
    if (this.#runner === undefined) this.tests = 0
    this.#runner = runner
  }

  #suiteEnded({ runner }: ResetPlace): void {
    this.#forget(({ isForAllSuites }) => !isForAllSuites)
    this.#depth = 0
    if (runner !== undefined) return
    this.#runner = undefined
    this.#isInTest = this.wasReset = false
    this.#ofEndedTest = NO_ADDITIONS
    this.#changedByEndedTest = new Set()
    this.changedTopics.clear()
    this.leftOverMembers = new Set()
    this.tests = 0
  }

  #forget(isOutdated: (loss: Loss<unknown>) => boolean): void {
    for (const losses of [this.records, this.topics, this.subjects])
      for (const [name, loss] of losses) if (isOutdated(loss)) losses.delete(name)
  }

  #setUpAdditions(includesRecords: boolean): Additions {
    if (this.#isInTest) return this.#ofEarlierSetUps
    const added = this.#baseline.additions(this.reads)
    const records = includesRecords ? added.records : NO_ADDITIONS.records
    return mergedAdditions(this.#ofEarlierSetUps, { ...added, records })
  }

  /** Assigns the new fault rules and hazards to the test or the set-up that is ending. */
  #assignRules(): void {
    for (const rule of rulesOf(this.#started.instruments.traffic).keys())
      if (!this.#isOfSetUp.has(rule)) this.#isOfSetUp.set(rule, !this.#isInTest)
  }

  /** Exempts the existing fault rules and hazards from the warning. */
  #acceptRules(): void {
    for (const rule of rulesOf(this.#started.instruments.traffic).keys())
      this.#isOfSetUp.set(rule, false)
  }

  #warnOfUnusedRules(): void {
    const { instruments } = this.#started
    this.#assignRules()
    for (const [rule, name] of rulesOf(instruments.traffic)) {
      if (rule.fired === 0 && this.#isOfSetUp.get(rule) === true)
        instruments.warnOnce(unusedRuleWarning(name, this.terms))
    }
  }

  #noteLosses({ records, topics, subjects }: Additions, isForAllSuites: boolean): void {
    const place = { afterTests: this.tests, isForAllSuites, depth: this.#depth }
    const note = <Lost>(losses: Map<string, Loss<Lost>>, name: string, lost: Lost): void =>
      setRecent(losses, name, { lost, ...place }, MAX_NAMES)
    for (const [topic, added] of records) note(this.records, topic, added)
    for (const [name, layout] of topics) note(this.topics, name, layout)
    for (const subject of subjects) note(this.subjects, subject, true)
    // These topics are declared, saved or seeded by now.
    const { topicsByName } = imageOf(this.#started)
    for (const name of this.topics.keys()) if (topicsByName.has(name)) this.topics.delete(name)
  }

  #resetEnded({ runner, before = 'test' }: ResetPlace, phase: Phase): void {
    this.ofLastTest = runner === undefined ? NO_ADDITIONS : this.#ofEndedTest
    this.#ofEndedTest = NO_ADDITIONS
    for (const topic of this.#changedByEndedTest)
      setRecent(this.changedTopics, topic, true, MAX_NAMES)
    this.#changedByEndedTest = new Set()
    this.firstTestStartedAt = Infinity
    this.reads.clear()
    this.earlierMisses = this.#started.registry?.misses() ?? 0
    this.stateKept()
    if (runner !== undefined) this.#isInTest = false
    if (runner !== undefined && before === 'test') this.#enterTest(true)
    if (before === 'set-up') this.#depth++
    if (this.#runner === undefined && phase !== 'suite') this.tests++
  }

  #enterTest(wasReset: boolean): void {
    this.wasReset = wasReset
    this.#isInTest = true
    this.tests++
    this.testStartedAt = this.#journal.now()
    this.firstTestStartedAt = Math.min(this.firstTestStartedAt, this.testStartedAt)
    this.reads.clear()
    this.earlierMisses = this.#started.registry?.misses() ?? 0
  }
}

function unfinishedIn({ deliveries, writes, commits }: Journal): UnfinishedWork {
  const isCommitted = ({ reader: { claims, partition }, to }: Delivery): boolean =>
    claims.some(({ by }) => {
      const commit = commits.get(commitKey(by.group, partition.topic, partition.index))
      return (commit?.offset ?? 0) >= to
    })
  const uncommitted = deliveries.filter((one) => !isCommitted(one))
  return uncommitted.length === 0 ? NO_WORK : { uncommitted, writes }
}
