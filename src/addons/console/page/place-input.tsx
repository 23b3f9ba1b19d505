// An offset or a time to read from. Half of one means something else, so it counts when the person
// says so: by Enter, by the button, or by leaving the field.
import { useTyped } from './hooks.ts'

interface PlaceInputProps {
  readonly kind: 'offset' | 'time'
  readonly label: string
  /** What the address has. */
  readonly value: string
  readonly onDone: (text: string) => void
}

const FIELDS = {
  offset: { type: 'number', min: '0', step: '1', placeholder: 'Offset' },
  time: { type: 'datetime-local', min: '1970-01-01T00:00', max: '9999-12-31T23:59', step: '1' },
} as const

export function PlaceInput({ kind, label, value, onDone }: PlaceInputProps) {
  const [typed, setTyped] = useTyped(value)
  const isNew = typed !== '' && typed !== value
  return (
    <form
      class={`place-input ${kind}`}
      onSubmit={(event) => {
        event.preventDefault()
        if (isNew) onDone(typed)
      }}
    >
      <input
        class="field"
        {...FIELDS[kind]}
        aria-label={label}
        title={label}
        value={typed}
        onInput={(event) => setTyped(event.currentTarget.value)}
        onBlur={(event) => {
          // The field also loses the focus when the person goes to another window.
          if (isNew && event.currentTarget.validity.valid && document.hasFocus()) onDone(typed)
        }}
      />
      <button class="button" disabled={!isNew}>
        Go
      </button>
    </form>
  )
}
