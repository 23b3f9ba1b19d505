// Form fields: a drop-down list and an integer input.

interface ChoiceProps {
  readonly label: string
  readonly name: string
  readonly value: string
  readonly choose: (value: string) => void
  /** The options, as pairs of value and label. */
  readonly children: readonly (readonly string[])[]
}

export function Choice({ label, name, value, choose, children }: ChoiceProps) {
  return (
    <label>
      {label}
      <select
        class="field"
        name={name}
        value={value}
        onChange={({ currentTarget }) => choose(currentTarget.value)}
      >
        {children.map(([one, text]) => (
          <option key={one} value={one}>
            {text}
          </option>
        ))}
      </select>
    </label>
  )
}

/**
 * Attributes for text fields. Without them, a phone would change `coffee` to `Coffee`, which no
 * check accepts.
 */
export const AS_TYPED = { autocapitalize: 'off', autocorrect: 'off', spellcheck: false } as const

interface CountProps {
  readonly label: string
  readonly name: string
  readonly max: number
  readonly value: number
  readonly set: (value: number) => void
}

export function Count({ label, name, max, value, set }: CountProps) {
  return (
    <label>
      {label}
      <input
        class="field"
        type="number"
        name={name}
        min={1}
        max={max}
        required
        value={Number.isNaN(value) ? '' : value}
        onInput={({ currentTarget }) => set(currentTarget.valueAsNumber)}
      />
    </label>
  )
}
