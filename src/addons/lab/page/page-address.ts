// Reads and updates the page's URL. The query selects the lesson, language and layout. The hash
// holds a shared run or the seed of a simulation.
import { type SharedRun, decodeSharedRun, encodeSharedRun, hashOfSetup } from '../address.ts'
import type { SimulationSetup } from '../events.ts'
import type { Player } from './player.ts'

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
  if (address.href !== location.href) history.replaceState(null, '', address)
}

/**
 * Makes the URL name the lesson, without a step or a shared run, so that a reload opens the saved
 * step. `isNewPage` adds an entry to the browser's history.
 */
export function showLessonInUrl(name: string, isNewPage: boolean): void {
  const address = new URL(location.href)
  address.searchParams.set('lesson', name || NO_LESSON)
  address.searchParams.delete('step')
  address.hash = ''
  if (address.href === location.href) return
  if (isNewPage) history.pushState(null, '', address)
  else history.replaceState(null, '', address)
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

/** Returns a link to the displayed moment, including all actions that led to it. */
export function addressOf(player: Player, where: Omit<SharedRun, 'acts' | 'time'>): string {
  const { time, run } = player
  const acts = run.acts.filter(({ at }) => at <= time)
  const address = new URL(location.href)
  address.search = ''
  address.hash = `run=${encodeSharedRun({ ...where, acts, time, setup: hashOfSetup(run.setup) })}`
  return address.href
}
