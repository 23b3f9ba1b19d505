// Collects the keys of each meeting, from this instance's tasks and from the changelogs, and stops
// the application before its next write once a split is proven. See checks/split-keys.ts.
import { minOf } from '../../../../base/arrays.ts'
import type { Clock } from '../../../../base/clock.ts'
import type { Client } from '../../../client/index.ts'
import { KeyPlaces, type Split } from '../checks/key-places.ts'
import { outdatedRowError, RowEvidence, tableSourceOf } from '../checks/outdated-rows.ts'
import { RowUses } from '../checks/row-uses.ts'
import {
  meetingsAtRisk,
  outdatedPlace,
  placingSourcesOf,
  type RowHistory,
  splitKeyError,
} from '../checks/split-keys.ts'
import type { KeyWatch, KeyWatches, Meeting } from '../meetings.ts'
import type { Topology } from '../topology.ts'
import type { ActiveTask } from './active-task.ts'
import { readRows, readVersions, surveyChangelog, type SurveyedChangelog } from './key-survey.ts'
import type { Names, PlannedTask } from './plan.ts'
import type { Planner } from './planner.ts'
import type { Prepare } from './preparation.ts'
import type { StallMonitor } from './stall-monitor.ts'
import { requestWait } from './waits.ts'

/** An unavailable partition must not delay the others, so a survey ends after this time. */
const SURVEY_MS = 1500
const SURVEY_PAUSE_MS = 2000
/** The shortest interval at which surveys read the same records again, for forgotten keys. */
const HISTORY_PAUSE_MS = 10_000
const RENEW_MS = 60_000
/** After a table's topic has disproved a split, it is not read for this many times as long. */
const CONFIRM_PAUSE_FACTOR = 10

export interface SplitKeysOptions {
  readonly client: Client
  readonly clock: Clock
  readonly topology: Topology
  readonly names: Names
  readonly planner: Planner
  readonly monitor: StallMonitor
  readonly prepare: Prepare
  /** Retries an operation on retriable errors. */
  readonly persist: <T>(work: () => Promise<T>) => Promise<T>
}

interface Watched {
  readonly meeting: Meeting
  readonly places: KeyPlaces
  /** Set for a lookup in a table whose rows are the records of a topic. */
  readonly uses: RowUses | null
  readonly changelogs: readonly SurveyedChangelog[]
  /** The tasks of the meeting's sub-topology. */
  tasks: readonly PlannedTask[]
  /** The partitions of the tasks that other instances run. */
  remote: readonly number[]
  /** The monotonic time before which the history is not read again. */
  historyAt: number
  confirmAt: number
}

export class SplitKeys {
  readonly #options: SplitKeysOptions
  readonly #watched: readonly Watched[]
  /** True if a task was opened since the last `prepare`. */
  #hasNewTasks = false
  #survey: AbortController | null = null
  /** Surveys have their own connections, which stay open while they recur. */
  #surveyClient: Client | null = null
  #surveyAt = 0
  #renewAt = 0
  #verdict: Promise<void> | null = null

