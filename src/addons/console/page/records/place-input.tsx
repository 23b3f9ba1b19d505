// An input for the offset or time to read from. A partly typed value would mean a different
// position, so the value is applied only on Enter, on a click on the button, or when the field
// loses focus.
import { useInputText } from '../hooks.ts'

interface PlaceInputProps {
  readonly kind: 'offset' | 'time'
  readonly label: string
  /** The current value from the URL. */
  readonly value: string
  readonly onDone: (text: string) => void
}

const FIELDS = {
  offset: { type: 'number', min: '0', step: '1', placeholder: 'Offset' },
  time: { type: 'datetime-local', min: '1970-01-01T00:00', max: '9999-12-31T23:59', step: '1' },
} as const

export function PlaceInput({ kind, label, value, onDone }: PlaceInputProps) {
  const [typed, setTyped] = useInputText(value)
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
          // The field also loses focus when the user switches windows, which must not apply the
          // value.
          if (isNew && event.currentTarget.validity.valid && document.hasFocus()) onDone(typed)
        }}
      />
      <button class="button" disabled={!isNew}>
        Go
      </button>
    </form>
  )
}
