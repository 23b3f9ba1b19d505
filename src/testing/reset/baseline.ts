// The state to which a reset returns.
import { isDeepStrictEqual } from 'node:util'
import type { ClusterSettings } from '../../broker/controller/restore.ts'
import { matchesDeclaration, type TopicDeclarations } from './declared-topics.ts'
import { type Disruptions, NO_DISRUPTIONS } from './disruptions.ts'
import type { SavedLogs } from './saved-logs.ts'
import { type SavedState, type SavedTopic, withTopics } from './saved-state.ts'

/** The data that a program has chosen. `keptLogs` is from `declareCurrentTopics()`. */
type ChosenData =
  /** The declared topics and the seed. */
  | { readonly kind: 'declared'; readonly keptLogs: SavedLogs }
  /** From `saveState()`. */
  | { readonly kind: 'saved'; readonly state: SavedState; readonly keptLogs: SavedLogs }

/** The data at the end of a set-up. */
interface SetUpData {
  readonly kind: 'set-up'
  readonly state: SavedState
  readonly declared: TopicDeclarations
  /** Applies again after `declareCurrentTopics()`. */
  readonly replaced: ChosenData
}

export interface Baseline {
  readonly data: ChosenData | SetUpData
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

export const EMPTY_BASELINE: Baseline = {
  data: { kind: 'declared', keptLogs: new Map() },
  disruptions: NO_DISRUPTIONS,
}

export function baselineOf({ state, settings }: ClusterCopy): Baseline {
  return { ...EMPTY_BASELINE, data: { kind: 'saved', state, keptLogs: new Map() }, settings }
}

export function chosenDataOf({ data }: Baseline): ChosenData {
  return data.kind === 'set-up' ? data.replaced : data
}

/** Returns the state that replaces the seed. A later declaration wins over a set-up's topic. */
export function savedStateOf(
  { data }: Baseline,
  declared: TopicDeclarations,
): SavedState | undefined {
  if (data.kind === 'declared') return undefined
  const { state } = data
  if (data.kind === 'saved') return state
  const isCurrent = ([name, { layout, logs }]: readonly [string, SavedTopic]): boolean => {
    const before = declarationIn(data.declared, name)
    const now = declarationIn(declared, name)
    if (now !== undefined)
      return isDeepStrictEqual(before, now) || matchesDeclaration(layout, name, now)
    // The topic was there only for a test that had declared it.
    return before === undefined || logs.size > 0
  }
  const topics = new Map([...state.topics].filter(isCurrent))
  return topics.size === state.topics.size ? state : withTopics(state, topics)
}

/** Returns the records that a reset writes, by topic. */
export function logsOf({ data }: Baseline, state: SavedState | undefined): SavedLogs {
  const saved = Array.from(state?.topics ?? [], ([name, { logs }]) => [name, logs] as const)
  return new Map([...saved, ...(data.kind === 'set-up' ? [] : data.keptLogs)])
}

/** Forgets the kept records of the other topics. */
export function withKeptLogs(baseline: Baseline, isKept: (topic: string) => boolean): Baseline {
  const chosen = chosenDataOf(baseline)
  const keptLogs = new Map([...chosen.keptLogs].filter(([topic]) => isKept(topic)))
  if (keptLogs.size === chosen.keptLogs.size) return baseline
  return withChosenData(baseline, { ...chosen, keptLogs })
}

/** Undoes `saveState()`. */
export function withoutSavedState(baseline: Baseline): Baseline {
  const { keptLogs } = chosenDataOf(baseline)
  return { ...withChosenData(baseline, { kind: 'declared', keptLogs }), settings: undefined }
}

function withChosenData(baseline: Baseline, chosen: ChosenData): Baseline {
  const { data } = baseline
  return { ...baseline, data: data.kind === 'set-up' ? { ...data, replaced: chosen } : chosen }
}

function declarationIn(
  all: TopicDeclarations,
  name: string,
): TopicDeclarations[string] | undefined {
  return Object.hasOwn(all, name) ? all[name] : undefined
}