  constructor(options: SplitKeysOptions) {
    const { clock, names, topology } = options
    this.#options = options
    this.#watched = meetingsAtRisk(topology).map((meeting) => {
      const stored = meeting.sides.flatMap(({ stored: one }, side) =>
        one ? { topic: names.changelog(one.store), side, time: one.time, offsets: new Map() } : [],
      )
      const places = new KeyPlaces(meeting, () => clock.now())
      const source = tableSourceOf(topology, meeting)
      return {
        meeting,
        places,
        uses: source ? new RowUses(source, places) : null,
        changelogs: stored,
        tasks: [],
        remote: [],
        historyAt: 0,
        confirmAt: 0,
      }
    })
  }

  /** Returns the watches for a task that is being opened. */
  watchesOf({ partition }: PlannedTask): KeyWatches {
    this.#hasNewTasks = true
    const sidesAt = (node: string) =>
      this.#watched.flatMap((watched) =>
        watched.meeting.sides.flatMap(({ node: own, rows }, side) =>
          own === node && this.#tasksOf(watched).length > 1
            ? { key: rows, watch: watchOf(watched, partition, side) }
            : [],
        ),
      )
    return {
      inputOf: (node) => sidesAt(node).find(({ key }) => key === undefined)?.watch ?? null,
      rowsOf: (node) => sidesAt(node).flatMap(({ key, watch }) => (key ? { key, watch } : [])),
    }
  }

  /** Called when the assigned tasks are open, before they process records. */
  async prepare(assigned: readonly ActiveTask[]): Promise<void> {
    for (const watched of this.#watched) {
      const tasks = this.#tasksOf(watched)
      const remote = tasks.filter(({ id }) => !assigned.some((one) => one.id === id))
      watched.tasks = tasks.length > Math.max(1, remote.length) ? tasks : []
      watched.remote = remote.map(({ partition }) => partition)
    }
    if (!this.#hasNewTasks) return
    this.#hasNewTasks = false
    // The stores of a new task may have been emptied, so only the changelogs still count.
    this.#survey?.abort()
    const hasState = assigned.some((task) => task.hasState())
    for (const watched of this.#watched) {
      watched.places.reset(this.#tasksOf(watched).length)
      watched.uses?.reset(this.#tasksOf(watched).length)
      watched.places.needsHistory = watched.remote.length > 0 || hasState
      watched.historyAt = 0
    }
    await this.#runSurvey()
    this.#renewAt = this.#options.clock.monotonic() + RENEW_MS
  }

  /** Starts a survey in the background if one is due. */
  refresh(): void {
    const now = this.#options.clock.monotonic()
    if (this.#survey !== null) return
    if (now >= this.#renewAt && !this.#watched.some(isSuspected)) {
      this.#renewAt = now + RENEW_MS
      for (const { places } of this.#watched) places.renew()
    }
    if (now >= this.#surveyAt && this.#watched.some(needsSurvey)) void this.#runSurvey()
  }

  /** Returns the wall-clock time at which `check` and `refresh` have work. */
  nextWork(): number {
    const { clock } = this.#options
    const surveyAt = this.#survey === null ? this.#surveyAt : clock.monotonic() + SURVEY_MS
    const times = this.#watched.map((watched) => {
      if (isSuspected(watched)) return watched.confirmAt
      return this.#survey !== null || needsSurvey(watched) ? surveyAt : Infinity
    })
    return clock.now() + minOf(times) - clock.monotonic()
  }

  /**
   * Returns null if no split is suspected. Otherwise all callers get the same verdict, which
   * rejects with the StreamsError NOT_COPARTITIONED on proof.
   */
  check(): Promise<void> | null {
    if (this.#verdict !== null) return this.#verdict
    const { clock } = this.#options
    for (const { uses } of this.#watched) uses?.review(clock.now())
    const due = this.#watched.filter(
      (one) => isSuspected(one) && one.confirmAt <= clock.monotonic(),
    )
    if (due.length === 0) return null
    const judge = async () => {
      for (const watched of due) await this.#judge(watched, watched.places.takeSplits())
    }
    return (this.#verdict = judge().then(() => void (this.#verdict = null)))
  }

  async #judge(watched: Watched, splits: readonly Split[]): Promise<void> {
    const { clock, persist, planner } = this.#options
    const { meeting, places } = watched
    const startedAt = clock.monotonic()
    const rows = await this.#readRows(watched, splits)
    for (const split of splits) {
      const rowIn = (side: number, partition: number) => rows[side]?.get(partition)?.get(split.id)
      const outdated = outdatedPlace(meeting, split, rowIn)
      if (outdated !== undefined) {
        places.remove(split.id, outdated)
        continue
      }
      // This rejects with better advice if the cause is that partitions were added.
      await persist(() => planner.refresh())
      throw splitKeyError(meeting, split, (side) => this.#topicsOf(watched, side))
    }
    if (watched.uses !== null) await this.#judgeUses(watched, watched.uses)
    watched.confirmAt = clock.monotonic() + CONFIRM_PAUSE_FACTOR * (clock.monotonic() - startedAt)
  }

  async #judgeUses({ meeting, tasks }: Watched, uses: RowUses): Promise<void> {
    const { client, clock, monitor, persist, planner, prepare } = this.#options
    const { source } = uses
    const topic = source.topics[0]!
    const suspects = uses.takeSuspects(clock.now())
    if (suspects.length === 0) return
    const read = async () => {
      const all = suspects.map((use) => new RowEvidence(use, tasks.length))
      await readVersions(client, topic, all)
      return all
    }
    const wait = requestWait(`to check the keys of ${topic}`, [topic])
    for (const evidence of await monitor.during(wait, persist(read))) {
      const { current, partition } = evidence.use
      if (evidence.isCurrent) current.add(partition)
      const versions = evidence.versions()
      if (versions === null) continue
      await prepare(source, [versions.used, versions.newer], topic)
      const error = outdatedRowError(meeting, source, versions, evidence.use)
      if (error === null) continue
      await persist(() => planner.refresh())
      throw error
    }
  }

  /** Returns the rows of the split keys by side, partition and key. */
  async #readRows(watched: Watched, splits: readonly Split[]) {
    const { client, monitor, persist, planner } = this.#options
    const ids = new Set(splits.map(({ id }) => id))
    const partitions = new Set(splits.flatMap(({ places }) => places.map((one) => one.partition)))
    const found = watched.meeting.sides.map(() => new Map<number, Map<string, RowHistory>>())
    for (const [side, { rows }] of watched.meeting.sides.entries()) {
      if (rows === undefined) continue
      for (const partition of partitions) {
        const { given } = this.#topicsOf(watched, side)
        const topics = given.filter((topic) => partition < planner.partitionCount(topic))
        const reading = persist(() => readRows(client, topics, partition, ids))
        const wait = requestWait(`to check the keys of ${topics.join(', ')}`, topics)
        found[side]!.set(partition, await monitor.during(wait, reading))
      }
    }
    return found
  }

  #tasksOf({ meeting }: Watched): PlannedTask[] {
    const isSide = ({ name }: { readonly name: string }) => name === meeting.sides[0]!.node
    return [...this.#options.planner.plan().tasks.values()].filter(({ part }) =>
      part.nodes.some(isSide),
    )
  }

  #topicsOf(watched: Watched, side: number): { all: string[]; given: string[] } {
    const { names, topology } = this.#options
    const sources = placingSourcesOf(topology, watched.meeting.sides[side]!)
    const inputs = new Set(this.#tasksOf(watched).flatMap(({ topics }) => topics))
    const all = [...inputs].filter((topic) => sources.some((one) => names.isRead(one, topic)))
    return { all, given: all.filter((topic) => !names.isOwn(topic)) }
  }

  /** Never rejects. A meeting whose survey has failed is surveyed again after the pause. */
  async #runSurvey(): Promise<void> {
    const { clock } = this.#options
    const due = this.#watched.filter(needsSurvey)
    if (due.length === 0) return
    const survey = (this.#survey = new AbortController())
    const client = this.#surveyClient ?? this.#options.client.fork()
    this.#surveyClient = null
    let isTimedOut = false
    const alarm = clock.at(clock.monotonic() + SURVEY_MS, () => {
      isTimedOut = true
      void client.close()
    })
    await Promise.allSettled(due.map((watched) => this.#surveyOne(client, watched, survey.signal)))
    alarm.cancel()
    if (this.#survey === survey) this.#survey = null
    this.#surveyAt = clock.monotonic() + SURVEY_PAUSE_MS
    const recurs = !isTimedOut && !survey.signal.aborted && due.some(needsSurvey)
    if (recurs) this.#surveyClient = client
    else await client.close()
  }

  async #surveyOne(client: Client, watched: Watched, signal: AbortSignal): Promise<void> {
    const { places, changelogs, tasks, remote } = watched
    const now = this.#options.clock.monotonic()
    const isHistory = places.needsHistory && now >= watched.historyAt
    const partitions = isHistory ? tasks.map(({ partition }) => partition) : remote
    if (partitions.length === 0) return
    if (isHistory) {
      places.needsHistory = false
      watched.historyAt = now + HISTORY_PAUSE_MS
      for (const { offsets } of changelogs) offsets.clear()
    }
    try {
      for (const changelog of changelogs)
        await surveyChangelog(client, changelog, partitions, { places, signal })
    } catch {
      places.needsHistory ||= isHistory
    }
  }
}

function isSuspected({ places, uses }: Watched): boolean {
  return places.hasSplits || uses?.hasSuspects === true
}

function needsSurvey({ places, uses, changelogs, tasks, remote }: Watched): boolean {
  if (changelogs.length === 0 || tasks.length === 0) return false
  return (
    places.needsHistory || ((places.hasSuspects || uses?.isEmpty === false) && remote.length > 0)
  )
}

function watchOf({ places, uses }: Watched, partition: number, side: number): KeyWatch {
  const at = { partition, side, isStored: false }
  return {
    enter(id, time, isNew) {
      if (isNew || places.hasStoredSplits) places.add(id, time, at)
    },
    use: (key, time, rowTime) => uses?.add(key, partition, time, rowTime),
    remove: (id) => places.remove(id, at),
  }
}
