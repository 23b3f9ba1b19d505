// The lab in a lecture hall: the whole screen, and everything as large as it fits.

/** The smallest page that has the lesson, the clients and three nodes beside each other. */
const SMALLEST = { width: 1200, height: 720 }

export function toggleFullScreen(): void {
  if (!document.fullscreenEnabled) return
  const root = document.documentElement
  const change =
    document.fullscreenElement === null ? root.requestFullscreen() : document.exitFullscreen()
  // The browser may refuse; the page stays as it is.
  change.catch(() => undefined)
}

/** Keeps `--large`, which the styles use in full screen only. */
export function followScreenSize(): void {
  const measure = (): void => {
    const fits = Math.min(innerWidth / SMALLEST.width, innerHeight / SMALLEST.height)
    document.documentElement.style.setProperty('--large', Math.max(1, fits).toFixed(2))
  }
  addEventListener('resize', measure)
  measure()
}
