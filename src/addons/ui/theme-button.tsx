// A button that cycles through the themes.
import { useState } from 'preact/hooks'
import { chosenTheme, showTheme, type Theme } from './theme.ts'

const THEMES: Readonly<Record<Theme, { readonly next: Theme; readonly sign: string }>> = {
  system: { next: 'light', sign: '◐' },
  light: { next: 'dark', sign: '○' },
  dark: { next: 'system', sign: '●' },
}

/** `labels` overrides the English labels, for example with translations. */
export function ThemeButton({ labels }: { readonly labels?: Readonly<Record<Theme, string>> }) {
  const [theme, setTheme] = useState(chosenTheme)
  const { next, sign } = THEMES[theme]
  const label = labels?.[theme] ?? `Theme: ${theme}`
  const change = (): void => {
    showTheme(next)
    setTheme(next)
  }
  return (
    <button
      type="button"
      class="button plain icon"
      aria-label={label}
      title={label}
      data-repeats
      onClick={change}
    >
      {sign}
    </button>
  )
}
