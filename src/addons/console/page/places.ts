// Lets Back and Forward return to the same place. For each entry of the browser's history, this
// remembers how far the elements of the view were scrolled, and which sections were open. The
// router calls it for every view, so a view needs no code for it.

interface Position {
  readonly top: number
  readonly left: number
  /** Set for a `<details>` element. */
  readonly isOpen?: boolean
}

/** The positions of elements, by `keyOf`. */
type Place = Map<string, Position>

/** Browsers keep about this many entries in a tab's history. */
const MAX_PLACES = 50
const STORAGE_KEY = 'samsa.places'
const INPUTS = ['wheel', 'pointerdown', 'keydown']

const places = new Map<string, Place>()
let entryCount = 0
let shownEntry: string
let shownPath: string
/**
 * The positions that are being restored. A view loads in several steps, so each position is applied
 * after every change of the page, until the user takes over.
 */
let held: Place = new Map()
/** The position that each element has got, which differs from `held` if its content is missing. */
const applied = new WeakMap<Element, Position>()

/** Call this once, before the first navigation. */
export function watchPlaces(): void {
  loadPlaces()
  enter(new Map())
  addEventListener('pagehide', savePlaces)
  const changes = { subtree: true, childList: true, attributeFilter: ['class', 'style'] }
  new MutationObserver(applyHeld).observe(document.body, changes)
  for (const type of INPUTS)
    addEventListener(type, releaseVisible, { capture: true, passive: true })
  addEventListener('scroll', ({ target }) => releaseIfScrolled(target), { capture: true })
}

/** Call this after a move to another entry, while the page still shows the old one. */
export function switchPlace(): void {
  const left = leave()
  enter(shownPath === location.pathname ? left : new Map())
}

function leave(): Place {
  const place = measure()
  places.delete(shownEntry)
  places.set(shownEntry, place)
  if (places.size > MAX_PLACES) places.delete(places.keys().next().value!)
  return place
}

/** A new entry starts with the positions in `inherited`. */
function enter(inherited: Place): void {
  shownEntry = currentEntry()
  shownPath = location.pathname
  const known = places.get(shownEntry)
  places.set(shownEntry, known ?? inherited)
  held = known === undefined ? hiddenPart(inherited) : new Map(known)
}

/** On a phone, a panel hides the list. The list continues at its position when the panel closes. */
function hiddenPart(place: Place): Place {
  return new Map([...place].filter(([key]) => elementAt(key)?.checkVisibility() === false))
}

/** A reload, or a switch to another cluster, starts this script again. */
function savePlaces(): void {
  leave()
  try {
    const all = Array.from(places, ([entry, place]) => [entry, [...place]])
    sessionStorage.setItem(STORAGE_KEY, JSON.stringify(all))
  } catch {
    // Storage is blocked, so the places last only as long as the script.
  }
}

function loadPlaces(): void {
  try {
    const all = JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? '[]') as [
      string,
      [string, Position][],
    ][]
    for (const [entry, place] of all) places.set(entry, new Map(place))
  } catch {
    // Storage is blocked.
  }
}

/** Returns the ID of the current entry. IDs differ from those that the tab got before a reload. */
function currentEntry(): string {
  if (typeof history.state !== 'string')
    history.replaceState(`${performance.timeOrigin} ${entryCount++}`, '')
  return history.state as string
}

function measure(): Place {
  // A scroll event comes a frame later.
  for (const key of held.keys()) releaseIfScrolled(elementAt(key))
  const place = hiddenPart(places.get(shownEntry) ?? new Map())
  for (const element of document.querySelectorAll('main :not(dialog, dialog *)')) {
    if (hasPosition(element)) place.set(keyOf(element), positionOf(element))
  }
  // The user may leave before the view has loaded.
  return new Map([...place, ...held])
}

function hasPosition(element: Element): boolean {
  if (element instanceof HTMLDetailsElement) return true
  const { scrollHeight, clientHeight, scrollWidth, clientWidth } = element
  const overflows = scrollHeight > clientHeight || scrollWidth > clientWidth
  return overflows && /auto|scroll/.test(getComputedStyle(element).overflow)
}

function positionOf(element: Element): Position {
  const section = element instanceof HTMLDetailsElement && { isOpen: element.open }
  return { top: element.scrollTop, left: element.scrollLeft, ...section }
}

/** Names an element by its index among those with the same tag and first class. */
function keyOf(element: Element): string {
  const [name] = element.classList
  const selector = element.localName + (name === undefined ? '' : `.${CSS.escape(name)}`)
  return `${[...document.querySelectorAll(`main ${selector}`)].indexOf(element)} ${selector}`
}

function elementAt(key: string): Element | undefined {
  const [index, selector] = key.split(' ')
  return document.querySelectorAll(`main ${selector}`)[Number(index)]
}

function applyHeld(): void {
  // An open section makes the room that a scroll position needs.
  for (const [key, { isOpen }] of held) {
    if (isOpen !== undefined) elementAt(key)?.toggleAttribute('open', isOpen)
  }
  for (const [key, { top, left }] of held) {
    const element = elementAt(key)
    if (element === undefined) continue
    element.scrollTo({ top, left })
    applied.set(element, positionOf(element))
  }
}

function releaseVisible(): void {
  for (const key of held.keys()) if (elementAt(key)?.checkVisibility() === true) held.delete(key)
}

/** A screen reader or the browser's text search scrolls without an input event. */
function releaseIfScrolled(target: EventTarget | null | undefined): void {
  if (held.size === 0 || !(target instanceof Element) || !target.checkVisibility()) return
  const own = applied.get(target)
  if (own !== undefined && (own.top !== target.scrollTop || own.left !== target.scrollLeft))
    held.delete(keyOf(target))
}
