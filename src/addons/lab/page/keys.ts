// Keyboard shortcuts for playback and lesson steps. They also work while a clicked button has the
// focus, so Space after *Write* pauses. A button that was focused with Tab keeps its normal keys.
import type { Course } from './course.ts'
import { toggleFullScreen } from './full-screen.ts'
import type { Player } from './player.ts'

const CONTROL = 'input, select, textarea, button, summary, a'
const TEXT_INPUTS = 'textarea, input:not([type=checkbox], [type=range])'
const PLAYBACK_KEYS = new Set([' ', 'ArrowRight', 'ArrowLeft'])

export function listenToKeys(player: Player, course: Course): void {
  const previous = (): void => course.go(Math.max(0, course.step - 1))
  const keys = new Map([
    [' ', () => player.toggle()],
    ['ArrowRight', () => player.step()],
    ['ArrowLeft', () => player.back()],
    ['n', () => course.forward()],
    ['p', previous],
    ['f', toggleFullScreen],
  ])
  let isTabbing = false
  const isOurs = (key: string, target: EventTarget | null): boolean => {
    if (!(target instanceof Element) || !target.matches(CONTROL)) return true
    if (!target.matches(TEXT_INPUTS))
      return !isTabbing || (!PLAYBACK_KEYS.has(key) && !target.matches('select'))
    // The value field is empty after Enter has written a record, so playback keys work there.
    return PLAYBACK_KEYS.has(key) && target.matches('[name=value]:placeholder-shown')
  }
  addEventListener('pointerdown', () => (isTabbing = false), true)
  addEventListener('keydown', (event) => {
    if (event.key === 'Tab') isTabbing = true
    if (event.ctrlKey || event.metaKey || event.altKey) return
    const paged = document.fullscreenElement === null ? undefined : PRESENTER.get(event.key)
    const key = paged ?? (event.key.length === 1 ? event.key.toLowerCase() : event.key)
    if (!keys.has(key) || (paged === undefined && !isOurs(key, event.target))) return
    event.preventDefault()
    if (!event.repeat || key.startsWith('Arrow')) keys.get(key)!()
  })
  // Firefox clicks the focused button when Space is released, so that default must be prevented
  // too.
  addEventListener('keyup', (event) => {
    if (event.key === ' ' && isOurs(' ', event.target)) event.preventDefault()
  })
}

/** Maps the two buttons of a presentation remote to shortcuts. */
const PRESENTER = new Map([
  ['PageDown', 'n'],
  ['PageUp', 'p'],
])
