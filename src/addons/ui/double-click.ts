// Makes a double click on a button act once. Ignoring clicks while a request runs is not enough:
// a local server responds between the two clicks, and the second one then repeats the action, or
// lands on whatever has replaced the button.

const BUTTONS = 'button:not([data-repeats]), a[download]'
/** The longest time between the two clicks of a double click, by the default of Windows. */
const SERIES_MS = 500

/**
 * Drops the later clicks of a series that began on a button, in the whole page. A button that
 * people press in quick succession, such as "Next", opts out with the attribute `data-repeats`.
 * Enter in a field submits its form once too, if it is held or pressed twice without an edit.
 */
export function ignoreDoubleClicks(): void {
  let beganOnButton = false
  const filter = (event: MouseEvent): void => {
    // `detail` is the click's number in its series, and 0 if the keyboard caused the click.
    if (event.detail === 1) {
      beganOnButton = (event.target as Element).closest(BUTTONS) !== null
    } else if (event.detail > 1 && beganOnButton) {
      event.preventDefault()
      event.stopImmediatePropagation()
    }
  }
  addEventListener('mousedown', filter, { capture: true })
  addEventListener('click', filter, { capture: true })

  let lastEnter: KeyboardEvent | undefined
  const filterKey = (event: KeyboardEvent): void => {
    const isSubmit = event.key === 'Enter' && event.target instanceof HTMLInputElement
    const isSecond =
      lastEnter?.target === event.target && event.timeStamp - lastEnter.timeStamp < SERIES_MS
    if (isSubmit && (event.repeat || isSecond)) event.preventDefault()
    lastEnter = isSubmit ? event : undefined
  }
  addEventListener('keydown', filterKey, { capture: true })
  addEventListener('input', () => (lastEnter = undefined), { capture: true })
}
