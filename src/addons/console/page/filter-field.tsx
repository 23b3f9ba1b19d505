// The text that narrows a list. It stands in the address, and `/` goes to it.
import { useRef } from 'preact/hooks'
import { change } from './address.ts'
import { useKeys, useTyped } from './hooks.ts'

interface FilterProps {
  readonly query: URLSearchParams
  /** What it looks at. */
  readonly by: string
  readonly onEnter?: () => void
}

export function FilterField({ query, by, onEnter }: FilterProps) {
  const field = useRef<HTMLInputElement>(null)
  // Browsers limit how often the address may change: the field does not wait for it.
  const [typed, setTyped] = useTyped(query.get('q') ?? '')
  useKeys({ '/': () => field.current?.focus() })
  const press = (event: KeyboardEvent): void => {
    if (event.key === 'Enter') onEnter?.()
    if (event.key === 'Escape') change({ q: null }, { replace: true })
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
        change({ q: value }, { replace: true })
      }}
      onKeyDown={press}
    />
  )
}
