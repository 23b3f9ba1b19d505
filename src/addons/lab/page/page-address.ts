// Reads and updates the page's URL. The query selects the lesson, language and layout. The hash
// holds a shared run or the seed of a simulation.
import { type SharedRun, decodeSharedRun, encodeSharedRun } from '../address.ts'
import type { SimulationSetup } from '../events.ts'

export interface UrlOptions {
  /** A lesson's name, or `none` for the sandbox. */
  readonly lesson: string | undefined
  /** The zero-based step number. The URL counts from 1. */
  readonly step: number | undefined
  readonly language: string | undefined
  readonly form: 'page' | 'embed' | 'handout'
}

export const NO_LESSON = 'none'

export function readUrlOptions(): UrlOptions {
  const requested = new URLSearchParams(location.search)
  const step = requested.get('step') ?? ''
  return {
    lesson: requested.get('lesson') ?? undefined,
    step: /^[1-9]\d*$/.test(step) ? Number(step) - 1 : undefined,
    language: requested.get('lang') ?? undefined,
    form: (['handout', 'embed'] as const).find((form) => requested.has(form)) ?? 'page',
  }
}

/** Removes parameters from the URL, so that a reload does not undo a later choice. */
export function removeUrlOptions(...names: readonly ('lang' | '#')[]): void {
  const address = new URL(location.href)
  for (const name of names) address.searchParams.delete(name)
  if (names.includes('#')) address.hash = ''
  replaceUrl(address.href)
}

export function replaceUrl(address: string): void {
  if (address !== location.href) history.replaceState(history.state, '', address)
}

/**
 * Makes the URL name the lesson and its step, without a shared run. `isNewPage` adds an entry to
 * the browser's history.
 */
export function showLessonInUrl(name: string, step: number, isNewPage: boolean): void {
  const address = new URL(location.href)
  address.searchParams.set('lesson', name || NO_LESSON)
  if (name === '') address.searchParams.delete('step')
  else address.searchParams.set('step', String(step + 1))
  address.hash = ''
  if (isNewPage) history.pushState(null, '', address)
  else replaceUrl(address.href)
}

/** What the browser keeps with an entry of its history, also over a reload. */
interface EntryState {
  readonly id?: number
  /** Whether the learner has completed the step that the URL names. */
  readonly isDone?: boolean
}

function entryState(): EntryState {
  return { ...(history.state as EntryState | null) }
}

/** Returns an ID for the current entry of the browser's history. */
export function historyEntry(): number {
  const { id = Math.random() } = entryState()
  if (id !== entryState().id) history.replaceState({ id }, '')
  return id
}

export function isStepDoneInUrl(): boolean {
  return entryState().isDone === true
}

export function markStepInUrl(isDone: boolean): void {
  if (isDone !== isStepDoneInUrl()) history.replaceState({ ...entryState(), isDone }, '')
}

/** Returns the options of the `npm run sim` run that the URL requests, if any. */
export function simulationInUrl(): SimulationSetup | undefined {
  const requested = new URLSearchParams(location.hash.slice(1))
  const seed = requested.get('seed')
  if (seed === null || !/^\d+$/.test(seed)) return undefined
  const nodes = Number(requested.get('nodes') ?? 3)
  const minutes = Number(requested.get('minutes') ?? 2)
  const [moves, elr, voters, dirs] = ['moves', 'elr', 'voters', 'dirs'].map((name) =>
    requested.has(name),
  )
  return {
    seed: Number(seed),
    nodes,
    minutes,
    moves: moves!,
    elr: elr!,
    voters: voters!,
    dirs: dirs!,
  }
}

/** Returns the shared run in the URL, if any, or `damaged` if it cannot be decoded. */
export function sharedRunInUrl(): SharedRun | 'damaged' | undefined {
  const text = new URLSearchParams(location.hash.slice(1)).get('run')
  return text === null ? undefined : (decodeSharedRun(text) ?? 'damaged')
}

export function addressOf(run: SharedRun, simulation: SimulationSetup | undefined): string {
  const address = new URL(location.href)
  const options = Object.entries(simulation ?? {}).filter(([, value]) => value !== false)
  const parts = [...options, ['run', encodeSharedRun(run)]]
  address.search = ''
  address.hash = parts.map((part) => part.join('=')).join('&')
  return address.href
}
