// The light or dark theme. It follows the system until the user chooses one, and the choice is
// saved in the browser.

export type Theme = 'system' | 'light' | 'dark'

const KEY = 'samsa.theme'

export function chosenTheme(): Theme {
  const kept = stored()
  return kept === 'light' || kept === 'dark' ? kept : 'system'
}

/** Applies and saves a theme. Call it once with chosenTheme() before the first render. */
export function showTheme(theme: Theme): void {
  const root = document.documentElement
  if (theme === 'system') delete root.dataset['theme']
  else root.dataset['theme'] = theme
  try {
    localStorage.setItem(KEY, theme)
  } catch {
    // If storage is unavailable, the theme lasts only until the page is reloaded or closed.
  }
}

function stored(): string | null {
  try {
    return localStorage.getItem(KEY)
  } catch {
    return null
  }
}
