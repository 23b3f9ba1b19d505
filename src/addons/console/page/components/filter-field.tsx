// The text field that filters a list. Its value is stored in the URL, and the `/` key focuses it.
import { useRef } from 'preact/hooks'
import { updateQuery } from '../routing.ts'
import { useShortcuts, useInputText } from '../hooks.ts'

interface FilterProps {
  readonly query: URLSearchParams
  /** Describes the fields that are filtered, for the placeholder. */
  readonly by: string
  readonly onEnter?: () => void
}

export function FilterField({ query, by, onEnter }: FilterProps) {
  const field = useRef<HTMLInputElement>(null)
  // Browsers throttle URL changes, so the field keeps its own state instead of waiting for the URL.
  const [typed, setTyped] = useInputText(query.get('q') ?? '')
  useShortcuts({ '/': () => field.current?.focus() })
  const press = (event: KeyboardEvent): void => {
    if (event.key === 'Enter') onEnter?.()
    if (event.key === 'Escape') updateQuery({ q: null }, { replace: true })
  }
  return (
    <input
      ref={field}
      class="field grow"
      type="search"
      placeholder={`Filter by ${by}`}
      aria-label={`Filter by ${by}`}
      value={typed}
      onInput={({ currentTarget: { value } }) => {
        setTyped(value)
        updateQuery({ q: value }, { replace: true })
      }}
      onKeyDown={press}
    />
  )
}
