// Labeled form fields.
import { useId } from 'preact/hooks'

interface TextProps {
  readonly label: string
  readonly value: string
  readonly set: (value: string) => void
  readonly placeholder?: string
  readonly isFirst?: boolean
  /** Autocomplete suggestions. The user can also type any other value. */
  readonly offers?: readonly string[] | undefined
}

/** The limit on suggestions. Browsers are slow with a list of 10,000 topics. */
const MAX_SUGGESTIONS = 100

export function TextField({ label, value, set, placeholder, isFirst, offers = [] }: TextProps) {
  const list = useId()
  const matching = offers.filter((offer) => offer.includes(value)).slice(0, MAX_SUGGESTIONS)
  return (
    <div class="stacked">
      <label class="stacked">
        <span>{label}</span>
        <input
          class="field mono"
          value={value}
          list={list}
          placeholder={placeholder}
          autofocus={isFirst}
          autocomplete="off"
          spellcheck={false}
          onInput={(event) => set(event.currentTarget.value)}
        />
      </label>
      <datalist id={list}>
        {matching.map((offer) => (
          <option key={offer} value={offer} />
        ))}
      </datalist>
    </div>
  )
}

interface ChoiceProps<Value extends string> {
  readonly label: string
  readonly value: Value
  readonly choices: readonly (readonly [value: Value, title: string])[]
  readonly set: (value: Value) => void
}

export function Choice<Value extends string>({ label, value, choices, set }: ChoiceProps<Value>) {
  return (
    <label class="stacked">
      <span>{label}</span>
      <select
        class="field"
        value={value}
        onChange={(event) => set(event.currentTarget.value as Value)}
      >
        {choices.map(([each, title]) => (
          <option key={each} value={each}>
            {title}
          </option>
        ))}
      </select>
    </label>
  )
}
