// The state to which a reset returns, and which of its sources wins.
import { isDeepStrictEqual } from 'node:util'
import type { ClusterSettings } from '../../broker/controller/restore.ts'
import { matchesDeclaration, type TopicDeclarations } from './declared-topics.ts'
import { type Disruptions, NO_DISRUPTIONS } from './disruptions.ts'
import type { SavedLogs } from './saved-logs.ts'
import type { SavedState, SavedTopic } from './saved-state.ts'

export interface Baseline {
  /** The state and the declarations at the end of a set-up. It replaces the next two fields. */
  readonly automatic?:
    | { readonly state: SavedState; readonly declared: TopicDeclarations }
    | undefined
  /** From `saveState()`. Without a state, a reset applies the seed. */
  readonly saved?: SavedState | undefined
  /** From `declareCurrentTopics({ keepRecords: true })`. */
  readonly keptLogs: SavedLogs
  /** Without them, a reset removes the quotas and leaves the other settings. */
  readonly settings?: ClusterSettings | undefined
  readonly disruptions: Disruptions
  /** Why the state of a set-up could not be saved. Each reset fails with it. */
  readonly failure?: unknown
}

/** A cluster at the start or the end of a set-up. */
export interface Snapshot {
  readonly state?: SavedState | undefined
  readonly settings: ClusterSettings
  readonly disruptions: Disruptions
  readonly failure?: unknown
}

export interface ClusterCopy {
  readonly state: SavedState
  readonly settings: ClusterSettings
}

export const EMPTY_BASELINE: Baseline = { keptLogs: new Map(), disruptions: NO_DISRUPTIONS }

/** Returns the state that replaces the seed. A later declaration wins over a set-up's topic. */
export function savedStateOf(
  { automatic, saved }: Baseline,
  declared: TopicDeclarations,
): SavedState | undefined {
  if (automatic === undefined) return saved
  const { state } = automatic
  const isCurrent = ([name, { layout, logs }]: readonly [string, SavedTopic]): boolean => {
    const [before, now] = [automatic.declared, declared].map((all) => declarationIn(all, name))
    if (now !== undefined)
      return isDeepStrictEqual(before, now) || matchesDeclaration(layout, name, now)
    // The topic was there only for a test that had declared it.
    return before === undefined || logs.size > 0
  }
  const topics = new Map([...state.topics].filter(isCurrent))
  if (topics.size === state.topics.size) return state
  const offsets = new Map([...state.offsets].filter(([, { topic }]) => topics.has(topic)))
  return { ...state, topics, offsets }
}

/** Returns the records that a reset writes, by topic. */
export function logsOf(baseline: Baseline, state: SavedState | undefined): SavedLogs {
  const saved = Array.from(state?.topics ?? [], ([name, { logs }]) => [name, logs] as const)
  return new Map([...saved, ...(baseline.automatic === undefined ? baseline.keptLogs : [])])
}

/** Forgets the kept records of the other topics. */
export function withKeptLogs(baseline: Baseline, isKept: (topic: string) => boolean): Baseline {
  const kept = [...baseline.keptLogs].filter(([topic]) => isKept(topic))
  return kept.length === baseline.keptLogs.size
    ? baseline
    : { ...baseline, keptLogs: new Map(kept) }
}

function declarationIn(
  all: TopicDeclarations,
  name: string,
): TopicDeclarations[string] | undefined {
  return Object.hasOwn(all, name) ? all[name] : undefined
}
