// Makes a button act once if it is pressed twice, by mouse, touch or keyboard. Ignoring presses
// while a request runs is not enough: a local server responds between the two, and the second one
// then repeats the action, or lands on whatever has replaced the button.

const BUTTONS = 'button:not([data-repeats]), a[download]'
/** The longest time between the two clicks of a double click, by the default of Windows. */
const SERIES_MS = 500
/** The longest distance between the two taps of a double tap. */
const SERIES_PX = 30

/**
 * Drops the later presses of a series that began on a button, in the whole page. A button that
 * people press in quick succession, such as "Next", opts out with the attribute `data-repeats`.
 * With `data-series`, a double click acts once, and each further click of the series acts again.
 * Enter in a field submits its form once too, if it is held or pressed twice without an edit.
 */
export function ignoreDoubleClicks(): void {
  filterClicks()
  filterKeys()
}

function filterClicks(): void {
  // Safari on iOS numbers every tap as a first click.
  let lastTap: PointerEvent | undefined
  let earlierTaps = 0
  const countTap = (event: PointerEvent): void => {
    const tap = event.pointerType === 'touch' ? event : undefined
    const isInSeries =
      tap !== undefined &&
      lastTap !== undefined &&
      tap.timeStamp - lastTap.timeStamp < SERIES_MS &&
      Math.hypot(tap.clientX - lastTap.clientX, tap.clientY - lastTap.clientY) < SERIES_PX
    earlierTaps = isInSeries ? earlierTaps + 1 : 0
    lastTap = tap
  }
  let beganOnButton = false
  const filter = (event: MouseEvent): void => {
    // `detail` is the click's number in its series, and 0 if the keyboard caused the click.
    if (event.detail === 0) return
    const count = Math.max(event.detail, earlierTaps + 1)
    const button = (event.target as Element).closest(BUTTONS)
    if (count === 1) beganOnButton = button !== null
    else if (beganOnButton && !(count > 2 && button?.hasAttribute('data-series') === true)) {
      event.preventDefault()
      event.stopImmediatePropagation()
    }
  }
  addEventListener('pointerdown', countTap, { capture: true })
  addEventListener('mousedown', filter, { capture: true })
  addEventListener('click', filter, { capture: true })
}

function filterKeys(): void {
  let lastPress: { readonly target: Element; readonly at: number } | undefined
  const filter = (event: KeyboardEvent): void => {
    const target = event.target as Element
    const before = lastPress
    lastPress = isPress(event) ? { target, at: event.timeStamp } : undefined
    if (lastPress === undefined) return
    // If the first press has removed its button, the focus has moved to another one.
    const isSecond =
      before !== undefined &&
      (before.target === target || (!before.target.isConnected && target.matches(BUTTONS))) &&
      event.timeStamp - before.at < SERIES_MS
    // A held Space presses a button only when it is released.
    if (event.repeat ? event.key === 'Enter' : isSecond) event.preventDefault()
  }
  addEventListener('keydown', filter, { capture: true })
  for (const type of ['input', 'pointerdown'])
    addEventListener(type, () => (lastPress = undefined), { capture: true })
}

/** Returns whether the key presses a button or submits a form. */
function isPress({ key, target, ctrlKey, metaKey }: KeyboardEvent): boolean {
  if ((target as Element).matches(BUTTONS)) return key === 'Enter' || key === ' '
  return key === 'Enter' && (target instanceof HTMLInputElement || ctrlKey || metaKey)
}
