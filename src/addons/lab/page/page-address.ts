// What the address of the page asks for. Its query chooses a lesson, a language and a form; its
// hash holds a shared moment or a run of the simulation.
import { type Place, readPlace, writePlace } from '../address.ts'
import type { SimulationSetup } from '../events.ts'
import type { Player } from './player.ts'

export interface Wishes {
  /** A lesson's name, or `none` for the free cluster. */
  readonly lesson: string | undefined
  /** Counts from 0; in the address from 1. */
  readonly step: number | undefined
  readonly language: string | undefined
  readonly form: 'page' | 'embed' | 'handout'
}

export const NO_LESSON = 'none'

export function wishesInAddress(): Wishes {
  const asked = new URLSearchParams(location.search)
  const step = asked.get('step') ?? ''
  return {
    lesson: asked.get('lesson') ?? undefined,
    step: /^[1-9]\d*$/.test(step) ? Number(step) - 1 : undefined,
    language: asked.get('lang') ?? undefined,
    form: (['handout', 'embed'] as const).find((form) => asked.has(form)) ?? 'page',
  }
}

/** Takes a wish out of the address, so that a reload does not undo a later choice. */
export function forgetWishes(...names: readonly ('lesson' | 'step' | 'lang' | '#')[]): void {
  const address = new URL(location.href)
  for (const name of names) address.searchParams.delete(name)
  if (names.includes('#')) address.hash = ''
  if (address.href !== location.href) history.replaceState(null, '', address)
}

/** A run of `npm run sim` that the address asks for. */
export function simulationInAddress(): SimulationSetup | undefined {
  const asked = new URLSearchParams(location.hash.slice(1))
  const seed = asked.get('seed')
  if (seed === null || !/^\d+$/.test(seed)) return undefined
  const [nodes, minutes] = [Number(asked.get('nodes') ?? 3), Number(asked.get('minutes') ?? 2)]
  const [moves, elr, voters, dirs] = ['moves', 'elr', 'voters', 'dirs'].map((name) =>
    asked.has(name),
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

/** `damaged`: the address has a moment that cannot be read. */
export function placeInAddress(): Place | 'damaged' | undefined {
  const text = new URLSearchParams(location.hash.slice(1)).get('run')
  return text === null ? undefined : (readPlace(text) ?? 'damaged')
}

/** The address of the moment that is shown, with everything that led to it. */
export function addressOf(
  player: Player,
  where: Pick<Place, 'version' | 'lesson' | 'step'>,
): string {
  const { time, run } = player
  const acts = run.acts.filter(({ at }) => at <= time)
  const address = new URL(location.href)
  address.search = ''
  address.hash = new URLSearchParams({ run: writePlace({ ...where, acts, time }) }).toString()
  return address.href
}
