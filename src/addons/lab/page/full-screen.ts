// Full-screen mode for lectures, which scales the page up as far as it fits.

/** The smallest size at which the lesson, the clients and three nodes fit side by side. */
const SMALLEST = { width: 1200, height: 720 }

export function toggleFullScreen(): void {
  if (!document.fullscreenEnabled) return
  const root = document.documentElement
  const change =
    document.fullscreenElement === null ? root.requestFullscreen() : document.exitFullscreen()
  // The browser may deny the request, in which case nothing changes.
  change.catch(() => undefined)
}

/** Keeps the CSS variable `--large` up to date. It is the scale factor in full-screen mode. */
export function followScreenSize(): void {
  const measure = (): void => {
    const fits = Math.min(innerWidth / SMALLEST.width, innerHeight / SMALLEST.height)
    document.documentElement.style.setProperty('--large', Math.max(1, fits).toFixed(2))
  }
  addEventListener('resize', measure)
  measure()
}
