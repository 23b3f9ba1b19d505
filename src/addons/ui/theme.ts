// Light or dark: what the machine says, until a person chooses. The choice is kept in this browser.

export type Theme = 'system' | 'light' | 'dark'

const KEY = 'samsa.theme'

export function chosenTheme(): Theme {
  const kept = stored()
  return kept === 'light' || kept === 'dark' ? kept : 'system'
}

/** Shows the theme and remembers it. Call it once with chosenTheme() before the page is drawn. */
export function showTheme(theme: Theme): void {
  const root = document.documentElement
  if (theme === 'system') delete root.dataset['theme']
  else root.dataset['theme'] = theme
  try {
    localStorage.setItem(KEY, theme)
  } catch {
    // A browser that keeps nothing still shows it until the page is left.
  }
}

function stored(): string | null {
  try {
    return localStorage.getItem(KEY)
  } catch {
    return null
  }
}
