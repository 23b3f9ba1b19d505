// Keeps the keyboard's place in the page. An action often removes its own button, as "Crash" does,
// and the browser then starts again at the top of the page.

/** Moves the focus from a removed control to the nearest button, preferring the main one. */
export function keepFocus(root: HTMLElement): void {
  /** The control that last had the focus, followed by its ancestors. */
  let path: Element[] = []
  root.addEventListener('focusin', (event) => {
    path = event.composedPath().filter((target) => target instanceof Element)
  })
  addEventListener('pointerdown', () => (path = []), { capture: true })
  new MutationObserver(() => {
    if (path[0]?.isConnected !== false || document.activeElement !== document.body) return
    const buttons = path
      .filter((element) => element.isConnected)
      .map(
        (element) =>
          element.querySelector<HTMLElement>(':scope > button.main:enabled') ??
          element.querySelector<HTMLElement>('button:enabled'),
      )
    path = []
    buttons.find((button) => button !== null)?.focus({ preventScroll: true })
  }).observe(root, { subtree: true, childList: true })
}
